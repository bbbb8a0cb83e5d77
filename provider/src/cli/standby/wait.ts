/** The waits of `standby` and `unstandby`, each with a time limit and with progress. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { isNodeLostError } from "../../pacemaker/nodes/nodeSet";
import { observeScheduledActions } from "../../pacemaker/cib/schedulerReader";
import { PacemakerError, errorMessage } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { hasOperationInProgress, type ClusterStatus } from "../../pacemaker/model/status";

export interface WaitOptions {
  /** The time limit of each wait. */
  readonly seconds: number;
  /** Receives a line of progress. */
  readonly tell: (text: string) => void;
  /** Closes the connections, which also ends the pause after a failed attempt to connect. */
  readonly disconnect: () => Promise<void>;
}

/** What a wait has found: its result, or why it goes on. */
export type Look<Result> = { readonly result: Result } | { readonly obstacle: string };

/**
 * Looks until there is a result. A node that does not answer is an obstacle like any other.
 *
 * @param what follows "waiting for"
 * @throws PacemakerError (timeout) with the last obstacle.
 */
export async function waitUntil<Result>(
  { connection }: ClusterReader,
  what: string,
  { seconds, tell }: WaitOptions,
  look: () => Promise<Look<Result>>,
): Promise<Result> {
  let told: string | undefined;
  for await (const round of poll({ intervalMs: 1000, nodes: connection })) {
    const found = await look().catch((error: unknown) => {
      if (isNodeLostError(error)) return { obstacle: errorMessage(error) };
      throw error;
    });
    if ("result" in found) return found.result;
    if (round.isPast(seconds))
      throw new PacemakerError("timeout", `waited ${seconds} s for ${what}, but ${found.obstacle.replace(/\.$/, "")}.`);
    if (round.isProgressDue() || found.obstacle !== told)
      tell(`Waiting for ${what} (${Math.round(round.elapsedMs() / 1000)} of ${seconds} s): ${found.obstacle}`);
    told = found.obstacle;
  }
  return pollNeverEnds();
}

/** Names those of the resources for which an action is running or scheduled. Returns undefined if there are none. */
export async function describeActivity(
  session: ClusterReader,
  status: ClusterStatus,
  ids: readonly string[],
): Promise<string | undefined> {
  const { actions, resources } = await observeScheduledActions(session, status);
  const busy = ids.filter(
    (id) =>
      [status.resources, resources].some((known) => hasOperationInProgress(known.get(id))) ||
      actions.some(({ resource, blocked }) => resource === id && !blocked),
  );
  return busy.length > 0 ? `Pacemaker is starting or stopping ${joinWithAnd(busy)}` : undefined;
}
