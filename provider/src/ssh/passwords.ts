/** Keeps a wrong password from being sent to several hosts, which could lock the account. */
import { deferred, withTimeoutFallback, type Deferred } from "../common/promises";

/**
 * Tracks whether one user's password has been accepted or refused, across all hosts of a connection. The hosts often
 * share their accounts, so failed attempts on different hosts add up to a lockout.
 */
export interface PasswordGuard {
  /**
   * Call this before sending the password. If an attempt on another host is pending, waits for its result, but only for
   * a limited time, because that host may hang.
   *
   * @returns the label of a host that has refused the password, in which case the password must not be sent.
   */
  waitForPermission(): Promise<string | undefined>;
  /** Records that a host accepted the password. From then on, a refusal by one host no longer blocks the others. */
  accepted(): void;
  /** Records that the host with this label refused the password. */
  refused(hostLabel: string): void;
  /** Records that the attempt ended without the host accepting or refusing the password. */
  undecided(): void;
}

/**
 * Creates a guard for a password that has not been tried yet.
 *
 * @param maxWaitMs how long `waitForPermission` waits for the result of another host's attempt
 */
export function createPasswordGuard(maxWaitMs: number): PasswordGuard {
  let wasAccepted = false;
  let refusedBy: string | undefined;
  let pendingAttempt: Deferred<void> | undefined;

  const endAttempt = (): void => {
    pendingAttempt?.resolve();
    pendingAttempt = undefined;
  };
  return {
    async waitForPermission() {
      const deadline = performance.now() + maxWaitMs;
      while (pendingAttempt && refusedBy === undefined && !wasAccepted) {
        const remainingMs = deadline - performance.now();
        if (remainingMs <= 0) return undefined;
        await withTimeoutFallback(remainingMs, pendingAttempt.promise, () => undefined);
      }
      if (refusedBy === undefined && !wasAccepted) pendingAttempt = deferred();
      return refusedBy;
    },
    accepted() {
      wasAccepted = true;
      endAttempt();
    },
    refused(hostLabel) {
      if (!wasAccepted) refusedBy ??= hostLabel;
      endAttempt();
    },
    undecided: endAttempt,
  };
}
