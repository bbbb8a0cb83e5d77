/**
 * What one handler call records for a later one in the same run. Pulumi replaces a resource with a delete and a create,
 * tells neither call about the other, and does not update a dependent whose inputs are unchanged. The journal is in
 * memory only: whatever must survive a crash is a mark in the CIB.
 */
import { CheckResults } from "./checkResults";
import { CreatedObjects } from "./createdObjects";
import { DeleteOrder } from "./deleteOrder";
import { GroupMembers } from "./groupMembers";
import { OriginalValues } from "./originalValues";
import { PendingUpdates } from "./pendingUpdates";
import { Removals } from "./removals";
import { Replacements } from "./replacements";
import { StartBlockers } from "./startBlockers";

export class RunJournal {
  readonly replacements = new Replacements();
  readonly removed = new Removals();
  readonly deleteOrder = new DeleteOrder();
  readonly groups = new GroupMembers();
  readonly startBlockers = new StartBlockers();
  readonly updates = new PendingUpdates();
  readonly originalValues = new OriginalValues();
  readonly checks = new CheckResults();
  readonly created = new CreatedObjects();

  /** Records that a create is about to be undone. Its object is not replayed, and no replacement follows this delete. */
  recordRollback(id: string): void {
    this.created.forget(id);
    this.replacements.recordNotReturning(id);
  }
}
