/** Checks on the nodes that a spool can be mounted, and that no change of it hides or strands mail. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { parseToolOutput, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findOnlineNodes } from "../../pacemaker/nodes/online";
import type { Observation } from "../../pacemaker/cib/observation";
import { PacemakerError, refusedChange } from "../../common/errors";
import { ignoreWarning } from "../../common/reporter";
import type { Cib } from "../../pacemaker/model/cib";
import { joiningBans } from "../../pacemaker/model/nodeSetup";
import { countQueuedMessages, describeQueue } from "../queues/model/queues";
import { findSpoolObstacle, inspectSpoolCommand, parseSpoolFacts, type SpoolFacts } from "./model/inspect";
import { findSpool, locateSpool } from "./model/locate";
import { readQueue, type Queues } from "../queues/queues";
import { formatDeliveryRemedy, formatHostOptions, type StrandedMail } from "../queues/strandedMail";
import { quoteOutput } from "../../common/toolOutput";
import { mountDirectoryOf } from "../../pacemaker/model/agent";

/**
 * Verifies that the nodes can share a spool at the directory. If the cluster mounts nothing there yet, it also verifies
 * that the mount hides no mail.
 *
 * @throws PacemakerError (conflict) with the nodes and the remedy.
 */
export async function assertNodesCanShareSpool(
  session: NodeClient,
  { cib, status }: Observation,
  resource: string,
  instance: string,
  directory: string,
): Promise<void> {
  const { clusterNodes } = await findOnlineNodes(session, status, resource, ignoreWarning);
  const current = findSpool(cib, directory);
  const isNew = !current || mountDirectoryOf(current) !== directory;
  const facts = await Promise.all(
    clusterNodes.map(
      async (clusterNode) => [clusterNode.node, await readSpoolFacts(clusterNode, resource, instance)] as const,
    ),
  );
  const obstacle = findSpoolObstacle(new Map(facts), directory, isNew);
  if (obstacle) throw refusedChange(`${resource}: ${obstacle}`);
  if (isNew) await assertNoMailHidden(session, clusterNodes, resource, instance);
  const unchecked = status.nodes.filter(({ name, isRemote }) => !isRemote && !facts.some(([node]) => node === name));
  if (unchecked.length > 0)
    session.reporter.warnOnce(
      resource,
      `could not check the ids of Postfix's user and groups on ${unchecked.map(({ name }) => name).join(", ")}: offline, or not among ` +
        `connection.hosts. Compare "id postfix" and "getent group postdrop" there with the other nodes.`,
    );
}

/**
 * Makes the same check before a node that has just joined may run a Postfix whose queue is on a spool.
 *
 * @throws PacemakerError (conflict). The node then keeps its ban.
 */
export async function assertNewNodesCanShareSpool(
  session: NodeClient,
  observation: Observation,
  resource: string,
  instance: string,
): Promise<void> {
  const { cib } = observation;
  if (joiningBans(cib).length === 0 || ![...cib.primitives.values()].some(mountDirectoryOf)) return;
  const { queueDirectory } = await readSpoolFacts(observation.clusterNode, resource, instance);
  const spool = findSpool(cib, queueDirectory);
  if (spool && mountDirectoryOf(spool) === queueDirectory)
    await assertNodesCanShareSpool(session, observation, resource, instance, queueDirectory);
}

async function readSpoolFacts(clusterNode: ClusterNode, resource: string, instance: string): Promise<SpoolFacts> {
  const { code, stdout, stderr } = await clusterNode.host.exec(inspectSpoolCommand(instance), { reads: true });
  if (code === 0) return parseToolOutput(clusterNode, "the check of the spool", stdout, parseSpoolFacts);
  throw new PacemakerError(
    "cluster",
    `${resource}: Postfix's queue directory, user and groups could not be read on ${clusterNode.node}, exit code ${code}:\n` +
      `${quoteOutput(clusterNode.host, stderr || stdout)}\nInstall and configure Postfix there before you add the spool. Nothing was changed.`,
    clusterNode.host.address,
  );
}

async function assertNoMailHidden(
  session: NodeClient,
  clusterNodes: readonly ClusterNode[],
  resource: string,
  instance: string,
): Promise<void> {
  const queues = await Promise.all(
    clusterNodes.map(
      async (clusterNode) => [clusterNode.node, await readQueue(session, clusterNode, instance)] as const,
    ),
  );
  const hidden = queues.filter(([, queue]) => countQueuedMessages(queue) > 0);
  if (hidden.length === 0) return;
  const hostHint = hidden.some(([, { runs }]) => !runs)
    ? ` If the stack has no connection in its configuration or its state yet, add "${formatHostOptions(session.connection)}" ` +
      `to each npx command, which then uses your ssh agent and known_hosts.`
    : "";
  throw refusedChange(
    `${resource}: the spool would hide mail in the nodes' own queues: ` +
      `${hidden.map(([node, queue]) => `${node} has ${describeQueue(queue)}`).join("; ")}. ` +
      `${formatDeliveryRemedy(instance, hidden)}${hostHint}`,
  );
}

/**
 * Refuses to take Postfix off its spool while mail is in it. Mail in the nodes' own queues does not count.
 *
 * @throws PacemakerError (conflict) with the remedy, or (rights) if the login user may not read the queues.
 */
export function assertSpoolIsEmpty(
  session: NodeClient,
  cib: Cib,
  resource: string,
  queues: Queues,
  strandedMail: StrandedMail | undefined,
): void {
  const spool = locateSpool(cib, queues);
  if (!spool) return;
  const { id, node } = spool;
  const leave = `set strandedMail to "leave". Nothing was changed.`;
  if (node === undefined) {
    const forbidden = queues.unknown.find(({ error }) => error.kind === "rights");
    if (forbidden && strandedMail !== "leave")
      throw new PacemakerError(
        "rights",
        `${resource}: could not check whether mail is in the spool ${id}: ${forbidden.error.message} Or ${leave}`,
        forbidden.address,
      );
    return session.reporter.warnOnce(
      resource,
      `could not check whether mail is in the spool ${id}, because no node that answered has mounted it. Any mail stays on its device.`,
    );
  }
  const queue = queues.found.get(node)!;
  if (countQueuedMessages(queue) === 0) return;
  if (strandedMail === "leave")
    return session.reporter.warnOnce(
      resource,
      `leaves mail on the present device of the spool ${id}. Postfix delivers it when that device is its spool again.`,
    );
  throw new PacemakerError(
    "conflict",
    `${resource}: queued mail would be left on the present device of the spool ${id}, with no Postfix to deliver it: ${node} has ` +
      `${describeQueue(queue)}. ${formatDeliveryRemedy(queues.instance, [[node, queue]])} Or, to leave it on the device, ${leave}`,
  );
}
