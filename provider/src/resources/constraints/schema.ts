/** The schema parts that the location, colocation, order and ticket constraint types share. */
import { z } from "zod";
import type { CommonInputs, Properties } from "../../engine/manifest/inputs";
import type { Ownership } from "./ownership";
import { adopt, connection, flag, id, wrong, oneOf, rejectInput } from "../../engine/lifecycle/schema";

/** The schemas of the inputs that every constraint type has. */
export const constraintSchema = { connection, resourceId: id, adopt: adopt.optional(), rollback: flag.optional() };

const expectedScore = `a score: a whole number, "INFINITY" or "-INFINITY"`;

export const score = z
  .union([z.string(), z.number()], { error: (issue) => wrong(issue.input, expectedScore) })
  .refine((value) => /^[+-]?(INFINITY|\d+)$/.test(String(value)), {
    error: (issue) => wrong(issue.input, expectedScore),
  });

export const role = oneOf(["Started", "Stopped", "Promoted", "Unpromoted"]);

export const action = oneOf(["start", "stop", "promote", "demote"]);

const expectedSets = `a list of sets, such as [{ resources: ["one", "two"] }, { resources: ["three"] }]`;

/**
 * Returns the schema of a resource set.
 * @param extraFields the fields that a set of this constraint type has in addition to `resources`
 */
const resourceSet = <ExtraFields extends z.ZodRawShape>(extraFields: ExtraFields) =>
  z.strictObject({
    resources: z
      .array(id, { error: `must be a list of resources or their ids` })
      .min(1, `is empty, but a set must have at least one resource`),
    ...extraFields,
  });

/** Returns the schema of the optional `sets` input, a non-empty list of resource sets. */
const setList = <Set extends z.ZodType>(set: Set) =>
  z
    .array(set, { error: (issue) => wrong(issue.input, expectedSets) })
    .min(1, `is empty, but there must be at least one set`)
    .optional();

export const colocationSets = setList(resourceSet({ sequential: flag.optional(), role: role.optional() }));

export const orderSets = setList(
  resourceSet({ sequential: flag.optional(), requireAll: flag.optional(), action: action.optional() }),
);

export const ticketSets = setList(resourceSet({ role: role.optional() }));

/** Two mutually exclusive ways to specify what a constraint applies to, such as `first` and `then`, or `sets`. */
interface ExclusiveForms {
  /** The inputs of the plain form. All of them are required in that form. */
  readonly required: readonly string[];
  /** Optional inputs that are allowed only in the plain form. */
  readonly optional?: readonly string[];
  /** The input that replaces the plain form: `sets` or `rule`. */
  readonly alternative: string;
}

/** Adds a validation issue unless the inputs use exactly one of the two forms, with all of its required inputs. */
export function checkExclusiveForms(
  inputs: Properties,
  context: z.RefinementCtx,
  { required, optional: optional = [], alternative }: ExclusiveForms,
): void {
  const isGiven = (name: string) => inputs[name] !== undefined;
  const explanation = `set either ${required.join(" and ")}, or ${alternative}`;
  const say = (name: string, message: string) => rejectInput(context, [name], message);
  if (isGiven(alternative))
    for (const name of [...required, ...optional].filter(isGiven))
      say(name, `cannot be combined with ${alternative}: ${explanation}`);
  else
    for (const name of required.filter((input) => !isGiven(input)).slice(0, 1)) say(name, `is missing: ${explanation}`);
}

export interface ConstraintInputs extends CommonInputs {
  adopt?: "update" | undefined;
  rule?: string | undefined;
  sets?: readonly object[] | undefined;
}

export type ConstraintState = ConstraintInputs & Ownership;
