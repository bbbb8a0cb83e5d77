/** The types that describe how `adopt` declares the objects of a CIB in a program, and helpers for their inputs. */

import { isPcsDuration, parseDuration } from "../../pacemaker/model/values";

/**
 * The inputs of a resource as plain values, the way its handlers receive them, without `connection` and `resourceId`.
 */
export type Inputs = Readonly<Record<string, unknown>>;

/** A CIB object, or a set of cluster settings, expressed as one resource of this package. */
export interface Declaration {
  /** The resource type. */
  readonly kind: string;
  /** Both the `resourceId` and the Pulumi name of the resource. */
  readonly id: string;
  readonly inputs: Inputs;
  /** Notes on the parts of the object that the inputs leave out. Those parts stay unchanged in the cluster. */
  readonly left: readonly string[];
}

/** A CIB object that the program cannot declare. */
export interface Undeclared {
  readonly id: string;
  /** The reason, worded to follow the id in a sentence, such as "is a remote node". */
  readonly why: string;
  /** For an attribute set, the name by which the user selects its owner: a node name, or "properties". */
  readonly owner?: string;
}

/** The result of converting one CIB object. */
export type ConvertedObject = Declaration | Undeclared;

export function isDeclaration(converted: ConvertedObject): converted is Declaration {
  return "kind" in converted;
}

export function withInputs<Target extends { readonly inputs: object }>(target: Target, inputs: object): Target {
  return { ...target, inputs: { ...target.inputs, ...inputs } };
}

/**
 * Returns a duration in a form that pcs accepts, with a unit: "30" becomes "30s". Unparsable text is returned as is.
 */
export function durationWithUnit(text: string): string {
  if (/^\d+$/.test(text)) return `${text}s`;
  const milliseconds = parseDuration(text);
  if (isPcsDuration(text) || milliseconds === undefined) return text;
  return milliseconds % 1000 === 0 ? `${milliseconds / 1000}s` : `${milliseconds}ms`;
}

/** Returns a copy of `values` without the given keys. */
export function omit<Value>(
  values: Readonly<Record<string, Value>>,
  ...names: readonly string[]
): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)));
}
