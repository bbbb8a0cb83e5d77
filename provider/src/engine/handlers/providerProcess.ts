/** Sets up the process that Pulumi starts for the dynamic provider or the plugin. */
import type { ResourceTypes } from "../lifecycle/resourceType";
import { connectEngine } from "../pulumi/engine";
import { exitWithEngine } from "../pulumi/shutdown";
import { createPool } from "../../ssh/pool";
import { Deployment } from "../lifecycle/deployment";
import type { Service } from "../lifecycle/service";

/** Creates the process's deployment, connected to Pulumi's engine and to the nodes over SSH. */
export function startProviderDeployment(resourceTypes: ResourceTypes, service: Service): Deployment {
  const transport = createPool();
  const engine = connectEngine();
  const deployment = new Deployment({ transport, resourceTypes, service, engine });
  if (engine) dropRepeatedErrors();
  exitWithEngine(deployment.pulumi, transport.closeAll);
  return deployment;
}

/**
 * Pulumi's provider server logs the error of a handler as "MESSAGE: STACK", and then returns it to the engine, which
 * shows it again. An error for the user has no stack, so the first copy adds nothing.
 */
function dropRepeatedErrors(): void {
  const log = console.error.bind(console);
  console.error = (...values: unknown[]): void => {
    if (values.length !== 1 || typeof values[0] !== "string" || !values[0].endsWith(": ")) log(...values);
  };
}
