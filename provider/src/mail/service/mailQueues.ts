/**
 * Reads and checks the mail queues of a SystemdResource that runs Postfix. Mail is "stranded" if it is queued on a node
 * on which Postfix does not run.
 */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { CommonInputs } from "../../engine/manifest/inputs";
import { readQueues, readQueuesOf, type Queues } from "../queues/queues";
import { queuesOutput, assertNoMailStranded, warnOfStrandedMail, type StrandedMail } from "../queues/strandedMail";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { postfixInstanceOfUnit } from "../model/instance";
import { countQueuedMessages, type Queue } from "../queues/model/queues";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

/** The inputs and outputs of a SystemdResource that concern mail queues. */
export interface MailQueueState extends CommonInputs {
  unit: string;
  registeredUnit?: string;
  strandedMail?: StrandedMail;
  queues?: Record<string, Queue>;
}

/** Returns the Postfix instance that the resource runs, or undefined if its unit is not a Postfix unit. */
export function postfixInstanceOfResource({
  unit,
  registeredUnit,
}: Pick<MailQueueState, "unit" | "registeredUnit">): string | undefined {
  return postfixInstanceOfUnit(registeredUnit ?? unit);
}

/**
 * Reads the mail queue on each node, and waits only briefly for offline nodes. Returns undefined if the unit is not a
 * Postfix unit.
 */
export async function readResourceQueues(
  session: NodeClient,
  state: Pick<MailQueueState, "unit" | "registeredUnit">,
  { nodes }: ClusterStatus,
): Promise<Queues | undefined> {
  const instance = postfixInstanceOfResource(state);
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
export async function readQueuesOutput(
  session: NodeClient,
  nodes: readonly ClusterNode[],
  unit: string,
): Promise<Pick<MailQueueState, "queues">> {
  const instance = postfixInstanceOfUnit(unit);
  return instance === undefined ? {} : toOptionalQueuesOutput(await readQueuesOf(session, nodes, instance));
}

/** Converts queues to the `queues` output. The output is omitted if no queue could be read. */
export function toOptionalQueuesOutput(queues: Queues | undefined): Pick<MailQueueState, "queues"> {
  return queues && queues.found.size > 0 ? { queues: queuesOutput(queues) } : {};
}

/**
 * Throws if a change of `unit` would strand mail in the queue of the old unit. No mail is stranded if both units run
 * the same Postfix instance.
 */
export async function assertUnitChangeStrandsNoMail(
  session: NodeClient,
  cib: Cib,
  { resourceId, unit: newUnit, strandedMail }: MailQueueState,
  previous: MailQueueState | undefined,
): Promise<void> {
  const oldUnit = findSystemdUnitName(cib, resourceId);
  if (!previous || previous.unit === newUnit || oldUnit === undefined) return;
  if (postfixInstanceOfUnit(oldUnit) === postfixInstanceOfUnit(newUnit)) return;
  await assertNoMailStranded(session, resourceId, oldUnit, strandedMail);
}

/**
 * Warns in a preview about mail that is queued on a node on which Postfix does not run. It queries the nodes only if
 * `mayQueryNodes` is set or the state records queued mail.
 */
export async function previewStrandedMail(
  session: NodeClient,
  state: MailQueueState,
  mayQueryNodes: boolean,
): Promise<void> {
  const hasQueuedMail = Object.values(state.queues ?? {}).some((queue) => countQueuedMessages(queue) > 0);
  if (!mayQueryNodes && !hasQueuedMail) return;
  const instance = postfixInstanceOfResource(state);
  if (instance === undefined) return;
  const queues = await readQueues(session, instance);
  warnOfStrandedMail(session, state.resourceId, queues);
}
