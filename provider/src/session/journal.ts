/**
 * What one handler call records for a later one in the same run. Pulumi replaces a resource with a delete and a create,
 * tells neither call about the other, and does not update a dependent whose inputs are unchanged. The journal is in
 * memory only: whatever must survive a crash is a mark in the CIB.
 */
import type { CreatingChange } from "../cluster/transaction/replay";
import type { PreCommitHook } from "../cluster/transaction/preCommit";
import type { UnchangedDependent } from "../marks/operations/reapplyDependents";
import type { Properties } from "../lifecycle/resourceType";
import type { GroupSnapshot } from "../marks/groupPosition";
import type { ClusterStatus } from "../model/status";
import type { XmlElement } from "../model/xml";
import type { HotStandbySnapshot, ReplacementPlan } from "../marks/operations/restore";

/** Resources that Pulumi replaces in this run. */
class Replacements {
  /** By the new id: the old and the new inputs, as `diff` saw them. */
  readonly byNewId = new Map<unknown, { olds: Properties; news: Properties }>();
  /** By id: the inputs of resources that Pulumi has checked as new, and has not created yet. */
  readonly pendingCreates = new Map<unknown, Properties>();
  /** The ids of resources whose replacement has the same id. */
  readonly sameId = new Set<string>();
  /** By the old and by the new id: how the resource's dependents are held until the replacement exists. */
  readonly plans = new Map<string, ReplacementPlan>();
  /** Constraints that were written in the transaction that deleted their predecessor, before their own create. */
  readonly createdDuringDelete = new Set<string>();
  /** For each of those constraints, the cluster status before it was written. Its create compares against that. */
  readonly statusBeforeDelete = new Map<string, ClusterStatus>();
  /**
   * By id: the sets of defaults that a delete may have left in the CIB, which their replacement may take over. The value
   * is the old state if the set was left unchanged.
   */
  readonly leftDefaults = new Map<string, object | undefined>();
}

/** What deletes have taken out of the CIB, so that a replacement can put it back. */
class Removals {
  /** By group: its members and meta attributes before the first member was deleted. */
  readonly groups = new Map<string, GroupSnapshot>();
  /** The same for groups in hot standby, which have no group element in the CIB. */
  readonly hotStandbys = new Map<string, HotStandbySnapshot>();
  /** Resources that an operator had disabled, directly or through their group, when they were deleted or left the group. */
  readonly disabled = new Set<string>();
  /** By id: constraints that pcs deleted together with a resource. */
  readonly lostConstraints = new Map<string, XmlElement>();
  /** The lost constraints that were on a tag, which was deleted with its last resource. */
  readonly lostWithTag = new Set<string>();
  /** Constraints that Pulumi has deleted, but that stay in the CIB until their resources are deleted. */
  readonly deferredConstraints = new Set<string>();
  /** Resources whose removal has begun. If several members are deleted at once, none sees an empty group in the CIB. */
  readonly deletedOrDeleting = new Set<string>();
  /** Resources that are being removed from the CIB at this moment. */
  readonly deleting = new Set<string>();
  /** The start orders of the order constraints that were deleted. Their resources must still stop in reverse order. */
  readonly startOrders: (readonly [first: string, then: string])[] = [];
  /** By object key: the delete handlers that are running or have failed. */
  readonly deleteCalls = new Map<string, Promise<void>>();
}

/** Work that Pulumi does not know about, because the inputs of the resource that must do it are unchanged. */
class Reconciliation {
  /** Ids and claims of objects that need an update, for example a constraint whose resource was deleted. */
  readonly dirty = new Set<string>();
  /** By member that was created stopped: the group that must start it. */
  readonly stagedMembers = new Map<string, string>();
  /** By resource that this run creates or updates: its declared group. */
  readonly declaredGroups = new Map<string, string | undefined>();
  /** Constraints and clones that are missing in the CIB, and for which a stopped resource waits. */
  readonly startBlockers = new Set<string>();
  /** By constraint: the resources that were waiting for it when it was written. */
  readonly released = new Map<string, readonly string[]>();
  /** By id: groups, clones and constraints whose diff was empty. See marks/operations/reapplyDependents.ts. */
  readonly unchangedDependents = new Map<string, UnchangedDependent>();
}

/** The values that settings had before the program set them, for settings that move from one resource to another. */
class OriginalValues {
  /** By claim: the original value, as the previous owner passed it on. Undefined means that it was not set. */
  readonly transferred = new Map<string, string | undefined>();
  /** By claim: the value that the new owner took for the original, because none had been passed on yet. */
  readonly assumed = new Map<string, string | undefined>();
}

/** Results of checks that a later step needs. */
class CheckResults {
  /** By member: the members after it in its group that had failed before it was changed. */
  readonly failedFollowers = new Map<string, ReadonlySet<string>>();
  /** Members whose mail queues their group has checked, before it stopped them for a delete. */
  readonly mailQueuesChecked = new Set<string>();
  /** By unchanged resource: the `activeNode` output in its state. */
  readonly storedActiveNodes = new Map<string, string>();
}

export class RunJournal {
  readonly replacements = new Replacements();
  readonly removed = new Removals();
  readonly reconcile = new Reconciliation();
  readonly originalValues = new OriginalValues();
  readonly checks = new CheckResults();
  /** By id: the change that created an object. It is replayed if another writer overwrites the CIB. */
  readonly created = new Map<string, CreatingChange>();
  /** By resource: the step that stopped and disabled its systemd unit, which a rollback undoes. */
  readonly disabledUnits = new Map<string, PreCommitHook>();
}
