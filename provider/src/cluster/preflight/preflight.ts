import { withTimeoutFallback } from "../../common/deferred";
import { PacemakerError, type ErrorKind } from "../../common/errors";
import { asPacemakerError } from "../nodes/nodeSet";
import { observeShared } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

/** These say that nobody could be asked, and not what the cluster holds. */
const unanswered: readonly ErrorKind[] = [
  ...["configuration", "connect", "auth", "trust", "rights"],
  ...["quorum", "timeout", "unknown-outcome"],
] as ErrorKind[];

/** Whether the error says that nobody could be asked. */
export function isUnanswered(error: unknown): boolean {
  return error instanceof PacemakerError && unanswered.includes(error.kind);
}

/**
 * How long a cluster that cannot be reached holds up a preview, in milliseconds, and how long the whole look may take once a
 * node has let us in: every node is asked then, busy ones too. The change itself waits as long as it takes.
 */
const patience = { first: 5000, whole: 30_000 };

/** How long a look may take once a node has let us in, and what is said of one that takes longer. */
export interface Bound {
  readonly milliseconds: number;
  readonly late: (seconds: number) => PacemakerError;
}

const ofNodes: Bound = {
  milliseconds: patience.whole,
  late: (seconds) =>
    new PacemakerError(
      "timeout",
      `the nodes have not all answered within ${seconds} s.`,
    ),
};

/** The usual bound with another length, for a look that runs programs on the nodes. */
export const boundOf = (seconds: number | undefined): Bound =>
  seconds === undefined
    ? ofNodes
    : { ...ofNodes, milliseconds: seconds * 1000 };

/**
 * Looks at the cluster, and returns why it forbids what is declared. Where nobody can be asked, a warning says so once, and
 * nothing is returned: the change itself meets the reason.
 */
export async function whyForbidden(
  session: ClusterSession,
  examine: () => Promise<void>,
  bound = ofNodes,
): Promise<PacemakerError | undefined> {
  const looked = examine().then(() => undefined, asPacemakerError);
  const answered = observeShared(session).catch(() => undefined);
  const late = await endOf(
    answered,
    patience.first,
    (seconds) =>
      new PacemakerError(
        "timeout",
        `no node has answered within ${seconds} s.`,
      ),
  );
  const error =
    late && !session.nodes.isReached
      ? late
      : await endOf(looked, bound.milliseconds, bound.late);
  if (!error || !isUnanswered(error)) return error;
  if (session.reporter.isFirst("preflight without answer"))
    session.reporter.warn(
      "cluster",
      `whether it forbids what is declared could not be checked: ${error.message}`,
    );

  return undefined;
}

/** The error that the work ends with, or, where it takes longer, that one. */
async function endOf(
  work: Promise<unknown>,
  milliseconds: number,
  late: (seconds: number) => PacemakerError,
): Promise<PacemakerError | undefined> {
  const found = await withTimeoutFallback(milliseconds, work, () =>
    late(milliseconds / 1000),
  );
  return found instanceof PacemakerError ? found : undefined;
}
