/**
 * Waits for objects that a change refers to. If Pulumi does not know about a dependency, it creates both resources
 * concurrently.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { observeRecent, observeShared, type ClusterReader, type Observation } from "../../pacemaker/cib/cibReader";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { ChangeOptions, Plan } from "../../pacemaker/transaction/plan";
import { waitForPush } from "../../pacemaker/transaction/push";
import { replayLostCreates, transactBlocked } from "../../pacemaker/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterSession } from "../session/clusterSession";
import { poll, pollNeverEnds } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";

/** How long to wait for a missing object to appear in the CIB. */
export const dependencyTimeoutSeconds = ({ connection }: NodeClient): number => scaleLimit(connection, 120);

/**
 * The polling interval while waiting for an object that this process will create. Our own push wakes the waiter, but
 * another process might create the object instead. Polls fall on clock boundaries, so that all waiters share one CIB
 * read. The next boundary is skipped because it may be immediate.
 */
const pollIntervalMs = 15_000;

/**
 * Waits until the CIB has all required objects, and returns the last observation.
 *
 * @param findMissing returns the ids that the CIB lacks. It throws if waiting cannot help.
 * @param timeoutError builds the error for the ids that are still missing at the deadline
 * @param signal ends the wait early, without an error
 * @param shouldPoll whether the CIB needs to be read at the moment
 * @param firstRead performs the first read of the CIB
 * @throws PacemakerError from `timeoutError` if the deadline passes.
 */
export async function waitForDependencies(
  session: ClusterSession,
  findMissing: (cib: Cib) => readonly string[],
  timeoutError: (missing: string) => PacemakerError,
  {
    signal = new AbortController().signal,
    shouldPoll = () => true,
    firstRead = observeRecent,
  }: {
    readonly signal?: AbortSignal;
    readonly shouldPoll?: () => boolean;
    readonly firstRead?: (session: ClusterReader) => Promise<Observation>;
  } = {},
): Promise<Observation> {
  let { pushCount } = session.cibCache;
  let observation: Observation | undefined;
  /** What the next round waits for: nothing, this run's next push, or only a short pause. */
  let awaited: "nothing" | "push" | "pause" = "nothing";
  const rounds = poll({
    intervalMs: () => (awaited === "push" ? 2 * pollIntervalMs - (Date.now() % pollIntervalMs) : 200),
    pause: async (delayMs) => {
      if (awaited === "push") await waitForPush(session, pushCount, delayMs, signal);
      else if (awaited === "pause") await sleep(delayMs, undefined, { signal }).catch(() => undefined);
    },
  });
  for await (const round of rounds) {
    pushCount = session.cibCache.pushCount;
    if (observation && awaited !== "nothing") {
      if (signal.aborted) return observation;
      if (!shouldPoll()) continue;
    }
    observation = await (observation ? observeRecent : firstRead)(session);
    const missing = findMissing(observation.cib);
    if (missing.length === 0) return observation;
    if (round.isPast(dependencyTimeoutSeconds(session))) {
      const { kind, message } = timeoutError(missing.join(", "));
      throw new PacemakerError(kind, `${message} ${timeoutAdvice}`);
    }
    // Recreate objects that another writer has overwritten. Skip this if we pushed during the read, which may then be
    // stale.
    if (pushCount === session.cibCache.pushCount && (await replayLostCreates(session, missing))) {
      awaited = "nothing";
      continue;
    }
    const isCreatedByThisRun = missing.every(
      (id) => session.program.isDeclared(id) && !session.program.staysMissing(id),
    );
    // In a dry run, no other process can add an object to the shadow CIB, so waiting is pointless.
    if (!isCreatedByThisRun && session.isShadow) throw timeoutError(missing.join(", "));
    awaited = isCreatedByThisRun ? "push" : "pause";
  }
  return pollNeverEnds();
}

/**
 * Commits a change once the objects that it needs are in the CIB, or in the same transaction that creates them.
 *
 * @param tooLate builds the error for the ids that are still missing at the deadline
 * @returns the observation from before the change
 * @throws PacemakerError if the transaction fails or the deadline passes.
 */
export async function transactWithDependencies(
  session: ClusterSession,
  description: string,
  plan: Plan,
  {
    tooLate,
    ...options
  }: ChangeOptions & Required<Pick<ChangeOptions, "needs">> & { readonly tooLate: (missing: string) => PacemakerError },
): Promise<Observation> {
  const { applied: made, isBlocked: isHeldBack, begin, giveUp } = transactBlocked(session, description, plan, options);
  const waiting = new AbortController();
  const stopWaiting = (): void => waiting.abort();
  made.then(stopWaiting, stopWaiting);
  waitForDependencies(session, options.needs, tooLate, {
    signal: waiting.signal,
    // Do not poll while the change is part of a transaction, which reads the CIB itself.
    shouldPoll: isHeldBack,
    // The shared read from before our first change is recent enough to start with, because the transaction reads the
    // CIB again.
    firstRead: observeShared,
  }).then(begin, giveUp);
  return made;
}
