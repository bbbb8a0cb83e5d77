/** Schemas for single inputs, and the conversion of validation issues to Pulumi's check failures. */
import { isIP } from "node:net";
import { z } from "zod";
import type { Connection } from "../../common/connection";
import { disruptions } from "../../pacemaker/model/disruption";
import { movingMark, servingMark, stagedMark } from "../../pacemaker/model/markNames";
import { connectionSchema } from "../../ssh/connectionSchema";
import type { StandbyKind } from "../sdk/args";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/values";

/**
 * Pulumi's placeholder for a value that is unknown during a preview (`pulumi.runtime.unknownValue`). It is part of
 * Pulumi's protocol.
 */
export const unknownValue = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

export interface CheckFailure {
  property: string;
  reason: string;
}

/** Whether a value is unknown, or contains an unknown value at any depth. */
export function holdsUnknown(value: unknown): boolean {
  if (value === unknownValue) return true;
  if (Array.isArray(value)) return value.some(holdsUnknown);
  if (typeof value === "object" && value !== null) return Object.values(value).some(holdsUnknown);
  return false;
}

/**
 * Validates inputs against a schema, and returns one failure per problem. Problems that an unknown value may have
 * caused are ignored.
 */
export function schemaFailures(schema: z.ZodType, inputs: Record<string, unknown>): CheckFailure[] {
  const result = schema.safeParse(inputs);
  if (result.success) return [];
  return result.error.issues
    .filter(
      (issue) =>
        !holdsUnknown(valueAt(inputs, issue.path)) &&
        // A rule that compares several inputs may quote an unknown one in its message.
        !issue.message.includes(unknownValue),
    )
    .flatMap((issue) =>
      issue.code === "unrecognized_keys"
        ? issue.keys.map((key) => ({
            property: [...issue.path, key].join("."),
            reason: `${[...issue.path, key].join(".")} is not an input of this resource: check the spelling`,
          }))
        : [
            {
              property: issue.path.join("."),
              reason: `${issue.path.join(".")} ${formatIssue(issue, valueAt(inputs, issue.path))}`,
            },
          ],
    );
}

export const connection = z.custom<Connection>().superRefine((value, context) => {
  const issues = connectionSchema.safeParse(value).error?.issues ?? [];
  for (const issue of issues)
    // Copy the path, because zod prepends the parent keys to it in place.
    context.issues.push({ ...issue, path: [...issue.path] } as never);
});

/**
 * Returns the message for an issue, replacing zod's default text for a wrong type. That text omits the value, which may
 * be a secret.
 */
function formatIssue(outerIssue: z.core.$ZodIssue, value: unknown): string {
  // The issue for an invalid record key is nested inside an `invalid_key` issue.
  const [issue = outerIssue] = outerIssue.code === "invalid_key" ? outerIssue.issues : [];
  if (issue.code === "invalid_type" && /^Invalid input/.test(issue.message)) {
    const type = typeNames[issue.expected] ?? `a ${issue.expected}`;
    return value === undefined ? `is missing: it must be ${type}` : `must be ${type}`;
  }
  return issue.message;
}

const typeNames: Readonly<Record<string, string>> = {
  array: "a list",
  boolean: "true or false",
  int: "a whole number",
  number: "a number",
  object: "an object",
  record: "an object of names and values",
  string: "a string",
};

/**
 * Returns the value at a path. Stops early at a value that is not an object, such as an unknown one, and returns that
 * value.
 */
