/** Builds what the state of a Cluster records after a change. */
import { randomBytes } from "node:crypto";
import { observe } from "../../pacemaker/cib/cibReader";
import { isGateOutline } from "../../pacemaker/model/outline";
import { isFencingDevice } from "../../pacemaker/model/cib";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { joiningBans } from "../../pacemaker/model/nodeSetup";
import type { ClusterRecord, PlannedNode, RecordedNode } from "./plan/spec";
import { liveSession, type LiveCluster } from "./daemons";
import type { Preparation } from "./prepare";
import type { Survey } from "./survey";

/** After a failure, any of these may be a node. */
export function formerAndPlannedNodes(survey: Survey, nodes: readonly PlannedNode[]): RecordedNode[] {
  const former = (survey.record?.nodes ?? []).filter(
    ({ host, name }) => !nodes.some((node) => node.host === host && node.name === name),
  );
  return [...recordNodes(survey, survey.conf, nodes), ...former];
}

export function recordNodes(
  { machines, record }: Survey,
  conf: CorosyncConf | undefined,
  nodes: readonly PlannedNode[],
): RecordedNode[] {
  return nodes.map((node) => ({
    ...node,
    id: conf?.node(node.name)?.id,
    versions:
      machines.get(node.host)?.facts.versions ?? record?.nodes.find(({ host }) => host === node.host)?.versions ?? {},
  }));
}

/** Returns the record of a finished change, and reports what the user still has to do. */
export async function recordCluster(
  cluster: LiveCluster,
  { nodes, joining }: Preparation,
): Promise<Omit<ClusterRecord, "isCreated">> {
  const { survey } = cluster;
  const { spec, record, session } = survey;
  const { cib, status } = await observe(liveSession(cluster));
  const hasDevice = session.program.declaresFencingDevice() || [...cib.primitives.values()].some(isFencingDevice);
  const hasGate = session.program.outline().resources.some(isGateOutline);
  if (status.fencing && !hasDevice && !hasGate && !spec.watchdog && record?.membershipId === undefined)
    session.reporter.warn(
      spec.clusterName,
      `fencing is enabled and there is no fencing device, so no resource will start yet. Declare a StonithDevice or "watchdog", or, if you accept ` +
        `the risk of a service running twice, ClusterProperties with "stonith-enabled": false.`,
    );
  // Even a run without steps may follow a killed one that has changed the other nodes.
  const pendingNodes = nodes.map(({ name }) => name).filter((name) => !cluster.members.has(name));
  if (pendingNodes.length > 0)
    session.reporter.warn(
      spec.clusterName,
      `${pendingNodes.join(", ")} is down and may lack this change. Run "pulumi up" again when it is back.`,
    );
  // A new id makes Pulumi update the resources that use the connection, which then set the new nodes up.
  const hasNewNodes = joining.length > 0 || joiningBans(cib).length > 0;
  const hosts = [...spec.connection.hosts, ...(spec.quorumDevice?.connection.hosts ?? [])];
  return {
    nodes: recordNodes(survey, cluster.conf, nodes),
    trustedKeys: Object.fromEntries(Object.entries(survey.trustedKeys).filter(([host]) => hosts.includes(host))),
    membershipId: (hasNewNodes ? undefined : record?.membershipId) ?? randomBytes(8).toString("hex"),
    pendingNodes: pendingNodes.length > 0 ? pendingNodes : undefined,
  };
}
