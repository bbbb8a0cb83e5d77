/** The types that describe how `adopt` declares the objects of a CIB in a program. */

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
