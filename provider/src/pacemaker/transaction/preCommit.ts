/** Pre-commit hooks: work outside the CIB that must be done before a change is pushed. */
import { PacemakerError, errorMessage } from "../../common/errors";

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
