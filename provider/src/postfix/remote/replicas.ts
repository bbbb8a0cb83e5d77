/** Reads from the nodes how far the replicas of a spool on DRBD are. */
import { queryNodes } from "../../cluster/nodes/onEach";
import type { Cib } from "../../model/cib";
import { isDrbdDevice } from "../../model/drbd/names";
import { parseReplicaState, type ReplicaState } from "../../model/drbd/state";
import type { ClusterStatus } from "../../model/status";
import type { ClusterSession } from "../../session/clusterSession";
import { locateSpool } from "../spool/locate";
import type { Queues } from "./queues";

/** By node. A node that is offline, or on which the device is not up, has no entry. */
export type Replicas = Readonly<Record<string, ReplicaState>>;

/** Prints the lines of a device, which may be given by one of its links. Any user can run it. */
const script = `device=$(readlink -f "$1"); grep -s -A1 "^ *\${device#/dev/drbd}: cs:" /proc/drbd`;

/** Returns the replicas of each spool that is on DRBD, by the id of the spool. */
export async function readSpoolReplicas(
  session: ClusterSession,
  { cib, status }: { readonly cib: Cib; readonly status: ClusterStatus },
  queuesByService: ReadonlyMap<string, Queues>,
): Promise<Map<string, Replicas>> {
  const online = status.nodes.filter((node) => node.online).map(({ name }) => name);
  const reads = [...queuesByService.values()].flatMap((queues) => {
    const spool = cib.primitives.get(locateSpool(cib, queues)?.id ?? "");
    const device = spool?.options.device ?? "";
    if (!spool || !isDrbdDevice(device)) return [];
    return queryNodes(session, online, async ({ host }) =>
      parseReplicaState((await host.exec(["/bin/sh", "-c", script, "sh", device], { reads: true })).stdout),
    ).then((states): [string, Replicas] => [
      spool.id,
      Object.fromEntries([...states].flatMap(([node, state]) => (state ? [[node, state]] : []))),
    ]);
  });
  return new Map(await Promise.all(reads));
}
