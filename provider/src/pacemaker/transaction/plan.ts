/** What a caller passes to `transact`. */
import type { Cib } from "../model/cib";
import type { PcsCommand } from "../pcs/commands";
import type { Observation } from "../cib/cibReader";
import { PacemakerError, errorMessage } from "../../common/errors";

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

/**
 * Work outside the CIB that a change requires, such as stopping a systemd unit. It runs after the change has been
 * staged and verified, and before it is pushed.
 */
export interface PreCommitHook {
  readonly run: () => Promise<void>;
  /**
   * Rolls back the hook's work if the change is not applied.
   *
   * @returns sentences that tell the user about the rollback, or an empty string if the hook had done nothing
   */
  readonly undo: () => Promise<string>;
  /** Describes the hook's work to the user. It is called instead of `undo` if the change may have been applied. */
  readonly describe: () => string;
}

/** The result of running a pre-commit hook. */
export type PreCommitResult = { readonly isDone: true } | { readonly isDone: false; readonly error: unknown };

/** Runs a pre-commit hook. The promise never rejects: a failure is returned in the result. */
export function runPreCommitHook({ run }: PreCommitHook): Promise<PreCommitResult> {
  return run().then(
    () => ({ isDone: true }),
    (error: unknown) => ({ isDone: false, error }),
  );
}

/**
 * Rolls back a hook after its change failed, and returns the error with a report of the rollback appended. If the
 * outcome of the change is unknown, the hook's work is only described and not rolled back.
 */
export async function rollBackPreCommitHook(hook: PreCommitHook, error: unknown): Promise<unknown> {
  const kind = error instanceof PacemakerError ? error.kind : "cluster";
  const report = await (kind === "unknown-outcome"
    ? Promise.resolve(hook.describe())
    : hook.undo().catch((undoError: unknown) => errorMessage(undoError)));
  if (report === "") return error;
  return new PacemakerError(
    kind,
    `${errorMessage(error)}\n${report}`,
    ...(error instanceof PacemakerError && error.host !== undefined ? [error.host] : []),
  );
}
