/** Checks that the nodes can share a spool, which holds the queue of a Postfix, and that no change hides or strands mail. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { PacemakerError, refusedChange } from "../../common/errors";
import { asStrings } from "../../engine/lifecycle/schema";
import type { KnownProgram } from "../../engine/manifest/knownProgram";
import { isDrbdDevice } from "../../pacemaker/model/drbd/names";
import { isFalse, parsePlacement } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { postfixInstanceOfUnit, shortInstanceName } from "../model/instance";
import { readQueues, readQueue, type Queues } from "../queues/queues";
import { formatDeliveryRemedy, formatHostOptions, type StrandedMail } from "../queues/strandedMail";
import { findSpool, locateSpool } from "./model/locate";
import { instanceRunBy } from "../model/stacks";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { mountDirectoryOf } from "../../pacemaker/model/mounts";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { parseToolOutput, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findOnlineNodes } from "../../pacemaker/nodes/online";
import { ignoreWarning } from "../../common/reporter";
import type { Cib } from "../../pacemaker/model/cib";
import { joiningBans } from "../../pacemaker/model/nodeSetup";
import { countQueuedMessages, describeQueue } from "../queues/model/queues";
import { findSpoolObstacle, inspectSpoolCommand, parseSpoolFacts, type SpoolFacts } from "./model/inspect";
import { quoteOutput } from "../../common/toolOutput";

type Attributes = Parameters<typeof asStrings>[0];

export interface SpoolInputs {
  readonly resourceId: string;
  readonly agent: string;
  readonly options?: Attributes;
  readonly spoolOf?: string | undefined;
  readonly strandedMail?: StrandedMail | undefined;
}

/** Returns the Postfix instance and the directory of a spool, or undefined if the inputs declare no valid one. */
export function declaredSpool({
  agent,
  options,
  spoolOf = "",
}: SpoolInputs): { instance: string; directory: string } | undefined {
  const instance = postfixInstanceOfUnit(spoolOf);
  const directory = mountDirectoryOf({ agent, options: asStrings(options) });
  return instance === undefined || directory === undefined ? undefined : { instance, directory };
}

const fencingReason =
  "a node that stops answering may still write to the queue while the next one mounts it, which destroys the queue";

/** Returns the value that a checked resource of the program gives to `stonith-enabled`. */
function declaredFencing(program: KnownProgram): string | undefined {
  return program
    .checkedResources()
    .filter(({ type }) => type.name === "clusterProperties")
    .map(({ inputs }) => findProperty(asStrings(inputs.properties as Attributes), "stonith-enabled").value)
    .find((value) => value !== undefined);
}

/** Refuses a program that has a spool and switches fencing off. The error appears on whichever Pulumi checks last. */
export function findUnfencedSpool(program: KnownProgram): PacemakerError | undefined {
  const spool = program.checkedResources().find(({ inputs }) => inputs.spoolOf !== undefined);
  if (!spool || !isFalse(declaredFencing(program))) return undefined;
  return new PacemakerError(
    "validation",
    `${spool.inputs.resourceId}: a spool needs fencing, but the program sets stonith-enabled to false: ${fencingReason}. ` +
      `Set it to true, or remove the spool in a run of its own first.`,
  );
}

/**
 * Checks a new or changed spool against the cluster. Does nothing for other primitives.
 *
 * @param isPlanned whether the change is only planned, so that fencing counts as enabled if the program enables it
 * @throws PacemakerError (conflict) if the spool would be unsafe, or would hide or strand mail.
 */
export async function checkSpool(
  session: ClusterSession,
  observation: Observation,
  inputs: SpoolInputs,
  previous: SpoolInputs | undefined,
  isPlanned: boolean,
): Promise<void> {
  const wanted = declaredSpool(inputs);
  if (!wanted) return;
  const { cib } = observation;
  const { resourceId } = inputs;
  const fencing = findProperty(parsePlacement(cib.text).properties, "stonith-enabled");
  if (isFalse((isPlanned ? declaredFencing(session.program) : undefined) ?? fencing.value))
    throw refusedChange(
      `${resourceId}: a spool needs fencing, but the cluster has ${fencing.name}=false: ${fencingReason}. Declare a StonithDevice or the "watchdog" of the Cluster, and ` +
        `ClusterProperties with "stonith-enabled": true, and name those properties in "dependsOn" of the stack.`,
    );
  const cloned = [...cib.primitives.values()].find(
    (one) => one.parent && shortInstanceName(instanceRunBy(one) ?? "") === shortInstanceName(wanted.instance),
  );
  if (cloned)
    throw refusedChange(
      `${resourceId}: ${cloned.id} runs Postfix on every node, but only one node can have the spool. Set standby to "cold" in a run ` +
        `of its own, and add the spool afterwards.`,
    );
  const former = (previous && declaredSpool(previous)) ?? wanted;
  const current = findSpool(cib, former.directory);
  const keepsStorage =
    !current || (mountDirectoryOf(current) === wanted.directory && current.options.device === inputs.options?.device);
  const devices = [current?.options.device, inputs.options?.device];
  // DRBD is set up and taken down by other resources, which would do that while the mount restarts.
  if (current && devices[0] !== devices[1] && devices.some(isDrbdDevice))
    throw refusedChange(
      `${resourceId}: the spool cannot change from ${String(devices[0])} to ${String(devices[1])} in one run. Remove the spool in a run ` +
        `of its own, and add the new one afterwards.`,
    );
  if (!keepsStorage)
    assertSpoolIsEmpty(session, cib, resourceId, await readQueues(session, former.instance), inputs.strandedMail);
  await assertNodesCanShareSpool(session, observation, resourceId, wanted.instance, wanted.directory);
}

/**
 * Verifies that the nodes can share a spool at the directory. If the cluster mounts nothing there yet, it also verifies
 * that the mount hides no mail.
 *
 * @throws PacemakerError (conflict) with the nodes and the remedy.
 */
async function assertNodesCanShareSpool(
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
    session.reporter.warn(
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
    return session.reporter.warn(
      resource,
      `could not check whether mail is in the spool ${id}, because no node that answered has mounted it. Any mail stays on its device.`,
    );
  }
  const queue = queues.found.get(node)!;
  if (countQueuedMessages(queue) === 0) return;
  if (strandedMail === "leave")
    return session.reporter.warn(
      resource,
      `leaves mail on the present device of the spool ${id}. Postfix delivers it when that device is its spool again.`,
    );
  throw new PacemakerError(
    "conflict",
    `${resource}: queued mail would be left on the present device of the spool ${id}, with no Postfix to deliver it: ${node} has ` +
      `${describeQueue(queue)}. ${formatDeliveryRemedy(queues.instance, [[node, queue]])} Or, to leave it on the device, ${leave}`,
  );
}
