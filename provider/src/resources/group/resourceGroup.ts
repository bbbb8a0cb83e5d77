import { z } from "zod";
import {
  type Observation,
  observeRecent,
  observeShared,
} from "../../cluster/cibReader";
import { abandon, isAbandoned, reclaim } from "../../operations/abandonedGroup";
import { cleanUpFailures, freeLeftAlone } from "../../operations/member";
import { clusterOf, type Cluster } from "../../cluster/nodes/nodeSet";
import { noteLooked } from "../../postfix/remote/strandedMail";
import {
  goingOf,
  hasPlace,
  isWaitedFor,
  keepRole,
  noteArranged,
  noteBereft,
  noteDisabled,
  noteWork,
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
import { warn } from "../../common/reporter";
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
import { isPartOnly, leavesAsIs } from "../../pulumi/engine";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import { dissolve, leaveTags, takeOut } from "../../model/removal";
import { holdsWaitingForGroup, removeHolds } from "../../model/holds";
import { refuseParent, refuseShared } from "../../model/unsupported";
import { isInNamespace } from "../../model/addresses";
import { parsePrefix } from "../../model/values";
import {
  isDisabled,
  isStaged,
  isToStop,
  movingMark,
  stagedMark,
  unstage,
} from "../../model/staging";
import type {
  ResourceGroupArgs,
  ResourceGroupOutputs,
} from "../../sdk/resourceGroup";
import { gateSchema, resourceSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { foreseeGroup, foretellGroup } from "../../preview/resourcePreview";
import {
  arrivals,
  departures,
  planGroup,
  type DeclaredGroup,
} from "../../plan/group";
import { planNoConstraint } from "../../plan/constraint";
import { partsOf } from "../../plan/hotStandby";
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
import type { Properties } from "../../lifecycle/handlers";
import { survivorsOf } from "./survivors";
import { isVerified, verifyStarted } from "../primitives/verify";
import {
  refuseToStrandAll,
  refuseToStrandByNarrowing,
} from "../primitives/mailQueues";
import {
  awaits,
  heldElsewhere,
  isDeclared,
  ownClone,
  standsAlone,
  withClone,
} from "../../manifest/manifest";
import {
  isMadeAnew,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { takenUp } from "../../lifecycle/reapplyDependents";
import { readAttributes } from "../../plan/primitive";
import { thereSeconds, untilThere } from "../../operations/dependencies";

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

  normalise: (inputs: Properties): Properties => withoutCold(inputs),

  async examine(inputs, previous) {
    const cluster = clusterOf(inputs.connection);
    const { cib, status } = await observeShared(cluster);
    const known = sameObject(inputs, previous);
    await refuseToStrandByNarrowing(cluster, { cib, status }, inputs, known);
    sayingWhoWaits(cib, inputs, () =>
      foreseeGroup(
        withoutReplaced(cib, inputs, previous),
        wantedOf(cluster, cib, inputs),
        known ? declared(known) : adopted(inputs, cib),
      ),
    );
  },

  async apply(inputs, previous) {
    const { resourceId, members } = inputs;
    const cluster = clusterOf(inputs.connection);
    const seen = await membersExist(cluster, inputs, previous?.members ?? []);
    const { cib, status } = seen;
    const wanted = wantedOf(cluster, cib, inputs);
    const last = previous ? declared(previous) : adopted(inputs, cib);
    await refuseToStrandByNarrowing(cluster, seen, inputs, previous);
    if (inputs.standby === "hot" || previous?.standby === "hot") {
      const changed = await changeStandby(
        cluster,
        seen,
        wanted,
        last,
        replacedId(inputs),
      );
      if (inputs.standby === "hot")
        await reclaim(cluster, partsOf(inputs, cib).clone);
      noteArranged(cluster, resourceId, members);
      return { ...changed, outputs: foreignIn(cluster, inputs, previous) };
    }
    // Whatever forbids the change must be known before a member is stopped.
    sayingWhoWaits(cib, inputs, () => planGroup(cib, wanted, last));
    const leaving = departures(cib, wanted, last?.members ?? []);
    const moving = [...arrivals(cib, wanted)].flatMap(([, ids]) => ids);
    refuseWhereHeld(seen, resourceId, [...moving, ...leaving]);
    await cleanUpFailures(cluster, status, members);
    for (const [group, arriving] of arrivals(cib, wanted))
      await leaveGroup(cluster, group, arriving, resourceId);
    // The first of them leaves last, when others have joined: the group is never empty in between.
    const leave = (those: readonly string[]) =>
      leaveGroup(cluster, resourceId, those, undefined, wanted.clone);
    await leave(leaving.slice(1));
    announceRestarts(cib, wanted);
    const { cib: before } = await transact(
      cluster,
      resourceId,
      (now, coming) => [
        ...planGroup(
          now.cib,
          {
            ...wanted,
            awaits: awaits(cluster, now.cib, [resourceId, ...members], coming),
          },
          last,
        ),
        ...keepRole(cluster, now.cib, resourceId, replacedId(inputs), coming),
        ...removeHolds(holdsWaitingForGroup(now.cib, resourceId)),
      ],
      { makes: resourceId },
    );
    await reclaim(cluster, before.groups.get(resourceId));
    noteArranged(cluster, resourceId, members);
    await freeLeftAlone(cluster, status, members);
    await leave(leaving.slice(0, 1));
    // A run with targets may not make what the program puts on them.
    const awaitedBy: AwaitedBy = (now, member, coming) =>
      isPartOnly() ? [] : awaits(cluster, now, [member], coming);
    // Also those that an earlier run had taken out, and got no further.
    await startAlone(
      cluster,
      (last?.members ?? []).filter((member) => !members.includes(member)),
      awaitedBy,
    );
    const { cib: after } = await observeRecent(cluster);
    await startLeft(
      cluster,
      (previous ? letGo(cluster, previous, after) : []).filter(
        (member) => !members.includes(member),
      ),
      isDisabled(cib.groups.get(resourceId) ?? { meta: {} }),
      awaitedBy,
    );
    // Pulumi may have left a constraint as it is that somebody has deleted: nobody else would make it, and start them.
    for (const member of previous?.members ?? [])
      if (
        !members.includes(member) &&
        (await takenUp(cluster, { resourceId: member }))
      )
        await startedOn(cluster, member, [member]);
    const { cib: made } = await observeRecent(cluster);
    const waiting = (previous?.members ?? []).filter((member) => {
      const found = made.primitives.get(member);
      const isLeft =
        found?.group === undefined && found?.meta[stagedMark] === resourceId;
      return isLeft && !members.includes(member);
    });
    // Pulumi may ask about one that stands alone only later: it has to start itself then, though its inputs are the same.
    for (const member of waiting) noteWork(cluster, member);
    return {
      outputs: {
        ...foreignIn(cluster, inputs, previous),
        ...leftForLater(inputs, waiting),
      },
      existed: before.groups.has(resourceId),
      isStaged: members.some((member) => {
        const found = made.primitives.get(member);
        return found?.group === resourceId && isStaged(found);
      }),
    };
  },

  foretell: (inputs, previous, isReplacement) =>
    foretellGroup(
      clusterOf(inputs.connection),
      inputs.members,
      (cib) => wantedOf(clusterOf(inputs.connection), cib, inputs),
      declared(previous),
      isReplacement,
    ),

  isWaitedFor: ({ connection, resourceId, members }) =>
    isWaitedFor(clusterOf(connection), resourceId, members),

  async settle(inputs) {
    const cluster = clusterOf(inputs.connection);
    const { resourceId, members, standby } = inputs;
    const { cib: seen } = await observeRecent(cluster);
    const clone = ownClone(cluster, seen.groups.get(resourceId));
    if (clone !== undefined) {
      await cloneSettles(cluster, clone);
      return {};
    }
    const started =
      standby === "hot"
        ? await settleStandby(cluster, resourceId, members)
        : // In other languages, its clone may come meanwhile, and waits for the instances itself.
          await startedOn(cluster, resourceId, (now) =>
            ownClone(cluster, now.groups.get(resourceId)) === undefined
              ? members
              : [],
          );
    if (!started) return {};
    const { node: activeNode, cib, status } = started;
    await endNarrowing(cluster, cib, members);
    const running = inputs.members.filter(
      (member) => status.resources.get(member)?.role === "Started",
    );
    const addresses = running.flatMap((member) => addressOf(cib, member));
    await checkAddresses(cluster, activeNode, addresses);
    // Of a member that an operator keeps stopped, nothing can be expected.
    if (running.length === inputs.members.length)
      await checkPorts(
        cluster,
        inputs.resourceId,
        activeNode,
        inputs.listeningPorts ?? [],
        addresses.map((address) => address.ip),
      );
    if (running.length === inputs.members.length)
      await verifyStarted(cluster, inputs, started);
    return { activeNode };
  },

  placed: ({ members, standby }) =>
    standby === "hot" ? members.slice(0, -1) : members,

  async read(state) {
    const cluster = clusterOf(state.connection);
    const seen = await observeShared(cluster);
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
      (await isStillProved(cluster, {
        resource: state.resourceId,
        node,
        addresses: state.members.flatMap((member) => addressOf(cib, member)),
        ports: state.listeningPorts ?? [],
      }));
    const { clone } = partsOf(state, cib);
    // An update that was to let them go may have ended in between, and nobody else knows of them.
    const leaving = found ? letGo(cluster, state, cib) : [];
    const changed =
      leaving.length > 0 ||
      (isHot && tellDrift(cib, declared(state))) ||
      isNarrowing(cib, state.members) ||
      // What they waited for may not be declared any more.
      (found?.members ?? []).some(
        (id) =>
          state.members.includes(id) &&
          isStaged(cib.primitives.get(id) ?? { meta: {} }),
      );
    const isSeen =
      !isProved || (await isVerified(cluster, state, { node, cib, status }));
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

  async remove(state, undoes) {
    const cluster = clusterOf(state.connection);
    await untilItsTurn(cluster, state.resourceId);
    const { cib } = await observeRecent(cluster);
    const found = cib.groups.get(state.resourceId);
    // Where an earlier run got no further, its members still wait to be started.
    if (!found && state.standby !== "hot")
      return startAlone(cluster, state.members);
    const isInAbandonedClone = isAbandoned(
      cib.clones.get(found?.parent?.id ?? ""),
    );
    if (!isInAbandonedClone) refuseParent(found);
    refuseShared(found);
    const holder = state.standby === "hot" ? partsOf(state, cib).clone : found;
    if (holder && isDisabled(holder)) noteDisabled(cluster, state.resourceId);
    const isForGood = !undoes && !isMadeAnew(state);
    const held = state.members.filter((member) => {
      const one = cib.primitives.get(member);
      return (
        one !== undefined &&
        one.group === found?.id &&
        !(movingMark in one.meta) &&
        !isLeftAlone(cluster, state, member)
      );
    });
    const survivors = survivorsOf(cluster, state, held);
    // If all members are known to stay, nothing stops and no mail is stranded.
    const allStay = state.members.every((one) =>
      survivors.staying.includes(one),
    );
    if (isForGood && !allStay) {
      await refuseToStrandAll(cluster, cib, state);
      noteLooked(cluster, state.members);
    }
    const mayStopSurvivor = [...survivors.staying, ...survivors.uncertain].some(
      (one) => !isToStop(cib.primitives.get(one)!),
    );
    if (holder && isInAbandonedClone)
      return abandon(cluster, state.resourceId, holder.id, {
        staying: survivors.staying,
        uncertain: held.filter((one) => !survivors.staying.includes(one)),
      });
    if (holder && isForGood && mayStopSurvivor && !isDisabled(holder)) {
      await abandon(cluster, state.resourceId, holder.id, survivors);
      const leaving = (found?.members ?? []).filter(
        (one) => cib.primitives.get(one)?.meta[movingMark] === one,
      );
      await leaveGroup(cluster, state.resourceId, leaving);
      return startAlone(cluster, leaving);
    }
    if (!found) {
      const wasDisabled = holder !== undefined && isDisabled(holder);
      const staying = isMadeAnew(state)
        ? []
        : state.members.filter(
            (one) =>
              cib.primitives.has(one) && isLeftAlone(cluster, state, one),
          );
      await removeStandby(
        cluster,
        state.resourceId,
        state.members,
        wasDisabled ? [] : staying,
      );
      return startLeft(cluster, staying, wasDisabled);
    }
    const ours = (current: Cib): string[] =>
      (current.groups.get(state.resourceId)?.members ?? []).filter((member) =>
        state.members.includes(member),
      );
    if (ours(cib).length === found.members.length)
      warnOfReferences(cluster, cib, state.resourceId);
    await sayingWhatStays(cluster, ours(cib), async () => {
      await stopResources(cluster, state.resourceId, (current) => {
        refuseParent(current.groups.get(state.resourceId));
        return ours(current);
      });
      const { cib: stopped } = await transact(
        cluster,
        `delete ${state.resourceId}`,
        (observation, coming) => {
          const { cib: current } = observation;
          const group = current.groups.get(state.resourceId);
          if (!group) return [];
          refuseParent(group);
          refuseShared(group);
          noteBereft(cluster, current, group.id);
          const members = ours(current);
          // In this transaction already: a run that ends here leaves nobody who would start them.
          const staying = isMadeAnew(state)
            ? []
            : members.filter((one) => {
                const { meta } = current.primitives.get(one)!;
                // What was told to leave starts by its own mark.
                return (
                  isLeftAlone(cluster, state, one) &&
                  isStaged({ meta }) &&
                  meta[movingMark] !== one
                );
              });
          const kept = [
            ...keepDisabled(current, group, members),
            ...(isDisabled(group)
              ? leaveDisabled(current, staying)
              : unstage(staying)),
          ];
          if (members.length === group.members.length)
            return [
              ...holdDependents(cluster, observation, group.id, coming),
              ...leaveTags(current, group.id),
              ...dissolve(current, group),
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
          const isLeft = leftToResources(cluster, current);
          const isOwn = ({ id }: { id: string }): boolean => isLeft(id);
          const on = constraints.filter((one) => !isOwn(one));
          warn(
            group.id,
            `is left in the cluster, because it holds ${foreign.join(", ")}, which this program did not declare.` +
              (on.length > 0
                ? ` So are the constraints on it: ${on.map(({ id }) => id).join(", ")}.`
                : ""),
          );
          return [
            ...constraints
              .filter(isOwn)
              .flatMap(({ id, kind }) => planNoConstraint(current, kind, id)),
            ...(members.length > 0
              ? [...takeOut(current, group, members), ...kept]
              : []),
          ];
        },
      );
      await startAlone(cluster, ours(stopped));
      if (!isMadeAnew(state))
        await startLeft(
          cluster,
          ours(stopped)
            .filter((one) => isLeftAlone(cluster, state, one))
            .concat(letGo(cluster, state, stopped)),
          holder !== undefined && isDisabled(holder),
        );
    });
  },
});

/** For the state: the members that the program does not declare. */
function foreignIn(
  cluster: Cluster,
  { members }: Inputs,
  previous: (Inputs & Partial<Known>) | undefined,
): Pick<Known, "foreign"> {
  // Of a program in another language, a run with targets asks about these alone: what was its own still is.
  const wasOwn = (member: string): boolean =>
    isPartOnly() &&
    previous?.members.includes(member) === true &&
    previous.foreign?.includes(member) !== true;
  const foreign = members.filter(
    (member) => !isDeclared(cluster, member) && !wasOwn(member),
  );
  return foreign.length > 0 ? { foreign } : {};
}

/**
 * For the state: members that have left, and that Pulumi does not ask about in this run, are members still. Whether they are to stand
 * alone or to go shows in the next run, in which nothing else would have changed.
 */
function leftForLater(
  { resourceId, members }: Inputs,
  waiting: readonly string[],
): { members?: string[]; incomplete?: true } {
  const left = waiting.filter(leavesAsIs);
  for (const member of left)
    warn(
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
  cluster: Cluster,
  group: Pick<Inputs & Known, "resourceId" | "foreign">,
  member: string,
): boolean {
  return isDeclared(cluster, member)
    ? standsAlone(cluster, member, group.resourceId)
    : group.foreign?.includes(member) === true;
}

/** The members that the group has let go already, and that wait for nobody else to start them. */
function letGo(
  cluster: Cluster,
  group: Pick<Inputs & Known, "resourceId" | "members" | "foreign">,
  { primitives }: Cib,
): string[] {
  return group.members.filter((member) => {
    const found = primitives.get(member);
    return (
      isLeftAlone(cluster, group, member) &&
      found?.group === undefined &&
      found?.meta[stagedMark] === group.resourceId
    );
  });
}

/** Starts members that stay though their group has let them go: nobody deletes them, and nobody else would start them. */
async function startLeft(
  cluster: Cluster,
  left: readonly string[],
  wasDisabled: boolean,
  awaitedBy: AwaitedBy = () => [],
): Promise<void> {
  if (left.length === 0) return;
  let waiting: ReadonlyMap<string, PcsCommand> = new Map();
  await transact(cluster, `start ${left.join(" and ")}`, ({ cib }, coming) => {
    const staged = left.filter((one) =>
      isStaged(cib.primitives.get(one) ?? { meta: {} }),
    );
    if (wasDisabled) return leaveDisabled(cib, staged);
    waiting = waitingOnes(cib, staged, awaitedBy, coming);
    const starting = staged.filter((one) => !waiting.has(one));
    return [...unstage(starting), ...waiting.values()];
  });
  for (const id of left)
    if (!waiting.has(id)) await startedOn(cluster, id, [id]);
}

/** What is declared, with what else the program says of it and its members. */
function wantedOf(cluster: Cluster, cib: Cib, inputs: Inputs): DeclaredGroup {
  const { resourceId: id, members } = inputs;
  return {
    ...withClone(cluster, cib, id, declared(inputs)),
    expected: heldElsewhere(cluster, cib, { id, members }),
  };
}

/** Members that the program declares without Pulumi's knowing the order are created at the same time. */
function membersExist(
  cluster: Cluster,
  { resourceId, members }: Inputs,
  previous: readonly string[],
): Promise<Observation> {
  const going = goingOf(cluster);
  // It is deleted to be made again.
  const returns = (member: string): boolean =>
    going.has(member) ||
    hasPlace(cluster, { resourceId: member, group: resourceId });
  return untilThere(
    cluster,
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
function announceRestarts(cib: Cib, wanted: DeclaredGroup): void {
  const current = cib.groups.get(wanted.id)?.members ?? [];
  const first = wanted.members.findIndex((id) => !current.includes(id));
  const restarted = wanted.members
    .slice(first + 1)
    .filter((id) => current.includes(id));
  if (first >= 0 && restarted.length > 0)
    warn(
      wanted.id,
      `${wanted.members[first]} joins before ${restarted.join(", ")}: Pacemaker restarts what comes after it.`,
    );
}

function addressOf(cib: Cib, member: string) {
  const found = cib.primitives.get(member);
  if (found?.agent !== "ocf:heartbeat:IPaddr2") return [];
  const { ip, cidr_netmask: netmask } = found.options;
  if (ip === undefined || isInNamespace(found)) return [];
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
      ? partsOf(inputs, cib).clone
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
