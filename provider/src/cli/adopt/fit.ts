/**
 * Fits the inputs derived from a CIB object to the schema of a resource type. It drops rejected attributes and default
 * values.
 */
import { isDeepStrictEqual } from "node:util";
import { withDefaults } from "../../engine/lifecycle/define";
import type { Declaration, ConvertedObject, Inputs } from "./declaration";
import { resourceTypes } from "../../registry";

/** A placeholder that satisfies the schema. No node is contacted. */
const connection = { hosts: ["localhost"] };

/**
 * The inputs that are maps of Pacemaker attributes or agent options. A rejected entry can be dropped without affecting
 * the others.
 */
const attributeMapInputs = "options meta properties values attributes utilization".split(" ");

/**
 * Returns the declaration of a CIB object, or the reason why no resource type accepts it. Attributes that the schema
 * rejects are left out, and noted in `left`.
 *
 * @param candidates the possible resource types, each with its inputs. The first that its schema accepts is used.
 */
export function fitDeclaration(
  id: string,
  candidates: readonly { readonly kind: string; readonly inputs: Inputs; readonly left?: readonly string[] }[],
): ConvertedObject {
  let firstReason = "";
  for (const { kind, inputs, left = [] } of candidates) {
    const result = fitToSchema(kind, id, omitEmpty(inputs) as Inputs, left);
    if ("kind" in result) return result;
    firstReason ||= result.why;
  }
  return { id, why: firstReason };
}

/**
 * Validates the inputs, and drops rejected attributes one at a time until they pass. Returns the reason if any other
 * input is rejected.
 */
function fitToSchema(
  kind: string,
  id: string,
  inputs: Inputs,
  left: readonly string[],
): Declaration | { readonly why: string } {
  const { schema } = resourceTypes.get(kind)!;
  const { error } = schema.safeParse({ ...inputs, resourceId: id, connection });
  if (!error) return { kind, id, inputs: withoutDefaults(schema, inputs), left };
  const [issue] = error.issues;
  const path = (issue?.path ?? []).map(String);
  const note = `${path.join(".")} ${issue?.message}`.trim();
  const isDroppable = path.length > 1 && (path[0] === "operations" || attributeMapInputs.includes(path.at(-2)!));
  const remaining = isDroppable ? omitPath(inputs, path) : inputs;
  return isDeepStrictEqual(remaining, inputs)
    ? { why: note }
    : fitToSchema(kind, id, omitEmpty(remaining) as Inputs, [...left, note]);
}

function withoutDefaults(schema: unknown, inputs: Inputs): Inputs {
  return Object.fromEntries(
    Object.entries(inputs).filter(([name, value]) => {
      const others = { ...inputs, [name]: undefined };
      const filled = withDefaults(schema, others) as Inputs;
      return !isDeepStrictEqual(filled[name], value);
    }),
  );
}

/** Returns a copy of the value without the entry at the path. */
function omitPath(value: unknown, [first, ...rest]: readonly string[]): Inputs {
  const entries = Object.entries(value as Inputs).flatMap(([name, entry]) =>
    name !== first ? [[name, entry]] : rest.length > 0 ? [[name, omitPath(entry, rest)]] : [],
  );
  return (Array.isArray(value) ? entries.map(([, entry]) => entry) : Object.fromEntries(entries)) as Inputs;
}

/** Recursively removes the properties whose value is undefined, an empty object or an empty array. */
function omitEmpty(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(omitEmpty);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, entry]) => [name, omitEmpty(entry)] as const)
      .filter(
        ([, entry]) =>
          entry !== undefined && !(typeof entry === "object" && entry !== null && Object.keys(entry).length === 0),
      ),
  );
}
