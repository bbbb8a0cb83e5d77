/** Hosts that each have a view of their own of a cluster with one floating address, and the commands run against them. */
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import { run } from "../../../provider/src/cli/run";
import { PacemakerError } from "../../../provider/src/common/errors";
import type { Exec, ExecResult } from "../../../provider/src/ssh/exec";
import { createPool } from "../../../provider/src/ssh/pool";

export const ip = "192.0.2.25";

/** What a node's Pacemaker believes. */
export interface Belief {
  readonly members: readonly string[];
  readonly isQuorate: boolean;
  /** The node that runs the address. */
  readonly active?: string | undefined;
}

export interface FakeHost {
  readonly node: string;
  /** Pacemaker is stopped if this is missing. */
  readonly belief?: Belief;
  /** By default corosync agrees with the belief. */
  readonly corosync?: "hangs" | "is forbidden" | { readonly output: string };
  readonly hasAddress?: boolean;
  /** The address of its interface, its entry in corosync.conf, and the address that a Cluster has marked. */
  readonly ownAddress?: string | undefined;
  readonly corosyncAddress?: string | undefined;
  readonly unnamed?: string;
  /** Whether packets to the host vanish. */
  readonly isSilent?: boolean;
  /** A tool that fails on this host, as on a full disk. */
  readonly failingTool?: string;
}

function nodesAndResources(nodes: readonly string[], members: readonly string[], active: readonly string[]): string {
  const role = active.length > 0 ? 'role="Started" active="true"' : 'role="Stopped" active="false"';
  return (
    `<nodes>${nodes.map((name) => `<node name="${name}" online="${members.includes(name)}" type="member"/>`).join("")}</nodes>` +
    `<resources><resource id="ip" resource_agent="ocf:heartbeat:IPaddr2" ${role} managed="true" failed="false">` +
    `${active.map((name) => `<node name="${name}"/>`).join("")}</resource></resources>`
  );
}

export function statusXml(nodes: readonly string[], { members, isQuorate, active }: Belief): string {
  return (
    `<pacemaker-result api-version="2.25"><summary><current_dc present="true" name="${members.at(-1)}" with_quorum="${isQuorate}"/>` +
    `<cluster_options stonith-enabled="false"/></summary>${nodesAndResources(nodes, members, active ? [active] : [])}</pacemaker-result>`
  );
}

function cibXml(nodes: readonly string[]): string {
  return (
    `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>` +
    `<nodes>${nodes.map((name, index) => `<node id="${index + 1}" uname="${name}"/>`).join("")}</nodes>` +
    `<resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="options">` +
    `<nvpair id="option" name="ip" value="${ip}"/></instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`
  );
}

/** Two nodes have `two_node`, so each of them has quorum alone. */
export const votesNeeded = (count: number): number => (count === 2 ? 1 : Math.floor(count / 2) + 1);

export function votesText(nodes: readonly string[], local: string, { members, isQuorate }: Belief): string {
  const rows = members.map((name, index) => `   ${index + 1}   1 ${name}${name === local ? " (local)" : ""}\n`);
  return (
    `Quorate: ${isQuorate ? "Yes" : "No"}\nExpected votes: ${nodes.length}\nTotal votes: ${members.length}\n` +
    `Quorum: ${votesNeeded(nodes.length)}\nFlags: ${isQuorate ? "Quorate" : ""}\n${rows.join("")}`
  );
}

const printed = (stdout: string): ExecResult => ({ code: 0, stdout, stderr: "" });
const failed = (code: number): ExecResult => ({ code, stdout: "", stderr: "It has failed." });

async function failAfter(seconds: number, error: PacemakerError): Promise<never> {
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  throw error;
}

function execOn(host: FakeHost, nodes: readonly string[]): Exec {
  const { node, belief, corosync, hasAddress, ownAddress, corosyncAddress, unnamed } = host;
  const conf = corosyncAddress
    ? ["nodelist {", "node {", `name: ${node}`, `ring0_addr: ${corosyncAddress}`, "}", "}"]
    : [];
  const files = [...conf.map((line) => `\nconf ${line}`), unnamed ? `\nunnamed ${unnamed}` : ""].join("");
  return async (argv, { stdin = "", timeoutSeconds = 30 } = {}) => {
    const tool = argv[0]!.split("/").at(-1)!;
    if (tool === host.failingTool) return failed(1);
    if (tool.startsWith("corosync-")) {
      if (corosync === "hangs") return failAfter(timeoutSeconds, new PacemakerError("timeout", `${tool} was stopped`));
      if (typeof corosync === "object") return printed(corosync.output);
      return belief && !corosync ? printed(votesText(nodes, node, belief)) : failed(1);
    }
    const held = hasAddress ? [ip] : [];
    const links = [
      { ifname: "eth0", addr_info: held.concat(ownAddress ?? []).map((local) => ({ local, prefixlen: 24 })) },
    ];
    if (argv.join(" ").includes("uname -n")) return printed(`${node}.example.org\n${JSON.stringify(links)}${files}`);
    if (stdin.includes("network.survey"))
      return printed(JSON.stringify({ report: { [ip]: { interface: "eth0" } }, held }));
    if (!belief) return failed(102);
    const { members, active } = belief;
    // In the simulation of a failure, every member could take the address.
    const simulation =
      `<pacemaker-result><cluster_status>${nodesAndResources(nodes, members, active ? [active] : [])}</cluster_status><actions/>` +
      `<revised_cluster_status>${nodesAndResources(nodes, members, members)}</revised_cluster_status></pacemaker-result>`;
    const outputs: Record<string, string> = {
      crm_node: node,
      crm_mon: statusXml(nodes, belief),
      cibadmin: cibXml(nodes),
      crm_simulate: simulation,
    };
    return tool in outputs ? printed(outputs[tool]!) : failed(1);
  };
}

/** Runs a command with the hosts in the given order, and returns its exit code and its standard output. */
export async function runOn(hosts: readonly FakeHost[], ...argv: string[]): Promise<string> {
  const nodes = hosts.map(({ node }) => node).sort();
  const addressOf = ({ node }: FakeHost): string => `${node}.invalid`;
  const openHost: OpenHost = async (_connection, address) => {
    const host = hosts.find((one) => addressOf(one) === address)!;
    if (host.isSilent) return failAfter(5, new PacemakerError("connect", "A host does not answer."));
    return { address, label: address, exec: execOn(host, nodes) };
  };
  let stdout = "";
  const code = await run(
    [...argv, ...hosts.flatMap((host) => ["--host", addressOf(host)])],
    { out: (text) => (stdout += text), err: () => undefined },
    { ...createPool(), openHost },
  );
  return `${code} ${stdout.trim()}`;
}
