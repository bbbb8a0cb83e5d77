/** Validates the `requires` input of an SmtpStack, and declares a SystemdResource for each entry. */
import * as pulumi from "@pulumi/pulumi";
import { requiredServiceSuffix } from "../../pacemaker/model/requiredServiceId";
import { hotStandbyMeta } from "../model/listening";
import { SystemdResource, type SystemdResourceArgs } from "../../resources/systemd/systemdResource";
import { withoutWait } from "./earlyTakeover";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import type { StackContext } from "./stackContext";
import { requiredServiceDefaults, type RequiredServices } from "./stackInputs";
import type { RequiredServiceArgs } from "./stackArgs";

const fields: readonly string[] = [
  "unit",
  "everyNode",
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
export function parseRequires(name: string, given: unknown = [], hasSpool = false): RequiredServiceArgs[] {
  const invalid = (problem: string): Error => inputError(`${name}: requires${problem}.`);
  if (!Array.isArray(given)) throw invalid(` must be a plain list, such as ["opendkim"], or be left out`);
  const suffixes: string[] = [];
  const entries = given.map((item: unknown, index) => {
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
  for (const [index, { unit, everyNode }] of entries.entries()) {
    if (typeof (everyNode ?? false) !== "boolean")
      throw invalid(`[${index}].everyNode must be true or false, and cannot be an Output`);
    if (!everyNode) continue;
    const earlier = entries[index - 1];
    if (earlier && !earlier.everyNode)
      throw invalid(
        `[${index}], "${unit}", runs on every node, so it cannot start after "${earlier.unit}", which does not. ` +
          `Put the entries with everyNode first, or set everyNode for "${earlier.unit}" too`,
      );
    if (hasSpool)
      throw invalid(
        `[${index}], "${unit}", cannot have everyNode in a stack with a spool: it would start before the spool is ` +
          `mounted, and the mount would hide any socket that it has in the queue directory. Leave everyNode out`,
      );
  }
  return entries;
}

/**
 * Declares the services. Each depends on the one before it, so that they also start in order in a running stack.
 *
 * @param after the resources on which the first service depends
 */
export function declareRequiredServices(
  stack: StackContext,
  entries: readonly RequiredServiceArgs[],
  after: pulumi.Resource[],
): RequiredServices {
  const { name, parent, prefixedId } = stack;
  const defaults = requiredServiceDefaults(stack);
  const services: SystemdResource[] = [];
  for (const { everyNode, ...entry } of entries) {
    const suffix = requiredServiceSuffix(entry.unit);
    const args: SystemdResourceArgs = {
      ...defaults,
      ...entry,
      standby: everyNode ? "hot" : defaults.standby,
      resourceId: entry.resourceId ?? prefixedId(suffix),
      monitorInterval: entry.monitorInterval ?? defaults.monitorInterval,
      reportCrashes: entry.reportCrashes ?? defaults.reportCrashes,
      crashReportIsOptional: entry.reportCrashes === undefined ? defaults.crashReportIsOptional : undefined,
      // In cold standby there is no migration threshold, so Pacemaker restarts a failed service at once, on any node.
      meta: withoutWait(
        stack.args,
        pulumi
          .all([defaults.standby, pulumi.output(entry.meta)])
          .apply(([standby, meta]) => (standby === "hot" ? { ...hotStandbyMeta, ...meta } : meta)),
      ),
    };
    services.push(new SystemdResource(name + suffix, args, { parent, dependsOn: services.at(-1) ?? after }));
  }
  const ids = services.map(({ resourceId }) => resourceId);
  return { services, ids, everyNode: ids.filter((_id, index) => entries[index]!.everyNode) };
}
