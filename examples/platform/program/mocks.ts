import * as pulumi from "@pulumi/pulumi";

export interface MockedStack {
  /** The inputs of each resource, by its name. */
  inputs: Record<string, pulumi.Inputs>;
  endpoint: string;
}

/** Runs the program with Pulumi's mocks. Node.js loads the program only once, so call this once in a test file. */
export async function runProgram(stack: string, config: Record<string, string>): Promise<MockedStack> {
  const inputs: MockedStack["inputs"] = {};
  const mocks: pulumi.runtime.Mocks = {
    newResource: (resource) => {
      inputs[resource.name] = resource.inputs;
      return { id: resource.name, state: resource.inputs };
    },
    call: (call) => call.inputs,
  };
  await pulumi.runtime.setMocks(mocks, "mail", stack);
  // Every resource needs a connection. With mocks, nothing connects to it.
  pulumi.runtime.setAllConfig({ ...config, "pacemaker:connection": JSON.stringify({ hosts: ["192.0.2.11"] }) });

  const program = await import("./index.js");
  const endpoint = await new Promise<string>((resolve) => program.endpoint.apply(resolve));
  // This waits until every resource is registered.
  await pulumi.runtime.disconnect();
  return { inputs, endpoint };
}
