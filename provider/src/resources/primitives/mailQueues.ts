/**
 * Reads and checks the mail queues of resources that run Postfix. Mail is "stranded" if it is queued on a node on which
 * Postfix does not run.
 */
import type { Member } from "../../cluster/nodes/nodeSet";
import {
  readQueues,
  readQueuesOf,
  type Queues,
} from "../../postfix/remote/queues";
import {
  queuesOutput,
  refuseToStrand,
  unitIn,
  warnOfStranded,
  type StrandedMail,
} from "../../postfix/remote/strandedMail";
import { nodeOf } from "../../cluster/await/activeNode";
import type { Cib } from "../../model/cib";
import type { ClusterStatus } from "../../model/status";
import { postfixInstanceOfUnit } from "../../postfix/instance";
import { countQueuedMessages, type Queue } from "../../postfix/queues";
import type { ClusterSession } from "../../session/clusterSession";
import type { CommonInputs } from "../../lifecycle/resourceType";

/** The inputs and outputs of a SystemdResource that concern mail queues. */
export interface WithQueues extends CommonInputs {
  unit: string;
  registeredUnit?: string;
  strandedMail?: StrandedMail;
  queues?: Record<string, Queue>;
}

/** Returns the Postfix instance that the resource runs, or undefined if its unit is not a Postfix unit. */
export function instanceIn({
  unit,
  registeredUnit,
}: Pick<WithQueues, "unit" | "registeredUnit">): string | undefined {
  return postfixInstanceOfUnit(registeredUnit ?? unit);
}

/**
 * Reads the mail queue on each node, and waits only briefly for offline nodes. Returns undefined if the unit is not a
 * Postfix unit.
 */
export async function queuesSeen(
  session: ClusterSession,
  state: Pick<WithQueues, "unit" | "registeredUnit">,
  { nodes }: ClusterStatus,
): Promise<Queues | undefined> {
  const instance = instanceIn(state);
  const online = nodes.filter((node) => node.online && !node.pending);
  return instance === undefined
    ? undefined
    : readQueues(
        session,
        instance,
        online.map(({ name }) => name),
      );
}

/**
 * Reads the mail queues on the given nodes, and returns the `queues` output. The result is empty if the unit is not a
 * Postfix unit.
 */
export async function queuesOn(
  session: ClusterSession,
  nodes: readonly Member[],
  unit: string,
): Promise<Pick<WithQueues, "queues">> {
  const instance = postfixInstanceOfUnit(unit);
  return instance === undefined
    ? {}
    : outputOf(await readQueuesOf(session, nodes, instance));
}

/** Converts queues to the `queues` output. The output is omitted if no queue could be read. */
export function outputOf(
  queues: Queues | undefined,
): Pick<WithQueues, "queues"> {
  return queues && queues.found.size > 0
    ? { queues: queuesOutput(queues) }
    : {};
}

/**
 * Throws if a change of `unit` would strand mail in the queue of the old unit. No mail is stranded if both units run
 * the same Postfix instance.
 */
export async function refuseToStrandByUnit(
  session: ClusterSession,
  cib: Cib,
  { resourceId, unit: newUnit, strandedMail }: WithQueues,
  previous: WithQueues | undefined,
): Promise<void> {
  const oldUnit = unitIn(cib, resourceId);
  if (!previous || previous.unit === newUnit || oldUnit === undefined) return;
  if (postfixInstanceOfUnit(oldUnit) === postfixInstanceOfUnit(newUnit)) return;
  await refuseToStrand(session, resourceId, oldUnit, strandedMail);
}

/**
 * Warns in a preview about mail that is queued on a node on which Postfix does not run. It queries the nodes only if
 * `mayQueryNodes` is set or the state records queued mail.
 */
export async function remindOfMail(
  session: ClusterSession,
  state: WithQueues,
  mayQueryNodes: boolean,
): Promise<void> {
  const hasQueuedMail = Object.values(state.queues ?? {}).some(
    (queue) => countQueuedMessages(queue) > 0,
  );
  if (!mayQueryNodes && !hasQueuedMail) return;
  const instance = instanceIn(state);
  if (instance === undefined) return;
  const queues = await readQueues(session, instance);
  warnOfStranded(session, state.resourceId, queues);
}

/** The inputs of a ResourceGroup that the checks for stranded mail need. */
interface GroupWithMail extends CommonInputs {
  members: string[];
  standby?: "hot";
  strandedMail?: StrandedMail;
}

/**
 * Throws if stopping the group would strand mail in the queue of a member that runs Postfix.
 *
 * @param isAffected selects the nodes on which Postfix will stop. The default is all nodes.
 */
export async function refuseToStrandAll(
  session: ClusterSession,
  cib: Cib,
  { resourceId, members: nodes, strandedMail }: GroupWithMail,
  isAffected?: (node: string) => boolean,
): Promise<void> {
  for (const member of nodes) {
    const unit = unitIn(cib, member) ?? "";
    await refuseToStrand(session, resourceId, unit, strandedMail, isAffected);
  }
}

/**
 * Throws if a change from hot to cold standby would strand mail. That change stops Postfix on every node except the
 * node that has the group's addresses.
 */
export async function refuseToStrandByNarrowing(
  session: ClusterSession,
  { cib, status }: { cib: Cib; status: ClusterStatus },
  inputs: GroupWithMail,
  previous: GroupWithMail | undefined,
): Promise<void> {
  if (previous?.standby !== "hot" || inputs.standby === "hot") return;
  const activeNode = nodeOf(status, previous.members.slice(0, -1));
  await refuseToStrandAll(session, cib, inputs, (node) => node !== activeNode);
}
