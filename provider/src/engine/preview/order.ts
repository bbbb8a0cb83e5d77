/** The order in which a dry run applies Pulumi's operations. */
import { neededFile } from "../lifecycle/providedFiles";
import { describeResource } from "../manifest/manifest";
import type { Operation } from "./operation";
import { groupEntries } from "../../common/groups";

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
