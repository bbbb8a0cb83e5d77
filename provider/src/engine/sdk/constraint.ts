/** The inputs that the constraint classes share. */
import * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";
import { idOf, type ResourceReference } from "./reference";

/** The inputs that all constraints share. */
export interface ConstraintArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** The id in the cluster's configuration. Default: the Pulumi name. A change replaces the object. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has an object with this id that the program did not make. Default: the program
   * takes it over if it is the same as declared, and refuses it with a list of the differences if it is not.
   * "update": the program takes it over and changes it to what is declared.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /** Whether to undo a change that does not succeed. Default false. */
  rollback?: pulumi.Input<boolean | undefined>;
}

/** The role of an instance. Instances of a promotable clone are "Promoted" or "Unpromoted". */
export type ResourceRole = "Started" | "Stopped" | "Promoted" | "Unpromoted";

/** An action that the cluster performs on a resource. */
export type ResourceAction = "start" | "stop" | "promote" | "demote";

/** Resources that a constraint treats together. */
export interface ResourceSetArgs<Reference = ResourceReference> {
  /** The resources, or their ids. */
  resources: pulumi.Input<Reference[]>;
}

/** Returns the `sets` input with resource objects replaced by their ids. */
export function setsInput<Set extends ResourceSetArgs>(
  sets: pulumi.Input<pulumi.Input<Set>[] | undefined>,
): pulumi.Input<pulumi.Input<Set>[] | undefined> {
  const withIds = (set: pulumi.Input<Set>): pulumi.Input<Set> =>
    isPlain(set) ? { ...set, resources: isPlain(set.resources) ? set.resources.map(idOf) : set.resources } : set;
  return isPlain(sets) ? sets?.map(withIds) : sets;
}

/**
 * Whether the value is available now, and is not an Output or a Promise. Inside those, resources must be given as ids.
 */
function isPlain<Value>(
  value: pulumi.Input<Value>,
): value is Exclude<pulumi.Input<Value>, pulumi.Output<Value> | Promise<Value>> & Value {
  return !pulumi.Output.isInstance(value) && !(value instanceof Promise);
}
