/** Constructs component resources for programs in other languages. */
import * as pulumi from "@pulumi/pulumi";
import type { ConstructResult } from "@pulumi/pulumi/provider";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { MailRelay } from "../../mail/relay/mailRelay";
import type { MailRelayArgs } from "../../mail/relay/relayArgs";
import { SmtpStack } from "../../mail/stack/smtpStack";
import type { HealthCheckArgs, SmtpStackArgs } from "../../mail/stack/stackArgs";
import { spoolFields } from "../../mail/stack/spool";
import { configuredConnection } from "./configuration";
import { schema } from "./schema";
import type { PluginConfig } from "./service";

/** Returns the names of the fields of an input. The call does not compile if one is missing. */
const fieldsOf = <Input>(fields: Record<keyof NonNullable<Input>, true>): string[] => Object.keys(fields);

const postfixFields = fieldsOf<SmtpStackArgs["postfix"]>({
  main: true,
  master: true,
  maps: true,
  tls: true,
  files: true,
  trial: true,
  expect: true,
  accept: true,
  undoRemoved: true,
});
const healthCheckFields = fieldsOf<HealthCheckArgs>({
  interval: true,
  timeout: true,
  failures: true,
  port: true,
  acceptsMail: true,
  network: true,
});

/**
 * Constructs a component, and returns its URN and outputs.
 *
 * @throws Error if the plugin has no such component.
 */
export function constructComponent(
  config: PluginConfig,
  name: string,
  type: string,
  inputs: pulumi.Inputs,
  options: pulumi.ComponentResourceOptions,
): ConstructResult {
  const args = {
    ...inputs,
    connection: inputs.connection ?? configuredConnection(config),
    postfix: splitOutput(inputs.postfix, postfixFields),
  };
  const pinned = { ...options, transformations: [...(options.transformations ?? []), pinPluginVersion(config)] };
  const component = construct(name, type, args, pinned);
  const outputNames = Object.keys(schema.resources[type]?.properties ?? {});
  const outputs = outputNames.map((name) => [name, component[name as keyof typeof component]]);
  return { urn: component.urn, state: Object.fromEntries(outputs) as pulumi.Inputs };
}

function construct(
  name: string,
  type: string,
  inputs: pulumi.Inputs,
  options: pulumi.ComponentResourceOptions,
): pulumi.ComponentResource {
  if (type === "pacemaker:index:MailRelay") return new MailRelay(name, inputs as MailRelayArgs, options);
  if (type !== "pacemaker:index:SmtpStack")
    throw new Error(`${type} is not a component of this version of pacemaker: update the plugin`);
  const healthCheck = splitOutput(withoutLateSwitch(name, inputs.healthCheck), healthCheckFields);
  const spool = splitOutput(inputs.spool, spoolFields);
  return new SmtpStack(name, { ...inputs, healthCheck, spool } as unknown as SmtpStackArgs, options);
}

/**
 * Gives the component's children the plugin version that the program requested. With another version, Pulumi would
 * start a second plugin process, which would not know the program's other resources.
 */
const pinPluginVersion =
  ({ version }: PluginConfig): pulumi.ResourceTransformation =>
  ({ props, opts }) => ({ props, opts: { ...opts, version } });

/** An Output is taken for the settings of a check, so it comes too late to turn the check off. */
function withoutLateSwitch(name: string, healthCheck: unknown): unknown {
  if (!pulumi.Output.isInstance(healthCheck)) return healthCheck;
  return healthCheck.apply((given) => {
    if (given === false)
      throw inputError(`${name}: "healthCheck: false" must be a plain value, and not an output or a secret.`);
    return given ?? {};
  });
}

/** Turns an Output of an object into an object of Outputs: the component must know at once whether the input is set. */
function splitOutput(input: unknown, fields: readonly string[]): unknown {
  if (!pulumi.Output.isInstance(input)) return input;
  return Object.fromEntries(
    fields.map((field) => [field, input.apply((object) => (object as Record<string, unknown>)[field])]),
  );
}
