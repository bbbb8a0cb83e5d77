/** Validates the `requires` input of an SmtpStack, and declares a SystemdResource for each entry. */
import * as pulumi from "@pulumi/pulumi";
import { requiredServiceSuffix } from "../../model/requiredServiceId";
import { hotStandbyMeta } from "../../postfix/hotStandby";
import type { AttributeValue, TimeoutsArgs } from "../args";
import { SystemdResource, type SystemdResourceArgs } from "../systemdResource";
import { withoutStackTrace } from "./errorWithoutStack";

/** A service that Postfix requires, with the settings of a `SystemdResource`. */
export interface RequiredServiceArgs {
  /** The systemd service, such as "opendkim". It must exist on every node, and cannot be an Output. */
  unit: string;
  /** The id in the cluster. Default `NAME_UNIT`. A change replaces the service, and Postfix stops meanwhile. */
  resourceId?: pulumi.Input<string> | undefined;
  /** How often Pacemaker checks the service. Default: the stack's `monitorInterval`. */
  monitorInterval?: pulumi.Input<string | undefined>;
  /** How long the service may take, such as { start: "10s", stop: "10s" }. Default: the agent's own, 100 s. */
  timeouts?: pulumi.Input<TimeoutsArgs | undefined>;
  /** Meta attributes. Default: none, and in hot standby the `migration-threshold` and `failure-timeout` of Postfix. */
  meta?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /** Whether to use the real instance if `unit` is only a wrapper. Default false. */
  followWrapper?: pulumi.Input<boolean | undefined>;
  /** Whether systemd tells Pacemaker at once when the service ends. Default: true if the stack has a `healthCheck`. */
  reportCrashes?: pulumi.Input<boolean | undefined>;
}

const fields: readonly string[] = [
  "unit",
  "resourceId",
  "monitorInterval",
  "timeouts",
  "meta",
  "followWrapper",
  "reportCrashes",
] satisfies (keyof RequiredServiceArgs)[];

/**
 * Returns the entries of `requires` as objects.
 *
 * @throws RunError that names the invalid entry.
 */
export function parseRequires(name: string, given: unknown = []): RequiredServiceArgs[] {
  const invalid = (problem: string): Error => withoutStackTrace(new pulumi.RunError(`${name}: requires${problem}.`));
  if (!Array.isArray(given)) throw invalid(` must be a plain list, such as ["opendkim"], or be left out`);
  const suffixes: string[] = [];
  return given.map((item: unknown, index) => {
    const entry = (typeof item === "string" ? { unit: item } : (item ?? {})) as RequiredServiceArgs;
    if (typeof entry.unit !== "string" || entry.unit === "")
      throw invalid(`[${index}] must be the name of a unit, or an object with "unit". The name cannot be an Output`);
    const unknown = Object.keys(entry).find((field) => !fields.includes(field));
    if (unknown !== undefined) throw invalid(`[${index}] has no field ${unknown}. Its fields are ${fields.join(", ")}`);
    const suffix = requiredServiceSuffix(entry.unit);
    if (suffixes.includes(suffix))
      throw invalid(`[${index}] repeats requires[${suffixes.indexOf(suffix)}], "${entry.unit}": name each unit once`);
    suffixes.push(suffix);
    return entry;
  });
}

/** What the required services take from their SmtpStack. */
export interface RequiringStack {
  /** The inputs of every required service, unless its entry sets them. */
  readonly defaults: Omit<SystemdResourceArgs, "unit">;
  readonly prefixedId: (suffix: string) => pulumi.Input<string>;
  /** The resources on which the first service depends. */
  readonly after: pulumi.Resource[];
}

/** Declares the services. Each depends on the one before it, so that they also start in order in a running stack. */
export function declareRequiredServices(
  name: string,
  entries: readonly RequiredServiceArgs[],
  { defaults, prefixedId, after }: RequiringStack,
  parent: pulumi.Resource,
): SystemdResource[] {
  const services: SystemdResource[] = [];
  for (const entry of entries) {
    const suffix = requiredServiceSuffix(entry.unit);
    const args: SystemdResourceArgs = {
      ...defaults,
      ...entry,
      resourceId: entry.resourceId ?? prefixedId(suffix),
      monitorInterval: entry.monitorInterval ?? defaults.monitorInterval,
      reportCrashes: entry.reportCrashes ?? defaults.reportCrashes,
      meta: pulumi
        .all([defaults.standby, pulumi.output(entry.meta)])
        .apply(([standby, meta]) => (standby === "hot" ? { ...hotStandbyMeta, ...meta } : meta)),
    };
    services.push(new SystemdResource(name + suffix, args, { parent, dependsOn: services.at(-1) ?? after }));
  }
  return services;
}
