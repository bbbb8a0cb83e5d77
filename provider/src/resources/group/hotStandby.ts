/** What a group of resources is while it stands by hot: its service in a clone, its addresses bound to that. */
import { cleanUpFailures, freeLeftAlone } from "../../operations/member";
import { warnOfReferences } from "../../operations/references";
import {
  refuseWhereHeld,
  sayingWhatStays,
  stopResources,
} from "../../operations/stop";
import { runningOn, standsBy } from "../../cluster/await/hotStandby";
import { runsTogether, type Started } from "../../cluster/await/start";
import {
  cleanUp,
  observeRecent,
  type Observation,
} from "../../cluster/cibReader";
import { transact } from "../../cluster/transaction/transact";
import type { Cib } from "../../model/cib";
import {
  findStandbyConstraints,
  desiredStandbyConstraints,
  hotStandbyCloneId,
  matchesStandbyConstraint,
} from "../../model/hotStandby";
import {
  finishMoveCommands,
  hasStagedMark,
  clearHotToColdCommands,
  hotToColdMark,
  heldStoppedMeta,
  releaseHeldStoppedCommands,
} from "../../model/staging";
import { sameValue } from "../../model/values";
import type { DeclaredGroup } from "../../plan/group";
import type { PcsCommand } from "../../pcs/commands";
import {
  comingTo,
  keepRole,
  leftStandby,
  returnConstraints,
} from "../../operations/restore";
import {
  hotStandbyParts,
  planGroupOrHotStandby,
  planHotStandbyTeardown,
  type PreviousGroup,
} from "../../plan/hotStandby";
import type { ClusterSession } from "../../session/clusterSession";
import { isOwnOn } from "../../manifest/queries";

/**
 * Brings the members to standing by hot, or from that back to a group, by one change.
 *
 * @param replaced the id of the group whose place it takes: where an operator had disabled that, it stays so
 */
export async function changeStandby(
  session: ClusterSession,
  observation: Observation,
  wanted: DeclaredGroup,
  last: PreviousGroup | undefined,
  replaced: string,
): Promise<{ existed: boolean }> {
  const { cib, status } = observation;
  // Whatever forbids the change must be known before a failure is forgotten.
  planGroupOrHotStandby(cib, wanted, last);
  // Where it is cold from now on, there may be members after the service.
  const hot = wanted.standby === "hot" ? wanted : (last ?? wanted);
  const { service, clone } = hotStandbyParts(hot, cib);
  // The change to cold standby stops the service on all nodes but one, and is finished only after that.
  if (clone && wanted.standby !== "hot")
    refuseWhereHeld(observation, wanted.id, [service]);
  await cleanUpFailures(session, status, wanted.members);
  const gone = wanted.standby === "hot" ? cib.groups.get(wanted.id) : clone;
  if (gone) {
    const seen = withoutBindings(cib, hot.members);
    // Those on a group go with it.
    const told =
      wanted.standby === "hot" ? seen : withoutOwn(session, seen, service);
    warnOfReferences(session, told, gone.id);
  }
  const holder =
    wanted.standby === "hot" ? hotStandbyCloneId(service) : wanted.id;
  const { cib: before } = await transact(session, wanted.id, (now) => [
    ...planGroupOrHotStandby(
      now.cib,
      wanted,
      last,
      isOwnOn(session.program, service),
    ),
    ...keepRole(session, now.cib, holder, replaced),
  ]);
  await freeLeftAlone(session, status, wanted.members);
  // Hot, it is to run where it failed as well, though it runs elsewhere: not before, or it could move there.
  const hasFailed = status.failures.some((one) => one.resource === service);
  if (wanted.standby === "hot" && hasFailed) await cleanUp(session, service);
  return {
    existed:
      before.groups.has(wanted.id) ||
      hotStandbyParts(hot, before).clone !== undefined,
  };
}

/**
 * What a member that is made again returns to, as `returnToPlace` does with a group: what stood by hot does so again, by the
 * change that makes the last of its members.
 */
export function returnToStandby(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  coming: ReadonlySet<string>,
): PcsCommand[] {
  const left = leftStandby(session, {
    resourceId,
    ...(group === undefined ? {} : { group }),
  });
  if (!left || group === undefined || cib.primitives.has(resourceId)) return [];
  const going = session.journal.removed.deleting;
  const making = comingTo(session, group, coming).filter(
    (id) => left.members.includes(id) && !cib.primitives.has(id),
  );
  const isComplete = left.members.every(
    (id) =>
      id === resourceId ||
      making.includes(id) ||
      (cib.primitives.has(id) && !going.has(id)),
  );
  if (!isComplete || (making.at(-1) ?? resourceId) !== resourceId) return [];
  const made = new Map(cib.primitives);
  for (const id of new Set([...making, resourceId]))
    made.set(id, {
      ...{ kind: "primitive", id, agent: "", options: {} },
      ...{ operations: [], isAlone: true, meta: heldStoppedMeta(group) },
    });
  const clone = hotStandbyCloneId(left.members.at(-1)!);
  return [
    ...planGroupOrHotStandby(
      { ...cib, primitives: made },
      { id: group, standby: "hot", ...left },
      { standby: "hot", ...left },
    ),
    ...(cib.clones.has(clone)
      ? []
      : returnConstraints(session, cib, [clone], new Set())),
    ...finishMoveCommands(cib, left.beside),
  ];
}

