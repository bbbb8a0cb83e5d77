import { z } from "zod";
import {
  type Observation,
  observeRecent,
  observeShared,
} from "../../cluster/cibReader";
import { abandon, isAbandoned, reclaim } from "../../operations/abandonedGroup";
import { cleanUpFailures, freeLeftAlone } from "../../operations/member";
import {
  hasPlace,
  isWaitedFor,
  keepRole,
  noteArranged,
  markDependentsDirty,
} from "../../operations/restore";
import {
  keepDisabled,
  leaveDisabled,
  leaveGroup,
  startAlone,
  waitingOnes,
  type AwaitedBy,
} from "../../operations/leaveGroup";
import {
  checkAddresses,
  checkPorts,
  isStillProved,
} from "../../cluster/await/serviceCheck";
import { holdDependents } from "../../operations/holdDependents";
import { leftToResources, warnOfReferences } from "../../operations/references";
import { nodeOf } from "../../cluster/await/activeNode";
import { cloneSettles } from "../../cluster/await/clone";
import { runsTogether, startedOn } from "../../cluster/await/start";
import {
  refuseWhereHeld,
  sayingWhatStays,
  stopResources,
} from "../../operations/stop";
import { untilItsTurn } from "../../operations/deleteOrder";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import {
  ungroupCommands,
  removeFromTagsCommands,
  removeMembersCommands,
} from "../../model/removal";
import { holdsWaitingForGroup, removeHolds } from "../../model/holds";
import {
  assertNotInCloneOrBundle,
  assertNoSharedParts,
} from "../../model/unsupported";
import { isInNetworkNamespace } from "../../model/addresses";
import { parsePrefix } from "../../model/values";
import {
  isDisabled,
  hasStagedMark,
  isTargetRoleStopped,
  movingMark,
  stagedMark,
  releaseHeldStoppedCommands,
} from "../../model/staging";
import type {
  ResourceGroupArgs,
  ResourceGroupOutputs,
} from "../../sdk/resourceGroup";
import { gateSchema, resourceSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { foreseeGroup, foretellGroup } from "../../preview/resourcePreview";
import {
  incomingMembersByGroup,
  departingMembers,
  planGroup,
  type DeclaredGroup,
} from "../../plan/group";
import { planConstraintDeletion } from "../../plan/constraint";
import { hotStandbyParts } from "../../plan/hotStandby";
import {
  changeStandby,
  endNarrowing,
  isNarrowing,
  removeStandby,
  servingNode,
  settleStandby,
  standbyFound,
  tellDrift,
} from "./hotStandby";
import {
  asStrings,
  checkOwnId,
  id,
  port,
  standby,
  strandedMail,
  survives,
  withoutCold,
} from "../../lifecycle/schema";
import { survivorsOf } from "./survivors";
import { isVerified, verifyStarted } from "../primitives/verify";
import {
  refuseToStrandAll,
  refuseToStrandByNarrowing,
} from "../primitives/mailQueues";
import {
  isMadeAnew,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { takenUp } from "../../lifecycle/reapplyDependents";
import { readAttributes } from "../../plan/primitive";
import { thereSeconds, untilThere } from "../../operations/dependencies";
import type { ClusterSession } from "../../session/clusterSession";
import type { Properties } from "../../lifecycle/resourceType";
import { awaits } from "../../operations/startBlockers";
import {
  heldElsewhere,
  isDeclared,
  ownClone,
  standsAlone,
  withClone,
} from "../../manifest/queries";
import { groupTraits } from "../../manifest/traits";

const schema = inputsOf<ResourceGroupArgs>()({
  members: z
    .array(id, {
      error: `must be a list of the members' ids, such as ["smtp_ip", "smtp_service"]`,
    })
    .min(1, `is empty, but a group must have at least one member`)
    .superRefine((members, context) => {
      for (const [index, member] of members.entries())
        if (members.indexOf(member) < index)
          context.addIssue({
            code: "custom",
            path: [index],
            message: `is "${member}", which is a member already: name each member once`,
          });
    }),
  standby,
  listeningPorts: z.array(port).optional(),
  strandedMail: strandedMail.optional(),
  survives: survives.optional(),
  ...gateSchema,
  ...resourceSchema,
}).superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

/** In state, besides what it shows. */
interface Known extends ResourceGroupOutputs {
  /** Members that the program names and does not declare: they stay when the group goes. */
  foreign?: string[];
}

export const resourceGroup = define<Known>()({
  name: "resourceGroup",
  schema,
  traits: groupTraits,

  // A group in hot standby is a clone and constraints, and has no element of its own.
  isSpreadOverCib: (cib, { standby, resourceId, members }) =>
    standby === "hot" &&
    Array.isArray(members) &&
    standbyFound(cib, String(resourceId), members.map(String)) === "hot",

  normalize: (inputs: Properties): Properties => withoutCold(inputs),

  async preflight({ session, inputs, previous }) {
    const { cib, status } = await observeShared(session);
    const known = sameObject(inputs, previous);
    await refuseToStrandByNarrowing(session, { cib, status }, inputs, known);
    sayingWhoWaits(cib, inputs, () =>
      foreseeGroup(
        withoutReplaced(cib, inputs, previous),
        wantedOf(session, cib, inputs),
        known ? declared(known) : adopted(inputs, cib),
      ),
    );
  },

  async apply({ session, inputs, previous }) {
    const { resourceId, members } = inputs;
    const seen = await membersExist(session, inputs, previous?.members ?? []);
    const { cib, status } = seen;
    const wanted = wantedOf(session, cib, inputs);
    const last = previous ? declared(previous) : adopted(inputs, cib);
    await refuseToStrandByNarrowing(session, seen, inputs, previous);
    if (inputs.standby === "hot" || previous?.standby === "hot") {
      const changed = await changeStandby(
        session,
        seen,
        wanted,
        last,
        replacedId(session, inputs),
      );
      if (inputs.standby === "hot")
        await reclaim(session, hotStandbyParts(inputs, cib).clone);
      noteArranged(session, resourceId, members);
      return { ...changed, outputs: foreignIn(session, inputs, previous) };
    }
    // Whatever forbids the change must be known before a member is stopped.
    sayingWhoWaits(cib, inputs, () => planGroup(cib, wanted, last));
    const leaving = departingMembers(cib, wanted, last?.members ?? []);
    const moving = [...incomingMembersByGroup(cib, wanted)].flatMap(
      ([, ids]) => ids,
    );
    refuseWhereHeld(seen, resourceId, [...moving, ...leaving]);
    await cleanUpFailures(session, status, members);
    for (const [group, arriving] of incomingMembersByGroup(cib, wanted))
      await leaveGroup(session, group, arriving, resourceId);
    // The first of them leaves last, when others have joined: the group is never empty in between.
    const leave = (those: readonly string[]) =>
      leaveGroup(session, resourceId, those, undefined, wanted.clone);
    await leave(leaving.slice(1));
    announceRestarts(session, cib, wanted);
    const { cib: before } = await transact(
      session,
      resourceId,
      (now, coming) => [
        ...planGroup(
          now.cib,
          {
            ...wanted,
            awaits: awaits(session, now.cib, [resourceId, ...members], coming),
          },
          last,
        ),
        ...keepRole(
          session,
          now.cib,
          resourceId,
          replacedId(session, inputs),
          coming,
        ),
        ...removeHolds(holdsWaitingForGroup(now.cib, resourceId)),
      ],
      { makes: resourceId },
    );
    await reclaim(session, before.groups.get(resourceId));
    noteArranged(session, resourceId, members);
    await freeLeftAlone(session, status, members);
    await leave(leaving.slice(0, 1));
    // A run with targets may not make what the program puts on them.
    const awaitedBy: AwaitedBy = (now, member, coming) =>
      session.pulumi.isTargeted() ? [] : awaits(session, now, [member], coming);
    // Also those that an earlier run had taken out, and got no further.
    await startAlone(
      session,
      (last?.members ?? []).filter((member) => !members.includes(member)),
      awaitedBy,
    );
    const { cib: after } = await observeRecent(session);
    await startLeft(
      session,
      (previous ? letGo(session, previous, after) : []).filter(
        (member) => !members.includes(member),
      ),
      isDisabled(cib.groups.get(resourceId) ?? { meta: {} }),
      awaitedBy,
    );
    // Pulumi may have left a constraint as it is that somebody has deleted: nobody else would make it, and start them.
    for (const member of previous?.members ?? [])
      if (
        !members.includes(member) &&
        (await takenUp(session, { resourceId: member }))
      )
        await startedOn(session, member, [member]);
    const { cib: made } = await observeRecent(session);
    const waiting = (previous?.members ?? []).filter((member) => {
      const found = made.primitives.get(member);
      const isLeft =
        found?.group === undefined && found?.meta[stagedMark] === resourceId;
      return isLeft && !members.includes(member);
    });
    // Pulumi may ask about one that stands alone only later: it has to start itself then, though its inputs are the same.
    for (const member of waiting) session.journal.reconcile.dirty.add(member);
    return {
      outputs: {
        ...foreignIn(session, inputs, previous),
        ...leftForLater(session, inputs, waiting),
      },
      existed: before.groups.has(resourceId),
      isStaged: members.some((member) => {
        const found = made.primitives.get(member);
        return found?.group === resourceId && hasStagedMark(found);
      }),
    };
  },

  previewChange: ({ session, inputs, previous, isReplacement }) =>
    foretellGroup(
      session,
      inputs.members,
      (cib) => wantedOf(session, cib, inputs),
      declared(previous),
      isReplacement,
    ),

  blocksStart: ({ session, inputs: { resourceId, members } }) =>
    isWaitedFor(session, resourceId, members),

  async awaitReady({ session, inputs }) {
    const { resourceId, members, standby } = inputs;
    const { cib: seen } = await observeRecent(session);
    const clone = ownClone(session.program, seen.groups.get(resourceId));
    if (clone !== undefined) {
      await cloneSettles(session, clone);
      return {};
    }
    const started =
      standby === "hot"
        ? await settleStandby(session, resourceId, members)
        : // In other languages, its clone may come meanwhile, and waits for the instances itself.
          await startedOn(session, resourceId, (now) =>
            ownClone(session.program, now.groups.get(resourceId)) === undefined
              ? members
              : [],
          );
    if (!started) return {};
    const { node: activeNode, cib, status } = started;
    await endNarrowing(session, cib, members);
    const running = inputs.members.filter(
      (member) => status.resources.get(member)?.role === "Started",
    );
    const addresses = running.flatMap((member) => addressOf(cib, member));
    await checkAddresses(session, activeNode, addresses);
    // Of a member that an operator keeps stopped, nothing can be expected.
    if (running.length === inputs.members.length)
      await checkPorts(
        session,
        inputs.resourceId,
        activeNode,
        inputs.listeningPorts ?? [],
        addresses.map((address) => address.ip),
      );
    if (running.length === inputs.members.length)
      await verifyStarted(session, inputs, started);
    return { activeNode };
  },

  placedResources: ({ members, standby }) =>
    standby === "hot" ? members.slice(0, -1) : members,

  async read({ session, state }) {
    const seen = await observeShared(session);
    const { cib, status } = seen;
    const standby = standbyFound(cib, state.resourceId, state.members);
    if (standby === undefined) return undefined;
    const isHot = standby === "hot";
    const found = cib.groups.get(state.resourceId);
    const node = isHot
      ? servingNode(seen, state.members)
      : runsTogether(status, state.members);
    const isProved =
      node === undefined ||
      (await isStillProved(session, {
        resource: state.resourceId,
        node,
        addresses: state.members.flatMap((member) => addressOf(cib, member)),
        ports: state.listeningPorts ?? [],
      }));
    const { clone } = hotStandbyParts(state, cib);
    // An update that was to let them go may have ended in between, and nobody else knows of them.
    const leaving = found ? letGo(session, state, cib) : [];
    const changed =
      leaving.length > 0 ||
      (isHot && tellDrift(session, cib, declared(state))) ||
      isNarrowing(cib, state.members) ||
      // What they waited for may not be declared any more.
      (found?.members ?? []).some(
        (id) =>
          state.members.includes(id) &&
          hasStagedMark(cib.primitives.get(id) ?? { meta: {} }),
      );
    const isSeen =
      !isProved || (await isVerified(session, state, { node, cib, status }));
    return {
      ...state,
      standby: isHot ? standby : undefined,
      // A member that was put there by somebody else is theirs, and no drift; one that still waits for the group to start it
      // is.
      members: (found?.members ?? state.members)
        .filter(
          (id) =>
            state.members.includes(id) &&
            cib.primitives.has(id) &&
            cib.primitives.get(id)?.meta[stagedMark] !== state.resourceId,
        )
        .concat(leaving),
      meta: readAttributes((found ?? clone)?.meta ?? {}, state.meta),
      ...(isProved && isSeen && !changed ? {} : { incomplete: true }),
      activeNode: nodeOf(
        status,
        isHot ? state.members.slice(0, -1) : (found?.members ?? []),
      ),
    };
  },

  async delete({ session, state, isRollback: undoes }) {
    await untilItsTurn(session, state.resourceId);
    const { cib } = await observeRecent(session);
    const found = cib.groups.get(state.resourceId);
    // Where an earlier run got no further, its members still wait to be started.
    if (!found && state.standby !== "hot")
      return startAlone(session, state.members);
    const isInAbandonedClone = isAbandoned(
      cib.clones.get(found?.parent?.id ?? ""),
    );
    if (!isInAbandonedClone) assertNotInCloneOrBundle(found);
    assertNoSharedParts(found);
    const holder =
      state.standby === "hot" ? hotStandbyParts(state, cib).clone : found;
    if (holder && isDisabled(holder))
      session.journal.removed.disabled.add(state.resourceId);
    const isForGood = !undoes && !isMadeAnew(session, state);
    const held = state.members.filter((member) => {
      const one = cib.primitives.get(member);
      return (
        one !== undefined &&
        one.group === found?.id &&
        !(movingMark in one.meta) &&
        !isLeftAlone(session, state, member)
      );
    });
    const survivors = survivorsOf(session, state, held);
    // If all members are known to stay, nothing stops and no mail is stranded.
    const allStay = state.members.every((one) =>
      survivors.staying.includes(one),
    );
    if (isForGood && !allStay) {
      await refuseToStrandAll(session, cib, state);
      for (const id of state.members)
        session.journal.checks.mailQueuesChecked.add(id);
    }
    const mayStopSurvivor = [...survivors.staying, ...survivors.uncertain].some(
      (one) => !isTargetRoleStopped(cib.primitives.get(one)!),
    );
    if (holder && isInAbandonedClone)
      return abandon(session, state.resourceId, holder.id, {
        staying: survivors.staying,
        uncertain: held.filter((one) => !survivors.staying.includes(one)),
      });
    if (holder && isForGood && mayStopSurvivor && !isDisabled(holder)) {
      await abandon(session, state.resourceId, holder.id, survivors);
      const leaving = (found?.members ?? []).filter(
        (one) => cib.primitives.get(one)?.meta[movingMark] === one,
      );
      await leaveGroup(session, state.resourceId, leaving);
      return startAlone(session, leaving);
    }
    if (!found) {
      const wasDisabled = holder !== undefined && isDisabled(holder);
      const staying = isMadeAnew(session, state)
        ? []
        : state.members.filter(
            (one) =>
              cib.primitives.has(one) && isLeftAlone(session, state, one),
          );
      await removeStandby(
        session,
        state.resourceId,
        state.members,
        wasDisabled ? [] : staying,
      );
      return startLeft(session, staying, wasDisabled);
    }
    const ours = (current: Cib): string[] =>
      (current.groups.get(state.resourceId)?.members ?? []).filter((member) =>
        state.members.includes(member),
      );
    if (ours(cib).length === found.members.length)
      warnOfReferences(session, cib, state.resourceId);
    await sayingWhatStays(session, ours(cib), async () => {
      await stopResources(session, state.resourceId, (current) => {
        assertNotInCloneOrBundle(current.groups.get(state.resourceId));
        return ours(current);
      });
      const { cib: stopped } = await transact(
        session,
        `delete ${state.resourceId}`,
        (observation, coming) => {
          const { cib: current } = observation;
          const group = current.groups.get(state.resourceId);
          if (!group) return [];
          assertNotInCloneOrBundle(group);
          assertNoSharedParts(group);
          markDependentsDirty(session, current, group.id);
          const members = ours(current);
          // In this transaction already: a run that ends here leaves nobody who would start them.
          const staying = isMadeAnew(session, state)
            ? []
            : members.filter((one) => {
                const { meta } = current.primitives.get(one)!;
                // What was told to leave starts by its own mark.
                return (
                  isLeftAlone(session, state, one) &&
                  hasStagedMark({ meta }) &&
                  meta[movingMark] !== one
                );
              });
          const kept = [
            ...keepDisabled(current, group, members),
            ...(isDisabled(group)
              ? leaveDisabled(current, staying)
              : releaseHeldStoppedCommands(staying)),
          ];
          if (members.length === group.members.length)
            return [
              ...holdDependents(session, observation, group.id, coming),
              ...removeFromTagsCommands(current, group.id),
              ...ungroupCommands(current, group),
              ...kept,
            ];
          const foreign = group.members.filter(
            (member) => !members.includes(member),
          );
          const constraints = current.constraints.filter(({ id }) =>
            current.references.some(
              (one) => one.id === id && one.resources.includes(group.id),
            ),
          );
          const isLeft = leftToResources(session, current);
          const isOwn = ({ id }: { id: string }): boolean => isLeft(id);
          const on = constraints.filter((one) => !isOwn(one));
          session.reporter.warn(
            group.id,
            `is left in the cluster, because it holds ${foreign.join(", ")}, which this program did not declare.` +
              (on.length > 0
                ? ` So are the constraints on it: ${on.map(({ id }) => id).join(", ")}.`
                : ""),
          );
          return [
            ...constraints
              .filter(isOwn)
              .flatMap(({ id, kind }) =>
                planConstraintDeletion(current, kind, id),
              ),
            ...(members.length > 0
              ? [...removeMembersCommands(current, group, members), ...kept]
              : []),
          ];
        },
      );
      await startAlone(session, ours(stopped));
      if (!isMadeAnew(session, state))
        await startLeft(
          session,
          ours(stopped)
            .filter((one) => isLeftAlone(session, state, one))
            .concat(letGo(session, state, stopped)),
          holder !== undefined && isDisabled(holder),
        );
    });
  },
});

/** For the state: the members that the program does not declare. */
function foreignIn(
  session: ClusterSession,
  { members }: Inputs,
  previous: (Inputs & Partial<Known>) | undefined,
): Pick<Known, "foreign"> {
  // Of a program in another language, a run with targets asks about these alone: what was its own still is.
  const wasOwn = (member: string): boolean =>
    session.pulumi.isTargeted() &&
    previous?.members.includes(member) === true &&
    previous.foreign?.includes(member) !== true;
  const foreign = members.filter(
    (member) => !isDeclared(session.program, member) && !wasOwn(member),
  );
  return foreign.length > 0 ? { foreign } : {};
}

/**
 * For the state: members that have left, and that Pulumi does not ask about in this run, are members still. Whether they are to stand
 * alone or to go shows in the next run, in which nothing else would have changed.
 */
function leftForLater(
  session: ClusterSession,
  { resourceId, members }: Inputs,
  waiting: readonly string[],
): { members?: string[]; incomplete?: true } {
  const left = waiting.filter((id) => session.pulumi.mayExclude(id));
  for (const member of left)
    session.reporter.warn(
      member,
      `has left the group ${resourceId} and is stopped: it is not among the targets of this run. The next "pulumi up" without ` +
        `targets starts it, or deletes it.`,
    );
  return left.length > 0
    ? { members: [...members, ...left], incomplete: true }
    : {};
}

/** Whether nobody else starts a member that its group lets go: it is somebody else's, or was never declared to be in one. */
function isLeftAlone(
  session: ClusterSession,
  group: Pick<Inputs & Known, "resourceId" | "foreign">,
  member: string,
): boolean {
  return isDeclared(session.program, member)
    ? standsAlone(session.program, member, group.resourceId)
    : group.foreign?.includes(member) === true;
}

/** The members that the group has let go already, and that wait for nobody else to start them. */
function letGo(
  session: ClusterSession,
  group: Pick<Inputs & Known, "resourceId" | "members" | "foreign">,
  { primitives }: Cib,
): string[] {
  return group.members.filter((member) => {
    const found = primitives.get(member);
    return (
      isLeftAlone(session, group, member) &&
      found?.group === undefined &&
      found?.meta[stagedMark] === group.resourceId
    );
  });
}

/** Starts members that stay though their group has let them go: nobody deletes them, and nobody else would start them. */
async function startLeft(
  session: ClusterSession,
  left: readonly string[],
  wasDisabled: boolean,
  awaitedBy: AwaitedBy = () => [],
): Promise<void> {
  if (left.length === 0) return;
  let waiting: ReadonlyMap<string, PcsCommand> = new Map();
  await transact(session, `start ${left.join(" and ")}`, ({ cib }, coming) => {
    const staged = left.filter((one) =>
      hasStagedMark(cib.primitives.get(one) ?? { meta: {} }),
    );
    if (wasDisabled) return leaveDisabled(cib, staged);
    waiting = waitingOnes(cib, staged, awaitedBy, coming);
    const starting = staged.filter((one) => !waiting.has(one));
    return [...releaseHeldStoppedCommands(starting), ...waiting.values()];
  });
  for (const id of left)
    if (!waiting.has(id)) await startedOn(session, id, [id]);
}

/** What is declared, with what else the program says of it and its members. */
function wantedOf(
  session: ClusterSession,
  cib: Cib,
  inputs: Inputs,
): DeclaredGroup {
  const { resourceId: id, members } = inputs;
  return {
    ...withClone(session.program, cib, id, declared(inputs)),
    expected: heldElsewhere(session.program, cib, { id, members }),
  };
}

/** Members that the program declares without Pulumi's knowing the order are created at the same time. */
function membersExist(
  session: ClusterSession,
  { resourceId, members }: Inputs,
  previous: readonly string[],
): Promise<Observation> {
  const going = session.journal.removed.deleting;
  // It is deleted to be made again.
  const returns = (member: string): boolean =>
    going.has(member) ||
    hasPlace(session, { resourceId: member, group: resourceId });
  return untilThere(
    session,
    ({ primitives }) => {
      const missing = members.filter(
        (member) => !primitives.has(member) || going.has(member),
      );
      const deleted = missing.filter(
        (member) => previous.includes(member) && !returns(member),
      );
      if (deleted.length > 0)
        throw new PacemakerError(
          "conflict",
          `${resourceId}: ${deleted.join(", ")} was deleted by somebody else. Run "pulumi up --refresh": it is made ` +
            `again then, and the group starts it in its place. Nothing was changed.`,
        );
      return missing;
    },
    (missing) =>
      new PacemakerError(
        "conflict",
        `${resourceId}: ${missing} is not in the cluster's configuration, ${thereSeconds} s after the ` +
          `group was to be made. Give the members as the resources' own outputs (members: [address.resourceId, ...]), so ` +
          `that they are created before it. One that was made in an earlier run was deleted by somebody else: "pulumi up ` +
          `--refresh" makes it again. Nothing was changed.`,
      ),
  );
}

/** What a refusal leaves down: members that were made before, such as by a run without a preview, wait for the group. */
function sayingWhoWaits(
  cib: Cib,
  { resourceId, members }: Inputs,
  look: () => void,
): void {
  try {
    look();
  } catch (error) {
    const waiting = members.filter(
      (id) => cib.primitives.get(id)?.meta[stagedMark] === resourceId,
    );
    if (!(error instanceof PacemakerError) || waiting.length === 0) throw error;
    throw new PacemakerError(
      error.kind,
      `${resourceId}: ${waiting.join(", ")} were made for it already and wait, stopped, until this is fixed and run again. ${error.message}`,
    );
  }
}

/** A member that starts before others which run already makes Pacemaker restart those. */
function announceRestarts(
  session: ClusterSession,
  cib: Cib,
  wanted: DeclaredGroup,
): void {
  const current = cib.groups.get(wanted.id)?.members ?? [];
  const first = wanted.members.findIndex((id) => !current.includes(id));
  const restarted = wanted.members
    .slice(first + 1)
    .filter((id) => current.includes(id));
  if (first >= 0 && restarted.length > 0)
    session.reporter.warn(
      wanted.id,
      `${wanted.members[first]} joins before ${restarted.join(", ")}: Pacemaker restarts what comes after it.`,
    );
}

function addressOf(cib: Cib, member: string) {
  const found = cib.primitives.get(member);
  if (found?.agent !== "ocf:heartbeat:IPaddr2") return [];
  const { ip, cidr_netmask: netmask } = found.options;
  if (ip === undefined || isInNetworkNamespace(found)) return [];
  const prefix = netmask === undefined ? netmask : parsePrefix(netmask);
  return [
    {
      resource: member,
      ip,
      ...(prefix === undefined ? {} : { cidrNetmask: prefix }),
    },
  ];
}

/** What counts as declared before for a new group that may change the existing one. An abandoned group may have lost members. */
function adopted(inputs: Inputs, cib: Cib) {
  const found =
    inputs.standby === "hot"
      ? hotStandbyParts(inputs, cib).clone
      : cib.groups.get(inputs.resourceId);
  return inputs.adopt === "update" || isAbandoned(found)
    ? { members: [], meta: {} }
    : undefined;
}

function declared(inputs: Inputs): DeclaredGroup {
  return {
    id: inputs.resourceId,
    members: inputs.members,
    meta: asStrings(inputs.meta),
    ...(inputs.standby === "hot" ? { standby: inputs.standby } : {}),
  };
}
