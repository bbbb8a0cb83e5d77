/** Reads the status of a lab's cluster, and waits until it is healthy. */

import { leaderOf } from "./cgroups";
import { captureOnNode, portsOf } from "./containers";
import { containersAmong, virtualAmong, type LabPlan, type NodePlan } from "./plan";
import { findSilentMachine } from "./virtual/boot";
import { waitUntil, type WaitOptions } from "./wait";

export interface ClusterView {
  quorum: boolean;
  dc?: string;
  online: string[];
  /** The ids of the active resources, including orphans. */
  active: string[];
  /** The active resources that are blocked because their stop has failed. */
  blocked: string[];
}

function attributes(tag: string): Map<string, string> {
  const found = [...tag.matchAll(/([\w-]+)="([^"]*)"/g)];
  return new Map(found.map(([, name, value]) => [name ?? "", value ?? ""]));
}

/** Reads `crm_mon --output-as=xml`. */
export function parseCrmMon(xml: string): ClusterView {
  const tags = (name: string) => [...xml.matchAll(new RegExp(`<${name} [^>]*>`, "g"))].map(([tag]) => attributes(tag));
  const dc = tags("current_dc")[0];
  const active = tags("resource").filter((resource) => resource.get("active") === "true");
  const id = (tag: Map<string, string>) => tag.get("id") ?? "";
  return {
    quorum: dc?.get("with_quorum") === "true",
    dc: dc?.get("name"),
    online: tags("node")
      .filter((node) => node.get("online") === "true")
      .filter((node) => node.get("pending") !== "true")
      .map((node) => node.get("name") ?? ""),
    active: active.map(id),
    blocked: active.filter((tag) => tag.get("blocked") === "true").map(id),
  };
}

/** The cluster as one node sees it; undefined while Pacemaker does not answer there. */
export async function viewFrom(lab: string, node: string): Promise<ClusterView | undefined> {
  if (leaderOf(lab, node) === undefined) return undefined;
  const result = await captureOnNode(lab, node, ["crm_mon", "--one-shot", "--inactive", "--output-as=xml"], {
    timeoutMs: 5_000,
  });
  return result.code === 0 ? parseCrmMon(result.stdout) : undefined;
}

const services = new Map([
  [22, "sshd"],
  [2224, "pcsd"],
  [25, "Postfix"],
]);

/** Describes the first node that is down or does not listen on one of the ports, if there is one. */
export function findSilentNode(lab: string, nodes: readonly NodePlan[], ports: readonly number[]): string | undefined {
  for (const node of nodes) {
    if (leaderOf(lab, node.name) === undefined) {
      return `${node.name} is down`;
    }
    const open = portsOf(lab, node.name);
    const silent = ports.find((port) => !open.has(port));
    if (silent !== undefined) {
      return `${services.get(silent)} does not answer on ${node.name}`;
    }
  }
  return undefined;
}

/** Describes the first problem of a running lab. The nodes of a lab that came up without a cluster need only sshd. */
export async function findMissingInUse({ name, nodes, stage }: LabPlan): Promise<string | undefined> {
  for (const node of virtualAmong(nodes)) {
    const silent = await findSilentMachine(name, node);
    if (silent !== undefined) return silent;
  }
  // Port 25 is not checked, because the cluster or a test may have stopped Postfix. `reset` starts it again.
  return stage ? findSilentNode(name, containersAmong(nodes), [22]) : findMissing(name, nodes, [22, 2224]);
}

/** Describes the first problem of the lab, or returns undefined if it is healthy. */
export async function findMissing(
  lab: string,
  nodes: readonly NodePlan[],
  ports: readonly number[] = [...services.keys()],
): Promise<string | undefined> {
  const silent = findSilentNode(lab, nodes, ports);
  if (silent !== undefined) return silent;
  // The nodes are queried in turn, because parallel queries slow down nodes that are still starting.
  for (const node of nodes) {
    const view = await viewFrom(lab, node.name);
    if (!view) return `Pacemaker does not answer on ${node.name}`;
    if (!view.quorum) return `${node.name} sees no partition with quorum`;
    const offline = nodes.find((other) => !view.online.includes(other.name));
    if (offline) return `${offline.name} is not online for ${node.name}`;
  }
  return undefined;
}

export function waitHealthy(
  lab: string,
  nodes: readonly NodePlan[],
  options: WaitOptions,
  ports?: readonly number[],
): Promise<void> {
  return waitUntil(
    "a partition with quorum, all nodes online and their services answering",
    () => findMissing(lab, nodes, ports),
    { intervalMs: 150, ...options },
  );
}
