/** The checks of Postfix that run before a ResourceGroup is created, updated or deleted. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs } from "../../resources/group/schema";
import { PacemakerError, refusedChange } from "../../common/errors";
import { primitivesDeclared } from "../../engine/manifest/queries";
import type { Cib } from "../../pacemaker/model/cib";
import { readQueues } from "../queues/queues";
import { assertSpoolIsEmpty } from "../spool/checks";
import { locateSpool } from "../spool/model/locate";
import { instanceRunBy } from "../model/stacks";
import { mountDirectoryOf, filesystemAgent } from "../../pacemaker/model/mounts";
import { findActiveNode } from "../../engine/waits/activeNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { CommonInputs } from "../../engine/manifest/inputs";
import { hotStandbyAddresses, type StandbyMembers } from "../../pacemaker/model/hotStandby";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertNoMailStranded, type StrandedMail } from "../queues/strandedMail";
import { findSystemdUnitName } from "../../pacemaker/model/unit";
import { groupEntries } from "../../common/groups";
import { printable } from "../../common/toolOutput";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import type { KnownProgram } from "../../engine/manifest/knownProgram";
import { findListeningProblems, findSmtpPorts } from "../model/listening";
import { postfixInstanceOfUnit } from "../model/instance";
import type { PostfixSetup } from "../comparison/model/sync";
import { readPlannedSetups } from "../configuration/plannedPostfix";

/**
 * Throws if the change would strand mail. Returns the members that must stop before they leave the group.
 *
 * @param previousMembers the members that the group has declared so far
 */
export async function checkQueuedMail(
  session: ClusterSession,
  observation: Pick<Observation, "cib" | "status">,
  inputs: Inputs,
  previous: Inputs | undefined,
  previousMembers: readonly string[] | undefined,
): Promise<string[]> {
  await assertHotToColdStrandsNoMail(session, observation, inputs, previous);
  return checkDepartingSpools(session, observation.cib, inputs, previousMembers);
}

/**
 * Returns the ids of these spools. Each must stop while it is still in the group, so that Pacemaker stops Postfix before
 * it unmounts the queue.
 *
 * @param previousMembers the members that the group has declared so far
 * @throws PacemakerError if mail would be left in such a spool, and `strandedMail` does not allow that.
 */
async function checkDepartingSpools(
  session: ClusterSession,
  cib: Cib,
  { resourceId, members, standby, strandedMail }: Inputs,
  previousMembers: readonly string[] = [],
): Promise<string[]> {
  const current = (cib.groups.get(resourceId)?.members ?? []).flatMap((id) => cib.primitives.get(id) ?? []);
  const mounts = current.filter(
    (one) => previousMembers.includes(one.id) && !members.includes(one.id) && mountDirectoryOf(one) !== undefined,
  );
  if (mounts.length === 0) return [];
  const successors = [...primitivesDeclared(session.program)].filter(([id]) => members.includes(id));
  const spools: string[] = [];
  for (const instance of current.flatMap((one) => (members.includes(one.id) ? (instanceRunBy(one) ?? []) : []))) {
    const queues = await readQueues(session, instance);
    const spool = mounts.find(({ id }) => id === locateSpool(cib, queues)?.id);
    if (!spool) continue;
    if (standby === "hot")
      throw new PacemakerError(
        "conflict",
        `${resourceId}: Postfix cannot change to hot standby while it runs on the spool ${spool.id}. Remove the spool in a run ` +
          `of its own first. The group was not changed.`,
      );
    spools.push(spool.id);
    const isOnlyRenamed = successors.some(
      ([, next]) => mountDirectoryOf(next) === mountDirectoryOf(spool) && next.options.device === spool.options.device,
    );
    if (!isOnlyRenamed) assertSpoolIsEmpty(session, cib, resourceId, queues, strandedMail);
  }
  return spools;
}

/** The inputs of a ResourceGroup that the checks for stranded mail need. */
interface GroupWithMail extends CommonInputs, StandbyMembers {
  members: string[];
  standby?: "hot";
  strandedMail?: StrandedMail;
}

/**
 * Throws if stopping the group would strand mail in the queue of a member that runs Postfix.
 *
 * @param isAffected selects the nodes on which Postfix will stop. The default is all nodes.
 */