function valueAt(inputs: unknown, path: readonly PropertyKey[]): unknown {
  let value = inputs;
  for (const key of path) {
    if (value === unknownValue) return value;
    if (typeof value !== "object" || value === null) return value;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}

/** Returns a schema for a string that satisfies `isValid`. `expected` describes a valid value in the error message. */
export function text(expected: string, isValid: (value: string) => boolean) {
  return z
    .string({ error: (issue) => wrong(issue.input, expected) })
    .refine(isValid, { error: (issue) => wrong(issue.input, expected) });
}

/** Returns the schema of a choice among words. By default, its error lists them. */
export function oneOf<const Word extends string>(
  words: readonly Word[],
  expected?: string,
): z.ZodEnum<{ [Key in Word]: Key }> {
  const list = `"${words.slice(0, -1).join('", "')}" or "${words.at(-1)}"`;
  return z.enum(words, { error: (issue) => wrong(issue.input, expected ?? list) });
}

/** Like `text`, for a number. */
export function numeric(expected: string, isValid: (value: number) => boolean): z.ZodNumber {
  const error = ({ input }: { input?: unknown }): string => wrong(input, expected);
  return z.number({ error }).refine(isValid, { error });
}

/** Returns the end of an error message that shows the invalid value and describes a valid one. */
export function wrong(value: unknown, expected: string): string {
  return value === undefined
    ? `is missing: it must be ${expected}`
    : `is ${JSON.stringify(value)}, but must be ${expected}`;
}

/** Like `wrong`, but shows only the type of the value, which may be a secret. */
function wrongKind(value: unknown, expected: string): string {
  const kind =
    value === null
      ? "null"
      : Array.isArray(value)
        ? "a list"
        : typeof value === "object"
          ? "an object"
          : `a ${typeof value}`;
  return value === undefined ? wrong(value, expected) : `is ${kind}, but must be ${expected}`;
}

const idPattern = /^[A-Za-z_][A-Za-z0-9_.-]*$/;

/** A valid id in the CIB. */
export const id = text(
  `a valid Pacemaker id: a letter or "_", then letters, digits, "_", "." or "-", such as "smtp_ip" ` +
    `(resourceId defaults to the resource's Pulumi name)`,
  (value) => idPattern.test(value),
);

export const ip = text(
  `one IPv4 or IPv6 address without a prefix, such as "192.0.2.25"`,
  (value) => isIP(value) !== 0 && !value.includes("%"),
);

const expectedPrefix = `a whole number of bits: 1 to 32 for IPv4, 1 to 128 for IPv6, such as 24`;

export const prefix = numeric(expectedPrefix, (value) => Number.isInteger(value) && value >= 1 && value <= 128);

/** Rejects a prefix length above 32 for an IPv4 address. */
export function checkPrefix(inputs: { ip?: unknown; cidrNetmask?: unknown }, context: z.RefinementCtx): void {
  if (
    typeof inputs.ip === "string" &&
    isIP(inputs.ip) === 4 &&
    typeof inputs.cidrNetmask === "number" &&
    inputs.cidrNetmask > 32 &&
    inputs.cidrNetmask <= 128 // Larger values are rejected by the `prefix` schema.
  )
    rejectInput(context, ["cidrNetmask"], wrong(inputs.cidrNetmask, `1 to 32 for the IPv4 address ${inputs.ip}`));
}

/** Rejects a resource that names itself as its group or as one of its members. */
export function checkOwnId(
  inputs: { resourceId?: unknown; group?: unknown; members?: unknown },
  context: z.RefinementCtx,
): void {
  const { resourceId, group, members } = inputs;
  const addIssueAt = (path: (string | number)[]) =>
    rejectInput(
      context,
      path,
      `is ${JSON.stringify(resourceId)}, which is the resource's own id: a group and its members need different ones`,
    );
  if (group !== undefined && group === resourceId) addIssueAt(["group"]);
  if (Array.isArray(members) && members.includes(resourceId)) addIssueAt(["members", members.indexOf(resourceId)]);
}

export const networkInterface = text(`a network interface name of at most 15 characters, such as "eth0"`, (value) =>
  /^[^\s/:]{1,15}$/.test(value),
);

// A duration of at least one millisecond, which is the unit that Pacemaker uses.
export const interval = text(
  `a duration greater than zero with a unit, such as "30s" or "1min"`,
  (value) => isPcsDuration(value) && (parseDuration(value) ?? 0) >= 1,
);

export const timeouts = z.strictObject(
  { start: interval.optional(), stop: interval.optional(), monitor: interval.optional() },
  {
    error: (issue) =>
      issue.code === "unrecognized_keys"
        ? undefined
        : wrong(issue.input, `an object such as { start: "60s", stop: "90s" }`),
  },
);

export const flag = z.boolean({ error: (issue) => wrong(issue.input, "true or false") });

const expectedAdopt = `"update", or left out`;

export const adopt = z.literal("update", { error: (issue) => wrong(issue.input, expectedAdopt) });

const expectedStrandedMail = `"leave", or left out`;

export const strandedMail = z.literal("leave", { error: (issue) => wrong(issue.input, expectedStrandedMail) });

const expectedDisruption = `one of ${disruptions.map((level) => `"${level}"`).join(", ")}`;

export const maxDisruption = z.enum(disruptions, { error: (issue) => wrong(issue.input, expectedDisruption) });

const expectedSurvives = `the number of nodes that may fail at the same time, 1 or 2`;

export const survives = numeric(expectedSurvives, (value) => value === 1 || value === 2);

export const unit = text(
  `the name of a systemd service, with or without ".service", such as "postfix" or "postfix@-"`,
  (value) =>
    /^[A-Za-z0-9:_.\\@-]+$/.test(value) &&
    !value.startsWith("-") &&
    value.length <= 255 &&
    !/\.(socket|timer|mount|automount|path|target|slice|scope|device|swap)$/.test(value) &&
    value !== ".service",
);

const expectedPort = `a TCP port from 1 to 65535, such as 25`;

/** The standby mode. Only "hot" reaches this schema, because `withoutColdStandby` removes the default "cold" first. */
export const standby = (
  z.literal("hot", { error: `must be "cold", the default, or "hot"` }) as z.ZodType as z.ZodType<"hot", StandbyKind>
).optional();

/** Removes `standby: "cold"`, so that the explicit default and an omitted input compare as equal. */
export function withoutColdStandby(inputs: Record<string, unknown>): Record<string, unknown> {
  const { standby: mode, ...others } = inputs;
  return mode === undefined || mode === "cold" ? others : inputs;
}

export const port = numeric(expectedPort, (value) => Number.isInteger(value) && value >= 1 && value <= 65535);

export const controlCharacter = /\p{Cc}/u;

/**
 * Returns a schema for instance or meta attributes. `reserved` maps each name that cannot be set here to the reason.
 */
export function attributes(reserved: Readonly<Record<string, string>>) {
  return z
    .record(
      z.string(),
      z.union([z.string(), z.number(), z.boolean()], {
        error: ({ input }) =>
          typeof input === "number"
            ? `is ${input}, which is not a number that Pacemaker accepts: for infinity, use the string "INFINITY" or "-INFINITY"`
            : wrongKind(input, `a string, a number or a boolean`),
      }),
      { error: ({ input }) => wrongKind(input, `an object of names and values`) },
    )
    .superRefine((values, context) => {
      for (const [name, value] of Object.entries(values)) {
        const message = findAttributeProblem(name, value, reserved);
        if (message !== undefined) rejectInput(context, [name], message);
      }
    });
}

function findAttributeProblem(
  name: string,
  value: string | number | boolean,
  reserved: Readonly<Record<string, string>>,
): string | undefined {
  if (name in reserved) return `cannot be set here: ${reserved[name]}`;
  if (!idPattern.test(name))
    return `is not a valid attribute name: it must be a letter or "_", then letters, digits, "_", "." or "-"`;
  if (value === "") return `is empty, which pcs takes as "remove it": leave the name out instead`;
  if (typeof value === "string" && controlCharacter.test(value))
    return `contains a line break or another control character, which Pacemaker would corrupt`;
  return undefined;
}

/** Meta attributes, except `target-role`, which belongs to the operator, and this package's own marks. */
export const metaAttributes = attributes({
  "target-role": `the operator controls whether a resource runs ("pcs resource disable", "pcs resource enable")`,
  [stagedMark]: `it is reserved for this package's own use`,
  [servingMark]: `it is reserved for this package's own use`,
  [movingMark]: `it is reserved for this package's own use`,
});

/** Converts all values to strings, which is how Pacemaker stores them. */
export function asStrings(
  values: Readonly<Record<string, string | number | boolean>> | undefined,
): Record<string, string> {
  return Object.fromEntries(Object.entries(values ?? {}).map(([name, value]) => [name, String(value)]));
}

/** Reports an invalid value from within `superRefine`. The message follows the name of the input at `path`. */
export function rejectInput(context: z.RefinementCtx, path: PropertyKey[], message: string): void {
  context.addIssue({ code: "custom", path, message });
}
