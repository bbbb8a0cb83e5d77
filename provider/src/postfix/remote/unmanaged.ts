/** Finds a Postfix that runs on a node where Pacemaker has not started it. */
import { observeStatus } from "../../cluster/cibReader";
import type { ClusterInspection } from "../../diagnosis/inspectCluster";
import type { Cib } from "../../model/cib";
import { hasOperationInProgress, type ClusterStatus } from "../../model/status";
import type { ClusterSession } from "../../session/clusterSession";
import { formatPostfixCommand } from "../instance";
import { instanceRunBy } from "../stacks";
import { queueOfNode, readQueues, type Queues } from "./queues";

export interface UnmanagedPostfix {
  /** The id of the resource that runs the same instance. */
  readonly service: string;
  readonly node: string;
  /** The command that stops it on that node. */
  readonly stopCommand: string;
}

/** Reads the queues of each Postfix resource on all nodes, and returns them by resource id. */
export async function readServiceQueues(
  session: ClusterSession,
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
export async function findUnmanagedPostfix(
  session: ClusterSession,
  { status }: Pick<ClusterInspection, "status">,
  queues: ReadonlyMap<string, Queues>,
): Promise<UnmanagedPostfix[]> {
  const running = [...queues].flatMap(([service, ofService]) =>
    status.nodes.flatMap(({ name: node }): UnmanagedPostfix[] => {
      const queue = queueOfNode(ofService, node);
      if (!queue?.runs || queue.isDraining) return [];
      const stopCommand = queue.unit
        ? `systemctl stop ${queue.unit}`
        : formatPostfixCommand(ofService.instance, queue.folder, "postfix stop");
      return [{ service, node, stopCommand }];
    }),
  );
  const isUnknownTo = ({ resources }: ClusterStatus, { service, node }: UnmanagedPostfix): boolean =>
    !resources.get(service)?.nodes.includes(node) && !hasOperationInProgress(resources.get(service));
  const suspects = running.filter((one) => isUnknownTo(status, one));
  // Without quorum, the status says nothing about the other partition.
  if (suspects.length === 0 || !status.quorate) return [];
  // Pacemaker may have started it since the inspection.
  const later = await observeStatus(session);
  return suspects.filter((one) => isUnknownTo(later, one));
}
