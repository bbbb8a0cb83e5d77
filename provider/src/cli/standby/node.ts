/** Finds the node that the command line names, and reads the state of nodes and resources. */
import { findDisablingResource } from "../../engine/waits/start";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { isDisabled } from "../../pacemaker/marks/staged";
import type { Cib } from "../../pacemaker/model/cib";
import { isTrue } from "../../pacemaker/model/placement";
import { nodeSettings, unconditionalValues } from "../../pacemaker/model/settings";
import type { ClusterStatus, NodeStatus } from "../../pacemaker/model/status";
import { setNodeAttribute } from "../../pacemaker/pcs/commands";
import type { ClusterView } from "../../mail/intake/intake";
import { findNode, isSameHost } from "../../mail/queues/queues";
import { UsageError } from "../usage";

/**
 * Returns the name of the node with this name, or with this address in `connection.hosts`.
 *
 * @throws UsageError if there is none, or PacemakerError (connect) if the address does not answer.
 */
export async function resolveNode(session: NodeClient, { nodes }: ClusterStatus, word: string): Promise<string> {
  const names = nodes.map(({ name }) => name);
  if (names.includes(word)) return word;
  const { node } = session.connection.hosts.includes(word) ? await findNode(session, word) : { node: undefined };
  const name = node === undefined || names.includes(node) ? node : names.find((one) => isSameHost(one, node));
  if (name !== undefined && names.includes(name)) return name;
  throw new UsageError(`the cluster has no node ${JSON.stringify(word)}; it has ${names.join(", ")}`);
}

export const statusOfNode = ({ nodes }: ClusterStatus, node: string): NodeStatus | undefined =>
  nodes.find(({ name }) => name === node);

/** Whether the node has the standby that `pcs node standby` sets, which outlasts a reboot. */
export function isInLastingStandby(cib: Cib, node: string): boolean {
  return isTrue(unconditionalValues(nodeSettings(cib, node)?.attributes ?? []).standby);
}

/** Returns the nodes that could run resources now. The CIB counts too, because it may be newer than the status. */
export function listAvailableNodes({ cib, status }: ClusterView): string[] {
  return status.nodes
    .filter(
      ({ online, pending, standby, maintenance, unclean }) => online && !(pending || standby || maintenance || unclean),
    )
    .map(({ name }) => name)
    .filter((node) => !isInLastingStandby(cib, node));
}

/** Whether an operator has stopped the primitive, also through its group or its clone. */
export function isSwitchedOff(cib: Cib, id: string): boolean {
  const clone = cib.clones.get(cib.primitives.get(id)?.parent?.id ?? "");
  return findDisablingResource(cib, id) !== undefined || (clone !== undefined && isDisabled(clone));
}

/** Returns the resources that are active on the node. */
export function listResourcesOn({ resources }: ClusterStatus, node: string): string[] {
  return [...resources.values()].filter(({ nodes }) => nodes.includes(node)).map(({ id }) => id);
}

/** Returns whether the node was in standby. */
export async function endStandby(session: ClusterWriter, node: string): Promise<boolean> {
  const before = await transact(session, `end the standby of ${node}`, ({ cib }) =>
    isInLastingStandby(cib, node) ? [setNodeAttribute(node, "standby", "")] : [],
  );
  return isInLastingStandby(before.cib, node);
}
