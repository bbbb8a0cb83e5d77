/** Runs the actions of replica.sh on a node, as root. */
import { readNodeScript } from "../../common/nodeScripts";
import { withRootLock } from "../../node/rootLock";
import type { DiskSpec } from "../../pacemaker/model/drbd/config";
import { parseReplicaFacts, type ReplicaFacts } from "../../pacemaker/model/drbd/facts";
import { outputOf } from "../setup/scripts";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { parseToolOutput } from "../../pacemaker/nodes/nodeSet";

/** Long enough to write the metadata and the file system of a large disk. */
const actionTimeoutSeconds = 600;

export function fenceHandlerText(): string {
  return `# Installed by pulumi-pacemaker. Do not edit.\n${withRootLock(readNodeScript(__dirname, "fence.sh"))}`;
}

export async function runReplicaAction(
  { host }: Pick<ClusterNode, "host">,
  { name, port, disk }: DiskSpec,
  [action, ...args]: readonly [string, ...string[]],
  stdin = "",
): Promise<string> {
  const reads = action === "inspect";
  const result = await host.exec(
    ["/bin/sh", "-c", readNodeScript(__dirname, "replica.sh"), "sh", action, name, String(port), disk, ...args],
    { rights: "root", reads, stdin, timeoutSeconds: reads ? 30 : actionTimeoutSeconds },
  );
  return outputOf(host, `${action} ${name}`, result);
}

/** @param formerBytes the size that the state has for the disk */
export async function inspectReplica(
  clusterNode: ClusterNode,
  spec: DiskSpec,
  formerBytes: number | undefined,
): Promise<ReplicaFacts> {
  const output = await runReplicaAction(clusterNode, spec, ["inspect", ...(formerBytes ? [String(formerBytes)] : [])]);
  return parseToolOutput(clusterNode, "the check of the disk", output, parseReplicaFacts);
}
