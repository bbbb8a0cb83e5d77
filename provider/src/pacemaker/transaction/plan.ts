/** What a caller passes to `transact`. */
import type { Cib } from "../model/cib";
import type { PcsCommand } from "../pcs/commands";
import type { Observation } from "../cib/observation";
import type { PreCommitHook } from "./preCommit";

/**
 * Computes the pcs commands for a change from the observed cluster. It must be pure, because it runs again whenever the
 * CIB changes before the push.
 *
 * @param createdInBatch the ids of the objects that the same transaction creates
 * @throws PacemakerError if the cluster's state does not allow the change. Nothing is changed in that case.
 */
export type Plan = (observation: Observation, createdInBatch: ReadonlySet<string>) => readonly PcsCommand[];

/** A reservation for a change that will be submitted once its preparatory work is done. */
export interface BatchSlot {
  /** Releases the slot, because the change has been submitted or will not be. */
  end(): void;
  readonly ended: Promise<void>;
}

/** The optional settings of a change that is passed to `transact`. */
export interface ChangeOptions {
  /** The batch slot that was reserved for this change, if any. It is released when the change is submitted. */
  readonly announcement?: BatchSlot;
  /** A hook that runs before the change is pushed. It is skipped if the plan returns no commands. */
  readonly preparation?: PreCommitHook | undefined;
  /** The group of the resource. A member's pre-commit hook is not run if another member of the group was rejected. */
  readonly group?: string | undefined;
  /** The id of the CIB object that the change creates. */
  readonly makes?: string;
  /** Returns the commands that write the owner marks of what the change creates. They follow the plan's commands. */
  readonly planMarks?: ((cib: Cib) => readonly PcsCommand[]) | undefined;
  /** Returns the ids of the objects that the change depends on and that are missing from the given CIB. */
  readonly needs?: (cib: Cib) => readonly string[];
}