export async function assertGroupStopStrandsNoMail(
  session: NodeClient,
  cib: Cib,
  { resourceId, members: nodes, strandedMail }: GroupWithMail,
  isAffected?: (node: string) => boolean,
): Promise<void> {
  for (const member of nodes) {
    const unit = findSystemdUnitName(cib, member) ?? "";
    await assertNoMailStranded(session, resourceId, unit, strandedMail, isAffected);
  }
}

/**
 * Throws if a change from hot to cold standby would strand mail. That change stops Postfix on every node except the
 * node that has the group's addresses.
 */
async function assertHotToColdStrandsNoMail(
  session: NodeClient,
  { cib, status }: { cib: Cib; status: ClusterStatus },
  inputs: GroupWithMail,
  previous: GroupWithMail | undefined,
): Promise<void> {
  if (previous?.standby !== "hot" || inputs.standby === "hot") return;
  const activeNode = findActiveNode(status, hotStandbyAddresses(previous));
  await assertGroupStopStrandsNoMail(session, cib, inputs, (node) => node !== activeNode);
}

// Checks that the Postfix of a new group in cold standby would listen at the group's addresses.

interface Members {
  readonly addresses: readonly string[];
  readonly instances: readonly string[];
  /** Whether another member may serve the ports, as a proxy in front of Postfix does. */
  readonly hasOtherServer: boolean;
}

function sortMembers(program: KnownProgram, { members, requires = [] }: Inputs): Members {
  const primitives = primitivesDeclared(program);
  const checked = program.checkedResources();
  const found = members.map((id) => {
    const { unit } = (program.declaredAs("systemdResource", id) ?? {}) as { unit?: string };
    const declarations = checked.filter(({ inputs }) => inputs.resourceId === id);
    return {
      addresses: declarations.flatMap(({ type, inputs }) => type.networkAddress?.(inputs)?.ip ?? []),
      instance: unit === undefined ? undefined : postfixInstanceOfUnit(unit),
      isAuxiliary: requires.includes(id) || primitives.get(id)?.agent === filesystemAgent,
    };
  });
  return {
    addresses: found.flatMap(({ addresses }) => addresses),
    instances: found.flatMap(({ instance }) => instance ?? []),
    hasOtherServer: found.some((one) => one.addresses.length === 0 && one.instance === undefined && !one.isAuxiliary),
  };
}

function findReasons({ effective, master }: PostfixSetup, addresses: readonly string[], ports: number[]): string[] {
  const { inet_interfaces: interfaces = "all", inet_protocols: protocols = "all" } = effective;
  const services = Object.values(master);
  const isServed = findSmtpPorts(services.join("\n"), addresses).some((port) => ports.includes(port));
  if (!isServed || holdsUnknown([interfaces, protocols])) return [];
  const parameters = new Map(Object.entries({ inet_interfaces: interfaces, inet_protocols: protocols }));
  return addresses.flatMap((ip) => findListeningProblems({ parameters, services }, ip).map(({ text }) => text));
}

/**
 * Looks at the nodes as they would be with the declared settings. It only warns if the group may work all the same.
 *
 * @throws PacemakerError (conflict) if `listeningPorts` would stay closed on every node.
 */
export async function checkPostfixListens(session: ClusterSession, inputs: Inputs): Promise<void> {
  const { resourceId, standby, listeningPorts = [] } = inputs;
  // The service itself makes a stricter check in hot standby.
  if (standby === "hot" || session.isShadow || listeningPorts.length === 0) return;
  const { addresses, instances, hasOtherServer } = sortMembers(session.program, inputs);
  if (addresses.length === 0 || instances.length !== 1) return;
  // The checks of the service report a Postfix that cannot be read.
  const planned = await readPlannedSetups(session, instances[0]!).catch(() => undefined);
  const nodes = [...(planned?.setups ?? [])].map(([node, setup]) => ({
    node,
    reasons: findReasons(setup, addresses, listeningPorts),
  }));
  const nodesByReason = groupEntries(nodes.flatMap(({ node, reasons }) => reasons.map((one) => [one, node])));
  if (nodesByReason.size === 0) return;
  const text = [
    "Postfix would not accept connections at the address of the group:",
    ...[...nodesByReason].map(([reason, names]) => `- on ${names.sort().join(", ")}: ${printable(session, reason)}`),
    `Change it on the nodes, or declare it in "main" of the "postfix" input.`,
  ].join("\n");
  if (!hasOtherServer && planned?.unread.size === 0 && nodes.every(({ reasons }) => reasons.length > 0))
    throw refusedChange(`${resourceId}: ${text}`);
  session.reporter.warn(resourceId, text);
}
