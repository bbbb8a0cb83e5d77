/** Derives from the inputs of a ResourceGroup what changes in the CIB. Nothing here asks a node. */
import type { Plan } from "../../pacemaker/transaction/plan";
import { PacemakerError } from "../../common/errors";
import { replacedId } from "../../engine/lifecycle/replacements";
import { asStrings } from "../../engine/lifecycle/schema";
import { heldElsewhere, withClone } from "../../engine/manifest/queries";
import { holdsWaitingForGroup, removeHolds } from "../../pacemaker/marks/holds";
import { planStickinessAfterGroup } from "../../pacemaker/marks/stickiness";
import type { Cib } from "../../pacemaker/model/cib";
import { stagedMark, stickiness } from "../../pacemaker/model/markNames";
import { isAbandoned } from "../../engine/changes/marks/abandonedGroup";
import { restoreContainerCommands } from "../../engine/changes/marks/restore";
import { recordStartBlockers } from "../../engine/changes/marks/startBlockers";
import { takeoverNodeOf } from "../../engine/changes/takeover";
import { everyNodeBindings } from "../../pacemaker/plan/everyNode";
import type { DeclaredGroup } from "../../pacemaker/plan/group";
import { hotStandbyParts, planGroupOrHotStandby, type PreviousGroup } from "../../pacemaker/plan/hotStandby";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs } from "./schema";
import { isInNetworkNamespace } from "../../pacemaker/model/addresses";
import { parsePrefix } from "../../pacemaker/model/values";
import { hotStandbyAddresses } from "../../pacemaker/model/hotStandby";
import { describeDeclared } from "../../pacemaker/plan/carriedReferences";
import { assertNoProblems } from "../../pacemaker/plan/refusals";

export function toDeclaredGroup(inputs: Inputs): DeclaredGroup {
  return {
    id: inputs.resourceId,
    members: inputs.members,
    meta: asStrings(inputs.meta),
    ...(inputs.requires ? { requires: inputs.requires } : {}),
    ...(inputs.everyNode && inputs.standby !== "hot" ? { everyNode: inputs.everyNode } : {}),
    ...(inputs.networkMembers && inputs.standby === "hot" ? { networkMembers: inputs.networkMembers } : {}),
    ...(inputs.standby === "hot" ? { standby: inputs.standby } : {}),
  };
}

/** Returns the declared group, with its clone and the members that are still in another group of the program. */
export function desiredGroup(session: ClusterSession, cib: Cib, inputs: Inputs): DeclaredGroup {
  const { resourceId: id, members } = inputs;
  return {
    ...withClone(session.program, cib, id, toDeclaredGroup(inputs)),
    expected: heldElsewhere(session.program, cib, { id, members }),
  };
}

/**
 * Returns an empty previous declaration if a new resource may take over and change an existing group: with `adopt:
 * "update"`, or if the group is abandoned, in which case it may have lost members. Otherwise returns undefined.
 */
export function adoptionBaseline(inputs: Inputs, cib: Cib) {
  const container = inputs.standby === "hot" ? hotStandbyParts(inputs, cib).clone : cib.groups.get(inputs.resourceId);
  return inputs.adopt === "update" || isAbandoned(container) ? { members: [], meta: {} } : undefined;
}

/** Plans the transaction that gives a group in cold standby its declared members, and starts them. */
export function planColdGroup(
  session: ClusterSession,
  inputs: Inputs,
  wanted: DeclaredGroup,
  baseline: PreviousGroup | undefined,
): Plan {
  const { resourceId: id, members } = inputs;
  const ownConstraints = [wanted, baseline].flatMap((group) => everyNodeBindings({ id, everyNode: group?.everyNode }));
  const losesStickiness = stickiness in (baseline?.meta ?? {}) && !(stickiness in wanted.meta);
  const isSticky = (member: string): boolean =>
    (session.program.declaredAs("floatingIp", member) as { sticky?: boolean } | undefined)?.sticky === true;
  return ({ cib }, createdInBatch) => {
    const blockers = recordStartBlockers(session, cib, [id, ...members], createdInBatch);
    // Members that run already cannot wait for the group's constraints.
    const awaits = takeoverNodeOf(cib, members) === undefined ? blockers : [];
    // The plan writes these constraints itself, also if they were lost with the group's last member.
    session.journal.removed.forgetConstraints(ownConstraints.map((constraint) => constraint.id));
    return [
      ...planGroupOrHotStandby(cib, { ...wanted, awaits }, baseline, (constraint) =>
        session.program.isDeclared(constraint),
      ),
      ...(losesStickiness ? planStickinessAfterGroup(cib, members.filter(isSticky)) : []),
      ...restoreContainerCommands(session, cib, id, replacedId(session, inputs), createdInBatch),
      ...removeHolds(holdsWaitingForGroup(cib, id)),
    ];
  };
}

/**
 * Runs `check`. If it throws a PacemakerError, the message is extended with the members that stay stopped until the
 * group exists. A run without a preview may have created them already.
 */
export function withWaitingMembersInError(cib: Cib, { resourceId, members }: Inputs, check: () => void): void {
  try {
    check();
  } catch (error) {
    const waiting = members.filter((id) => cib.primitives.get(id)?.meta[stagedMark] === resourceId);
    if (!(error instanceof PacemakerError) || waiting.length === 0) throw error;
    throw new PacemakerError(
      error.kind,
      `${resourceId}: the members that were already created (${waiting.join(", ")}) stay stopped until you fix this error and run "pulumi up" again. ${error.message}`,
    );
  }
}

/**
 * Returns the IP address of an IPaddr2 member as a list of one. The list is empty for other agents, and for an address
 * in a network namespace.
 */
export function addressOf(cib: Cib, member: string) {
  const primitive = cib.primitives.get(member);
  if (primitive?.agent !== "ocf:heartbeat:IPaddr2") return [];
  const { ip, cidr_netmask: netmask } = primitive.options;
  if (ip === undefined || isInNetworkNamespace(primitive)) return [];
  const prefix = netmask === undefined ? netmask : parsePrefix(netmask);
  return [{ resource: member, ip, ...(prefix === undefined ? {} : { cidrNetmask: prefix }) }];
}

/**
 * The plan knows the objects of a program by their owner marks. This also finds those that have none.
 *
 * @throws PacemakerError (conflict) if the program declares a constraint on the group that the change would delete
 */
export function assertGroupUnreferenced({ program }: ClusterSession, cib: Cib, group: DeclaredGroup): void {
  const [from, to] = [group.id, hotStandbyAddresses(group)[0]];
  if (group.standby !== "hot" || !cib.groups.has(from) || to === undefined) return;
  const declared = program.declaredOn([from]);
  assertNoProblems(
    `${from} cannot change to hot standby, which deletes the group`,
    cib.references
      .filter(({ id, resources }) => resources.includes(from) && declared.includes(id))
      .map(({ kind, id }) => describeDeclared(kind, id, { from, to })),
  );
}
