/** Runs a preflight check with a timeout, and turns an unreachable cluster into a warning. */
import { withTimeoutFallback } from "../../common/promises";
import { PacemakerError, type ErrorKind } from "../../common/errors";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { asPacemakerError } from "../../pacemaker/nodes/nodeSet";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";

/** The error kinds that mean that the cluster could not be queried. They say nothing about the declared resource. */
const unreachableErrorKinds: readonly ErrorKind[] = [
  "configuration",
  "connect",
  "auth",
  "trust",
  "rights",
  "quorum",
  "timeout",
  "unknown-outcome",
] as ErrorKind[];

/** Whether the error means that the cluster could not be queried. */
export function isClusterUnreachableError(error: unknown): boolean {
  return error instanceof PacemakerError && unreachableErrorKinds.includes(error.kind);
}

/**
 * `connect` is how long an unreachable cluster may delay a preview. `check` is how long the check may take once a login
 * has succeeded. It is longer because every node is queried, including busy ones. These limits do not apply to the
 * change itself.
 */
const timeoutsMs = { connect: 5000, check: 30_000 };

/** The timeout of a preflight check once a login has succeeded. `late` builds the error for exceeding it. */
export interface PreflightTimeout {
  readonly milliseconds: number;
  readonly late: (seconds: number) => PacemakerError;
}

const defaultTimeout: PreflightTimeout = {
  milliseconds: timeoutsMs.check,
  late: (seconds) => new PacemakerError("timeout", `not all nodes responded within ${seconds} s. ${timeoutAdvice}`),
};

/** Returns the default timeout, or one of the given length for a check that runs programs on the nodes. */
export const preflightTimeoutOf = (seconds: number | undefined): PreflightTimeout =>
  seconds === undefined ? defaultTimeout : { ...defaultTimeout, milliseconds: seconds * 1000 };

/**
 * Runs a preflight check and returns its error, or undefined if it passes. If the cluster cannot be queried, logs one
 * warning and returns undefined: the create or update reports the problem later.
 */
export async function findPreflightError(
  session: ClusterReader,
  check: () => Promise<void>,
  timeout = defaultTimeout,
): Promise<PacemakerError | undefined> {
  const checkResult = check().then(() => undefined, asPacemakerError);
  const firstObservation = observeShared(session).catch(() => undefined);
  const connectTimeoutError = await awaitError(
    firstObservation,
    scaleLimit(session.connection, timeoutsMs.connect),
    (seconds) => new PacemakerError("timeout", `no node responded within ${seconds} s. ${timeoutAdvice}`),
  );
  const error =
    connectTimeoutError && !session.nodes.isReached
      ? connectTimeoutError
      : await awaitError(checkResult, scaleLimit(session.connection, timeout.milliseconds), timeout.late);
  if (!error || !isClusterUnreachableError(error)) return error;
  if (session.reporter.isFirst("preflight without answer"))
    session.reporter.warn("cluster", `could not check the declared resources against the cluster: ${error.message}`);

  return undefined;
}

/** Returns the PacemakerError that `work` resolves to, if any, or the timeout error if `work` takes too long. */
async function awaitError(
  work: Promise<unknown>,
  timeoutMs: number,
  timeoutError: (seconds: number) => PacemakerError,
): Promise<PacemakerError | undefined> {
  const result = await withTimeoutFallback(timeoutMs, work, () => timeoutError(timeoutMs / 1000));
  return result instanceof PacemakerError ? result : undefined;
}
