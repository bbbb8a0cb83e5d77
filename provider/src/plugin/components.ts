import * as pulumi from "@pulumi/pulumi";
import type { ConstructResult } from "@pulumi/pulumi/provider";
import { SmtpStack, type SmtpStackArgs } from "../sdk/components/smtpStack";
import { configuredConnection } from "./configuration";
import { schema } from "./schema";
import type { PluginConfig } from "./service";

const postfixParts = ["main", "master", "maps", "tls", "files", "trial"];
const healthCheckParts = ["interval", "timeout", "failures", "port"];

/**
 * Makes a component for a program in another language.
 *
 * @throws Error where the plugin has no such component
 */
export function constructed(
  config: PluginConfig,
  name: string,
  type: string,
  inputs: pulumi.Inputs,
  options: pulumi.ComponentResourceOptions,
): ConstructResult {
  if (type !== "pacemaker:index:SmtpStack")
    throw new Error(
      `${type} is no component of this version of pacemaker: update the plugin`,
    );
  const args = {
    ...inputs,
    connection: inputs.connection ?? configuredConnection(config),
    postfix: withParts(inputs.postfix, postfixParts),
    healthCheck: withParts(inputs.healthCheck, healthCheckParts),
  } as unknown as SmtpStackArgs;
  const stack = new SmtpStack(name, args, {
    ...options,
    transformations: [
      ...(options.transformations ?? []),
      inSameProcess(config),
    ],
  });
  const shown = Object.keys(schema.resources[type]?.properties ?? {});
  const outputs = shown.map((name) => [name, stack[name as keyof SmtpStack]]);
  return {
    urn: stack.urn,
    state: Object.fromEntries(outputs) as pulumi.Inputs,
  };
}

/** What is asked for in another version than the program's other resources is served by another process, which knows nothing of them. */
const inSameProcess =
  ({ version }: PluginConfig): pulumi.ResourceTransformation =>
  ({ props, opts }) => ({
    props,
    opts: { ...opts, version },
  });

/** Turns an Output of an object into an object of Outputs: the component must know at once whether the input is set. */
function withParts(input: unknown, parts: readonly string[]): unknown {
  if (!pulumi.Output.isInstance(input)) return input;
  return Object.fromEntries(
    parts.map((part) => [
      part,
      input.apply((all) => (all as Record<string, unknown>)[part]),
    ]),
  );
}
