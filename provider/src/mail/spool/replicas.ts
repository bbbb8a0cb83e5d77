/** Reads from the nodes how far the replicas of a spool on DRBD are. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import type { Primitive } from "../../pacemaker/model/cib";
import { parseGeneration, parseReplicaState, type ReplicaState } from "../../pacemaker/model/drbd/facts";
import { drbdAgent, isDrbdDevice } from "../../pacemaker/model/drbd/names";
import { findSoleWriter, judgeReplicas, type Standing } from "../../pacemaker/model/drbd/standing";
import { locateSpool } from "./model/locate";
import type { Queues } from "../queues/queues";
import type { ClusterView } from "../intake/intake";

/** The property names are part of the JSON output of `status`. */
export interface JudgedReplica extends ReplicaState {
  readonly standing: Standing;
}

/** By node. A node that is offline, or on which the device is not up, has no entry. */
export type Replicas = Readonly<Record<string, JudgedReplica>>;

export interface Replication {
  /** The name of the DRBD resource. */
  readonly name: string;
  readonly replicas: Replicas;
  /** By node: why the agent could not start DRBD. */
  readonly failedStarts: Readonly<Record<string, string>>;
}

/** Prints the state of a device, which may be given by one of its links. Any user can run it. */
const script = `PATH=$PATH:/usr/sbin:/sbin; device=$(readlink -f "$1"); minor=\${device#/dev/drbd}
grep -s -A1 "^ *$minor: cs:" /proc/drbd && timeout 5 drbdsetup get-gi "$minor"`;

/** Returns the replication of each spool that is on DRBD, by the id of the spool. */
export async function readSpoolReplicas(
  session: NodeClient,
  view: ClusterView,
  queuesByService: ReadonlyMap<string, Queues>,
): Promise<Map<string, Replication>> {
  const { cib, status } = view;
  const online = status.nodes.filter((node) => node.online).map(({ name }) => name);
  const reads = [...queuesByService.values()].flatMap((queues) => {
    const spool = cib.primitives.get(locateSpool(cib, queues)?.id ?? "");
    const device = spool?.options.device ?? "";
    if (!spool || !isDrbdDevice(device)) return [];
    return queryNodes(
      session,
      online,
      async ({ host }) => (await host.exec(["/bin/sh", "-c", script, "sh", device], { reads: true })).stdout,
    ).then((outputs): [string, Replication] => [spool.id, toReplication(view, spool, outputs)]);
  });
  return new Map(await Promise.all(reads));
}

/** @param outputs by node: what the script has printed */
export function toReplication(
  { cib, status }: ClusterView,
  spool: Pick<Primitive, "id" | "group">,
  outputs: ReadonlyMap<string, string | undefined>,
): Replication {
  const clones = cib.constraints
    .filter(({ kind, attributes }) => kind === "colocation" && [spool.id, spool.group].includes(attributes.rsc))
    .map(({ attributes }) => attributes["with-rsc"]);
  const drbd = [...cib.primitives.values()].find(
    ({ agent, parent }) => agent === drbdAgent && clones.includes(parent?.id),
  );
  const name = drbd?.options.drbd_resource ?? "RESOURCE";
  const running = [...outputs].flatMap(([node, output = ""]) => {
    const state = parseReplicaState(output);
    return state ? [{ node, state, generation: parseGeneration(output) }] : [];
  });
  const standings = judgeReplicas(running, findSoleWriter(cib, name));
  const failures = status.failures.filter(({ resource, node }) => resource === drbd?.id && !standings.has(node));
  return {
    name,
    replicas: Object.fromEntries(
      running.map(({ node, state }) => [node, { ...state, standing: standings.get(node)! }]),
    ),
    failedStarts: Object.fromEntries(failures.map(({ node, exitReason }) => [node, exitReason || "no reason given"])),
  };
}
