/** Inputs as a kind of resource takes them: the kind's own schema says what they may be, and what is the default. */
import { isDeepStrictEqual } from "node:util";
import { withDefaults } from "../lifecycle/define";
import type { Declaration, ConvertedObject, Inputs } from "./declaration";
import { resourceTypes } from "../resources/registry";

/** No node is asked: any connection does. */
const connection = { hosts: ["localhost"] };

/** Inputs that hold names and values of Pacemaker's or of an agent's: each can be left out by itself. */
const namesAndValues =
  "options meta properties values attributes utilization".split(" ");

/**
 * The declaration of what is found. A name or a value that the kind does not take is left out, and that is said.
 *
 * @param ways what it may be declared as; the first that the kind takes counts
 */
export function fitted(
  id: string,
  ways: readonly {
    readonly kind: string;
    readonly inputs: Inputs;
    readonly left?: readonly string[];
  }[],
): ConvertedObject {
  let why = "";
  for (const { kind, inputs, left = [] } of ways) {
    const found = fit(kind, id, withoutNothing(inputs) as Inputs, left);
    if ("kind" in found) return found;
    why ||= found.why;
  }
  return { id, why };
}

function fit(
  kind: string,
  id: string,
  inputs: Inputs,
  left: readonly string[],
): Declaration | { readonly why: string } {
  const { schema } = resourceTypes.get(kind)!;
  const { error } = schema.safeParse({ ...inputs, resourceId: id, connection });
  if (!error)
    return { kind, id, inputs: withoutDefaults(schema, inputs), left };
  const [issue] = error.issues;
  const path = (issue?.path ?? []).map(String);
  const said = `${path.join(".")} ${issue?.message}`.trim();
  const isApart =
    path.length > 1 &&
    (path[0] === "operations" || namesAndValues.includes(path.at(-2)!));
  const others = isApart ? without(inputs, path) : inputs;
  return isDeepStrictEqual(others, inputs)
    ? { why: said }
    : fit(kind, id, withoutNothing(others) as Inputs, [...left, said]);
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

/** The same without what stands at the path. */
function without(value: unknown, [first, ...rest]: readonly string[]): Inputs {
  const entries = Object.entries(value as Inputs).flatMap(([name, one]) =>
    name !== first
      ? [[name, one]]
      : rest.length > 0
        ? [[name, without(one, rest)]]
        : [],
  );
  return (
    Array.isArray(value)
      ? entries.map(([, one]) => one)
      : Object.fromEntries(entries)
  ) as Inputs;
}

/** Leaves out what is undefined, and what holds no name any more. */
function withoutNothing(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNothing);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, one]) => [name, withoutNothing(one)] as const)
      .filter(
        ([, one]) =>
          one !== undefined &&
          !(
            typeof one === "object" &&
            one !== null &&
            Object.keys(one).length === 0
          ),
      ),
  );
}
