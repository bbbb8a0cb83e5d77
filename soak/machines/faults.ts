/** Begins and ends the faults of the soak on virtual machines. */
import { basePath, cutNode, healNode, inNamespace, replaceSecondDisk, startNode, stopNode, type Lab } from "../../lab";
import { run } from "../../lab/command";
import type { Project } from "../../harness/cluster";
import { clusterNodes, deviceNode, query, waitOn } from "../../harness/machines/observe";
import type { FaultKind } from "./plan";
import { update } from "../../harness/machines/project";

export interface FaultContext {
  readonly lab: Lab;
  readonly project: Project;
  readonly cutPower: (node: string) => Promise<void>;
}

type Undo = () => Promise<unknown>;

/** Drops packets on the lab's bridge, where a reset of a machine does not end that. Returns what ends it. */
async function dropOnBridge(lab: Lab, table: string, rules: string): Promise<Undo> {
  const nft = (command: string): Promise<string> =>
    run(inNamespace(lab.namespace, ["chroot", basePath(lab.suite), "nft", command]));
  await nft(`table bridge ${table} { chain cut { type filter hook forward priority 0; ${rules}; }; }`);
  return () => nft(`delete table bridge ${table}`);
}

export const cutReplication = (lab: Lab): Promise<Undo> =>
  dropOnBridge(lab, "replication", "tcp dport 7788 drop; tcp sport 7788 drop");

/** Both nodes still reach the quorum device. */
export const cutCorosync = (lab: Lab): Promise<Undo> => dropOnBridge(lab, "corosync", "udp dport 5405 drop");

/** An earlier fault may have taken one node away. */
async function onReachableNodes(lab: Lab, script: string): Promise<void> {
  const results = await Promise.allSettled(clusterNodes.map((node) => query(lab, node, script, 20)));
  const reasons = results.flatMap((result) => (result.status === "rejected" ? String(result.reason) : []));
  if (reasons.length === results.length) throw new Error(reasons.join("\n"));
}

const onBothNodes = (lab: Lab, what: string, script: string): Promise<unknown> =>
  Promise.all(clusterNodes.map((node) => waitOn(lab, node, what, script)));

/** Each begins a fault, and returns what ends it. */
export const faults: Readonly<Record<FaultKind, (context: FaultContext, node: string) => Promise<Undo>>> = {
  async "power cut"({ lab, cutPower }, node) {
    await cutPower(node);
    return () => startNode(lab, node);
  },
  async "quick reboot"({ lab, cutPower }, node) {
    await cutPower(node);
    await startNode(lab, node);
    return () => Promise.resolve();
  },
  async "blank disk"({ lab, cutPower }, node) {
    await cutPower(node);
    replaceSecondDisk(lab.name, node);
    await startNode(lab, node);
    return () => Promise.resolve();
  },
  async "cut network"({ lab }, node) {
    await cutNode(lab, node);
    return () => healNode(lab, node);
  },
  "cut replication": ({ lab }) => cutReplication(lab),
  async standby({ lab }, node) {
    const attribute = `crm_attribute --node ${node} --name standby`;
    await onReachableNodes(lab, `${attribute} --update on`);
    return () => onBothNodes(lab, "the end of the standby", `${attribute} --update off`);
  },
  async "dead quorum device"({ lab }) {
    await stopNode(lab, deviceNode);
    return () => startNode(lab, deviceNode);
  },
  // Beside another fault it may fail, but it must do no harm.
  "up --refresh"({ project }) {
    const running = update(project, ["--refresh"]);
    return Promise.resolve(() => running);
  },
};