/** The program's constraints on the service are left to it when its clone goes. */
function withoutOwn(session: ClusterSession, cib: Cib, service: string): Cib {
  const isOwn = isOwnOn(session.program, service);
  const references = cib.references.filter(
    ({ kind, id }) => kind !== "constraint" || !isOwn(id),
  );
  return { ...cib, references };
}

/** The constraints that are ours need not be told. */
function withoutBindings(cib: Cib, members: readonly string[]): Cib {
  const { service, addresses } = hotStandbyParts({ members }, cib);
  const ours = findStandbyConstraints(
    cib,
    addresses,
    hotStandbyCloneId(service),
  );
  return {
    ...cib,
    references: cib.references.filter(
      (one) => !ours.some(({ id }) => id === one.id),
    ),
  };
}

/** Once what ran on every node runs on one, it is as if it had never been otherwise. */
export async function endNarrowing(
  session: ClusterSession,
  cib: Cib,
  members: readonly string[],
): Promise<void> {
  if (clearHotToColdCommands(cib, members).length > 0)
    await transact(session, `let go ${members.join(" and ")}`, (now) =>
      clearHotToColdCommands(now.cib, members),
    );
}

export async function settleStandby(
  session: ClusterSession,
  id: string,
  members: readonly string[],
): Promise<Started | undefined> {
  const { service, addresses } = hotStandbyParts(
    { members },
    (await observeRecent(session)).cib,
  );
  return standsBy(session, id, { service, addresses });
}

/** How the members stand by now; undefined where they neither are in the group nor in a clone of ours. */
export function standbyFound(
  cib: Cib,
  id: string,
  members: readonly string[],
): "hot" | "cold" | undefined {
  if (cib.groups.has(id)) return "cold";
  const { service, clone } = hotStandbyParts({ members }, cib);
  return clone?.content === service ? "hot" : undefined;
}

/**
 * What somebody else has changed of it, as lines that a person reads.
 */
export function standbyDrift(cib: Cib, declared: DeclaredGroup): string[] {
  const { service, addresses, clone } = hotStandbyParts(declared, cib);
  const between = findStandbyConstraints(
    cib,
    addresses,
    hotStandbyCloneId(service),
  );
  const missing = desiredStandbyConstraints(
    addresses,
    hotStandbyCloneId(service),
  ).filter(
    (binding) => !between.some((one) => matchesStandbyConstraint(one, binding)),
  );
  const meta = { interleave: "true", ...declared.meta };
  return [
    ...missing.map(({ id }) =>
      between.some((one) => one.id === id)
        ? `the constraint ${id} was changed`
        : `the constraint ${id} is gone`,
    ),
    ...Object.entries(meta)
      .filter(([name, value]) => !sameValue(name, clone?.meta[name], value))
      .map(
        ([name, value]) =>
          `${name} of ${hotStandbyCloneId(service)} is ${clone?.meta[name] ?? "not set"}, declared is ${value}`,
      ),
    ...declared.members
      // Stopped to be deleted, or to be changed, each waits for itself.
      .filter((member) =>
        hasStagedMark(cib.primitives.get(member) ?? { meta: {} }),
      )
      .map((member) => `${member} waits to be started`),
  ];
}

/** Tells what somebody else has changed. */
export function tellDrift(
  session: ClusterSession,
  cib: Cib,
  declared: DeclaredGroup,
): boolean {
  const lines = standbyDrift(cib, declared);
  if (lines.length > 0)
    session.reporter.warn(
      declared.id,
      `does not stand by as declared: ${lines.join("; ")}. "pulumi up" makes it so again.`,
    );
  return lines.length > 0;
}

export function isNarrowing(cib: Cib, members: readonly string[]): boolean {
  return members.some(
    (id) => hotToColdMark in (cib.primitives.get(id)?.meta ?? {}),
  );
}

/** The node that holds the addresses, where the service runs there too. */
export function servingNode(
  { status }: Observation,
  members: readonly string[],
): string | undefined {
  const node = runsTogether(status, members.slice(0, -1));
  return node !== undefined &&
    runningOn(status, members.at(-1) ?? "").includes(node)
    ? node
    : undefined;
}

/** The addresses drop, the service stops everywhere, and then all that was said of them goes. */
export async function removeStandby(
  session: ClusterSession,
  id: string,
  members: readonly string[],
  staying: readonly string[],
): Promise<void> {
  const { cib } = await observeRecent(session);
  const { clone } = hotStandbyParts({ members }, cib);
  if (!clone) return;
  const seen = withoutBindings(cib, members);
  warnOfReferences(session, withoutOwn(session, seen, clone.content), clone.id);
  const present = (now: Cib) =>
    members.filter((member) => now.primitives.has(member));
  await sayingWhatStays(session, present(cib), async () => {
    await stopResources(session, id, present);
    await transact(session, `delete ${id}`, ({ cib: now }) =>
      hotStandbyParts({ members }, now).clone
        ? [
            ...planHotStandbyTeardown(
              now,
              members,
              isOwnOn(session.program, clone.content),
            ).commands,
            // In this transaction already: a run that ends here leaves nobody who would start them.
            ...releaseHeldStoppedCommands(
              staying.filter((one) =>
                hasStagedMark(now.primitives.get(one) ?? { meta: {} }),
              ),
            ),
          ]
        : [],
    );
  });
}
