/**
 * How resources of a type relate to the other resources of a program. A class in sdk/ and its resource type in resources/
 * use the same traits. Programs load this file, so it must not import any other module.
 */

/** The arguments of a class, or the plain inputs of a handler. A resource in them is an id, an Output or an object. */
export type TraitInputs = Readonly<Record<string, unknown>>;

export interface Traits {
  /** Whether the resource manages files on the nodes instead of an object in the CIB. */
  readonly managesFiles?: boolean;
  /** Whether the program's list of ids leaves it out, because no resource can refer to it by its name. */
  readonly isUnlisted?: boolean;
  /** Whether it changes each node, so that a node which joins a Cluster must run nothing until it has been applied there. */
  readonly setsUpNodes?: boolean;
  /** Whether it stays stopped until the constraints and the clone that the program declares for it exist. */
  readonly waitsForConstraints?: boolean;
  /** Whether it is a fencing device. */
  readonly fences?: boolean;
  /** Whether it contains other resources. */
  readonly container?: "group" | "clone";
  /** Returns the resources inside a container. */
  readonly contents?: (inputs: TraitInputs) => readonly unknown[];
  /** Returns the resources that must not start before this object exists. */
  readonly constrains?: (inputs: TraitInputs) => readonly unknown[];
  /** Returns the resources that this object stands for: a constraint on it applies to them. */
  readonly tags?: (inputs: TraitInputs) => readonly unknown[];
  /** Returns further resources that must exist before it. */
  readonly requires?: (inputs: TraitInputs) => readonly unknown[];
  /** The input whose value only one resource may hold at a time, such as an address. */
  readonly exclusiveInput?: string;
  /** Whether it may take over what another resource of the same type gives up in the same run. */
  readonly swapsWithPeers?: boolean;
}

/** A list that is still an Output or unknown counts as empty. */
const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** For objects that no other resource refers to, such as cluster properties and alerts. */
export const settingsTraits: Traits = {};

export const filesTraits: Traits = { managesFiles: true, setsUpNodes: true };

/** The name of a Cluster is no id, and may equal that of a group. */
export const clusterTraits: Traits = { isUnlisted: true };

export const primitiveTraits: Traits = { waitsForConstraints: true };

export const fencingDeviceTraits: Traits = { ...primitiveTraits, fences: true };

export const addressTraits: Traits = { ...primitiveTraits, exclusiveInput: "ip" };

export const systemdUnitTraits: Traits = { ...primitiveTraits, exclusiveInput: "unit", setsUpNodes: true };

export const groupTraits: Traits = {
  waitsForConstraints: true,
  container: "group",
  contents: ({ members }) => asList(members),
};

export const cloneTraits: Traits = {
  container: "clone",
  contents: ({ resource }) => [resource],
  constrains: ({ resource }) => [resource],
};

export const constraintTraits: Traits = {
  constrains: ({ resource, withResource, first, then, sets }) => [
    resource,
    withResource,
    first,
    then,
    ...asList(sets).flatMap((set) => asList((set as TraitInputs | undefined)?.resources)),
  ],
};

export const tagTraits: Traits = { tags: ({ resources }) => asList(resources) };

export const fencingLevelTraits: Traits = { swapsWithPeers: true, requires: ({ devices }) => asList(devices) };
