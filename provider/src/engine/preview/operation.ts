/** What a dry run is given, in which order it applies the operations, and what it finds out for each. */
import type { ResourceType } from "../lifecycle/resourceType";
import type { Properties } from "../manifest/inputs";
import type { Prediction, Verb } from "../manifest/typeFacts";
import type { Sameness } from "../../pacemaker/model/identity";
import type { FileChanges } from "./fileChanges";
import type { ShadowCluster } from "./shadow/cluster";
import { neededFile } from "../lifecycle/providedFiles";
import { describeResource } from "../manifest/manifest";
import { groupEntries } from "../../common/groups";

/** One operation that Pulumi is going to perform on a resource. */
export interface Operation {
  readonly urn: string;
  readonly name: string;
  readonly type: ResourceType;
  /**
   * "same" means that the diff is empty. Such a resource is applied only if it is dirty, or if a stopped resource waits
   * for it.
   */
  readonly verb: Verb;
  /** The declared inputs. For a delete, the stored ones. */
  readonly inputs: Properties;
  /** The stored inputs and outputs. */
  readonly previous?: Properties;
  /** Whether this is the delete or the create of a replacement. The delete runs first. */
  readonly isReplacement: boolean;
  /** The URNs of the operations that must finish first. For a delete, these are other deletes. */
  readonly after: readonly string[];
  /** How the resource's cluster compares to that of the dry run. `locateOperations` sets it, unless it is "same". */
  readonly cluster?: Sameness;
  /** For files: what the provider has found on the nodes during Pulumi's preview. */
  readonly fileChanges?: FileChanges | undefined;
}

/** The result of one operation in a dry run. */
export interface OperationResult extends Prediction {
  readonly operation: Operation;
}

export interface DryRunResult {
  readonly shadow: ShadowCluster;
  readonly results: readonly OperationResult[];
  /** By id of each declared resource that would not run afterwards: the reasons, one sentence per entry. */
  readonly stopped: ReadonlyMap<string, readonly string[]>;
}

/**
 * Returns a function that gives the indexes of an operation's possible predecessors: the operations with its own URN or
 * with a URN in `after`. For a delete, every operation is a possible predecessor.
 */
export function indexPredecessors(operations: readonly Operation[]): (operation: Operation) => ReadonlySet<number> {
  const indexesByUrn = groupEntries(operations.map(({ urn }, position) => [urn, position]));
  const allIndexes = new Set(operations.keys());
  return ({ verb, urn, after }) =>
    verb === "delete"
      ? allIndexes
      : new Set([urn, ...after].flatMap((predecessorUrn) => indexesByUrn.get(predecessorUrn) ?? []));
}

/** Whether Pulumi must finish `first` before it starts `second`. */
export function comesBefore(first: Operation, second: Operation): boolean {
  if (first === second) return false;
  const isDelete = (operation: Operation) => operation.verb === "delete";
  // The delete of a replacement runs early, so it never waits for an ordinary delete.
  if (isDelete(first) && isDelete(second))
    return (first.isReplacement || !second.isReplacement) && second.after.includes(first.urn);
  // A replaced resource is deleted before its create. All other deletes run last.
  if (isDelete(first)) return first.isReplacement && first.urn === second.urn;
  if (isDelete(second)) return !second.isReplacement;
  return second.after.includes(first.urn);
}

/** Whether `supplier` creates a resource or a file that `dependent` needs. */
export function createsDependency(supplier: Operation, dependent: Operation): boolean {
  if (supplier.type.providedFiles) {
    const file = neededFile(supplier, dependent);
    const previousFiles = supplier.type.providedFiles(supplier.previous ?? {});
    return (
      file !== undefined && !previousFiles.includes(file) && dependent.verb === "create" && !dependent.type.isPassive
    );
  }
  return (
    supplier.verb === "create" &&
    dependent.verb !== "delete" &&
    describeResource(dependent.type, dependent.inputs).references.includes(String(supplier.inputs.resourceId))
  );
}
