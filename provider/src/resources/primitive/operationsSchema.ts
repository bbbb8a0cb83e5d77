/** The schema of the `operations` input of a Primitive and of a StonithDevice. */
import { z } from "zod";
import type { Properties } from "../../engine/manifest/inputs";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/values";
import { canonicalMonitorRole, isProbe } from "../../pacemaker/plan/monitors";
import type { Operations } from "../../pacemaker/plan/operations";
import {
  asStrings,
  attributes,
  schemaFailures,
  text,
  unknownValue,
  rejectInput,
  type CheckFailure,
} from "../../engine/lifecycle/schema";

const operation = attributes({
  id: "operation ids are generated automatically",
  name: "the operation's name is its key in operations",
}).superRefine((values, context) => {
  for (const name of ["interval", "timeout"])
    if (values[name] !== undefined && !isPcsDuration(String(values[name])))
      rejectInput(
        context,
        [name],
        `is ${JSON.stringify(values[name])}, but must be a time with its unit, such as "30s"`,
      );
});

type Attributes = z.output<typeof operation>;

const monitorList = z
  .array(operation)
  .min(1, { error: `is empty, but must have one monitor per role, or be left out` })
  .superRefine(checkMonitorsDiffer);

/**
 * Checks that every monitor in the list has a valid and unique role, and a unique interval above zero. The last of
 * several entries may be the probe instead.
 */
function checkMonitorsDiffer(monitors: readonly Attributes[], context: z.RefinementCtx): void {
  const roles = new Set<string>();
  const intervals = new Set<number>();
  for (const [index, monitor] of monitors.entries()) {
    if (index > 0 && index === monitors.length - 1 && isProbe(monitor)) continue;
    const { role, interval } = asStrings(monitor);
    const canonicalRole = canonicalMonitorRole(role);
    if (canonicalRole === undefined && role !== unknownValue)
      rejectInput(
        context,
        [index, "role"],
        `is ${JSON.stringify(role)}, but must be "Promoted", "Unpromoted", "Started" or "Stopped"`,
      );
    if (canonicalRole !== undefined && roles.has(canonicalRole))
      rejectInput(
        context,
        [index, "role"],
        `is ${JSON.stringify(role) ?? "missing"}, but each monitor of the list must have a different role`,
      );
    if (canonicalRole !== undefined) roles.add(canonicalRole);
    const duration = interval === undefined ? undefined : parseDuration(interval);
    if (duration === undefined) continue;
    if (duration === 0 || intervals.has(duration))
      rejectInput(
        context,
        [index, "interval"],
        `is ${JSON.stringify(interval)}, but each monitor of the list must have a different interval of more than zero`,
      );
    intervals.add(duration);
  }
}

/**
 * One operation, or a list of monitors. `z.union` would only report that neither form matches, not which attribute is
 * wrong.
 */
const operationOrList = z.custom<Attributes | Attributes[]>().superRefine((value, context) => {
  const schema = Array.isArray(value) ? monitorList : operation;
  for (const issue of schema.safeParse(value).error?.issues ?? [])
    context.issues.push({ ...issue, path: [...issue.path] } as never);
});

const operationName = text(`the name of an operation, such as "monitor"`, (value) => /^[a-z][a-z_-]*$/.test(value));

/** The attributes of each operation, by operation name. Only `monitor` may be a list. */
export const operationsSchema = z.record(operationName, operationOrList).superRefine((byName, context) => {
  for (const [name, value] of Object.entries(byName))
    if (name !== "monitor" && Array.isArray(value))
      rejectInput(context, [name], `is a list, but must be an object of names and values: only monitor takes a list`);
});

/** The schema of the plugin's `monitors` input, which other languages use instead of a list in `operations.monitor`. */
const monitorsInputSchema = z.object({ monitors: monitorList.optional() });

/** Checks the plugin's input `monitors`, and that the monitors are declared in only one place. */
export function validateMonitorsInput(inputs: Properties): CheckFailure[] {
  const { monitors } = inputs;
  const { monitor } = (inputs.operations ?? {}) as Properties;
  // An unknown value may turn out to be absent.
  const isGiven = (value: unknown): boolean => value !== undefined && value !== unknownValue;
  if (isGiven(monitors) && isGiven(monitor))
    return [
      {
        property: "monitors",
        reason: `monitors and operations.monitor cannot both be given: move operations.monitor into the list`,
      },
    ];
  if (Array.isArray(monitor))
    return [
      {
        property: "operations.monitor",
        reason: `operations.monitor takes a list only in TypeScript: give the list as the input monitors`,
      },
    ];
  return schemaFailures(monitorsInputSchema, { monitors });
}

/** Returns the declared operations with every value as a string, as the CIB has them. */
export function declaredOperations(inputs: {
  readonly operations?: z.output<typeof operationsSchema> | undefined;
}): Operations | undefined {
  return (
    inputs.operations &&
    Object.fromEntries(
      Object.entries(inputs.operations).map(([name, entry]) => [
        name,
        Array.isArray(entry) ? entry.map(asStrings) : asStrings(entry),
      ]),
    )
  );
}
