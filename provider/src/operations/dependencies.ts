/** What a program declares without Pulumi's knowing the order is created at the same time as what names it. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  observeRecent,
  observeShared,
  untilPushed,
  type Observation,
} from "../cluster/cibReader";
import type { ChangeOptions, Plan } from "../cluster/transaction/changes";
import { madeAgain, transactWith } from "../cluster/transaction/transact";
import type { PacemakerError } from "../common/errors";
import type { Cib } from "../model/cib";
import type { ClusterSession } from "../session/clusterSession";
import { isDeclared } from "../manifest/queries";

/** How long it is waited for, in seconds. */
export const thereSeconds = 120;

/**
 * Where this process is to make it, another one may have. All who wait look at the same moments, this far apart in milliseconds, so
 * that one look serves them all; and not before the second one that comes, for the first may be now.
 */
const moments = 15_000;

/**
 * Waits until the configuration holds what is named.
 *
 * @param missingIn the ids that it lacks; it throws where waiting is of no use
 * @param tooLate says so of those that are missing when the time is up
 * @param signal nobody waits any longer
 * @param isLookedFor whether it is to be looked for at the moment
 * @param look how to look at first
 * @throws PacemakerError when it is.
 */
export async function untilThere(
  session: ClusterSession,
  missingIn: (cib: Cib) => readonly string[],
  tooLate: (missing: string) => PacemakerError,
  {
    signal = new AbortController().signal,
    isLookedFor = () => true,
    look = observeRecent,
  }: {
    readonly signal?: AbortSignal;
    readonly isLookedFor?: () => boolean;
    readonly look?: (session: ClusterSession) => Promise<Observation>;
  } = {},
): Promise<Observation> {
  const end = Date.now() + thereSeconds * 1000;
  let count = session.cibCache.pushCount;
  let observation = await look(session);
  for (;;) {
    const missing = missingIn(observation.cib);
    if (missing.length === 0) return observation;
    if (Date.now() > end) throw tooLate(missing.join(", "));
    // A look that was under way while this process made something says nothing of that.
    if (
      count === session.cibCache.pushCount &&
      (await madeAgain(session, missing))
    ) {
      count = session.cibCache.pushCount;
      observation = await observeRecent(session);
      continue;
    }
    // What this process itself is to make is not there before it has changed something.
    const isOwn = missing.every(
      (id) =>
        isDeclared(session.program, id) &&
        !(session.program.unchanged.get(id) === false),
    );
    // And what nobody tries on a copy does not come there.
    if (!isOwn && session.isShadow) throw tooLate(missing.join(", "));
    do {
      const rest = isOwn ? 2 * moments - (Date.now() % moments) : 200;
      await (isOwn
        ? untilPushed(session, count, rest, signal)
        : sleep(rest, undefined, { signal }).catch(() => undefined));
      if (signal.aborted) return observation;
      count = session.cibCache.pushCount;
    } while (!isLookedFor());
    observation = await observeRecent(session);
  }
}

/**
 * Changes the cluster once what is named is there, or together with what makes it.
 *
 * @param tooLate says so of what is missing when the time is up
 * @returns what was observed before the change
 * @throws PacemakerError as `transact` does, and when it is.
 */
export async function transactWhenThere(
  session: ClusterSession,
  what: string,
  plan: Plan,
  {
    tooLate,
    ...options
  }: ChangeOptions &
    Required<Pick<ChangeOptions, "needs">> & {
      readonly tooLate: (missing: string) => PacemakerError;
    },
): Promise<Observation> {
  const { made, isHeldBack, begin, giveUp } = transactWith(
    session,
    what,
    plan,
    options,
  );
  const over = new AbortController();
  const end = (): void => over.abort();
  made.then(end, end);
  untilThere(session, options.needs, tooLate, {
    signal: over.signal,
    // Where it is part of a transaction, that has looked.
    isLookedFor: isHeldBack,
    // What was seen before this process has changed anything is enough to begin with: the change itself looks anew.
    look: observeShared,
  }).then(begin, giveUp);
  return made;
}
