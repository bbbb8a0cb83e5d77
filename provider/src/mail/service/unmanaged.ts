/** Finds a Postfix, or a unit that it requires, that runs on a node where Pacemaker has not started it. */
import { observeStatus, type ClusterReader } from "../../pacemaker/cib/cibReader";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { filterActiveUnits } from "../../pacemaker/systemd/inspect";
import type { Cib } from "../../pacemaker/model/cib";
import { hasOperationInProgress, isUnclean, type ClusterStatus } from "../../pacemaker/model/status";
import { fullUnitName, systemdUnitOf } from "../../pacemaker/model/unit";
import { quoteArgv } from "../../common/quote";
import { formatPostfixCommand } from "../model/instance";
import { findPrerequisites, instanceRunBy } from "../model/stacks";
import type { ClusterView } from "../intake/intake";
import { queueOfNode, readQueues, type Queues } from "../queues/queues";
import { isGated } from "../../pacemaker/model/jointView";

export interface UnmanagedService {
  /** The id of the resource that runs the same instance or unit. */
  readonly service: string;
  /** Undefined for Postfix itself. */
  readonly requiredUnit?: string;
  readonly node: string;
  /** The command that stops it on that node. */
  readonly stopCommand: string;
}

/** Reads the queues of each Postfix resource on all nodes, and returns them by resource id. */
export async function readServiceQueues(
  session: NodeClient,
  { cib, status }: { readonly cib: Cib; readonly status: ClusterStatus },
  isWanted: (id: string) => boolean = () => true,
): Promise<Map<string, Queues>> {
  const online = status.nodes.filter((node) => node.online).map(({ name }) => name);
  const reads = [...cib.primitives.values()].flatMap((primitive) => {
    const instance = instanceRunBy(primitive);
    if (instance === undefined || !isWanted(primitive.id)) return [];
    return readQueues(session, instance, online).then((queues) => [primitive.id, queues] as const);
  });
  return new Map(await Promise.all(reads));
}

/** @param queues the result of `readServiceQueues`, read after the inspection */
export async function findUnmanagedServices(
  session: ClusterReader,
  { cib, status }: ClusterView,
  queues: ReadonlyMap<string, Queues>,
): Promise<UnmanagedService[]> {
  const running = [...queues].flatMap(([service, ofService]) =>
    status.nodes.flatMap(({ name: node }): UnmanagedService[] => {
      const queue = queueOfNode(ofService, node);
      if (!queue?.runs || queue.isDraining) return [];
      const stopCommand = queue.unit
        ? `systemctl stop ${queue.unit}`
        : formatPostfixCommand(ofService.instance, queue.folder, "postfix stop");
      return [{ service, node, stopCommand }];
    }),
  );
  // What Pacemaker has started on an unclean node is left out of the status once it runs elsewhere.
  const isUnknownTo = (view: ClusterStatus, { service, node }: UnmanagedService): boolean =>
    !isUnclean(view, node) &&
    // With a gate, a node that has left the cluster may be the one that takes the mail.
    !(isGated(view) && view.nodes.some(({ name, online }) => name === node && !online)) &&
    !view.resources.get(service)?.nodes.includes(node) &&
    !hasOperationInProgress(view.resources.get(service));
  const required = await findActiveRequiredUnits(session, cib, status, [...queues.keys()]);
  const suspects = [...running, ...required].filter((one) => isUnknownTo(status, one));
  // Without quorum, the status says nothing about the other partition.
  if (suspects.length === 0 || !status.quorate) return [];
  // Pacemaker may have started it since the inspection.
  const later = await observeStatus(session);
  return suspects.filter((one) => isUnknownTo(later, one));
}

/** Returns the required units that are active on an online node where Pacemaker does not list them. */
async function findActiveRequiredUnits(
  session: NodeClient,
  cib: Cib,
  { nodes, resources }: ClusterStatus,
  services: readonly string[],
): Promise<UnmanagedService[]> {
  const candidates = services
    .flatMap((service) => findPrerequisites(cib, service))
    .flatMap((primitive) => {
      const unit = systemdUnitOf(primitive);
      if (unit === undefined) return [];
      const requiredUnit = fullUnitName(unit);
      const stopCommand = quoteArgv(["systemctl", "stop", requiredUnit]);
      return nodes
        .filter(({ name, online }) => online && !resources.get(primitive.id)?.nodes.includes(name))
        .map(({ name: node }) => ({ service: primitive.id, requiredUnit, node, stopCommand }));
    });
  if (candidates.length === 0) return [];
  const units = [...new Set(candidates.map(({ requiredUnit }) => requiredUnit))];
  const names = [...new Set(candidates.map(({ node }) => node))];
  const active = await queryNodes(session, names, (clusterNode) => filterActiveUnits(clusterNode, units));
  return candidates.filter(({ node, requiredUnit }) => active.get(node)?.includes(requiredUnit));
}
