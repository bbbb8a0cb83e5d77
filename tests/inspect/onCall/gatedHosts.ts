/** Hosts that each have a view of their own of a stack with `waitForQuorum: false`, and the commands run against them. */
import type { OpenHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import { run } from "../../../provider/src/cli/run";
import { PacemakerError } from "../../../provider/src/common/errors";
import type { Exec } from "../../../provider/src/ssh/exec";
import { createPool } from "../../../provider/src/ssh/pool";
import { gatedStack } from "../lint/gateCases";
import { cibText } from "../lint/given";
import { ip, votesNeeded, votesText, type Belief } from "./fakeHosts";

export interface GatedHost {
  readonly node: string;
  /** Pacemaker has died if this is missing. */
  readonly belief?: Omit<Belief, "isQuorate"> & { readonly gate?: string };
  /** By default the node has the address if its Pacemaker runs it there. */
  readonly hasAddress?: boolean;
  readonly isOff?: boolean;
  /** The outcome of an intake test that runs on this host. */
  readonly outcome?: string;
}

function stateXml(nodes: readonly string[], members: readonly string[], active: readonly string[]): string {
  const resource = (id: string, agent: string, on: readonly string[]): string =>
    `<resource id="${id}" resource_agent="${agent}" role="${on.length > 0 ? "Started" : "Stopped"}" active="${on.length > 0}" ` +
    `managed="true" failed="false">${on.map((name) => `<node name="${name}"/>`).join("")}</resource>`;
  const clone = (id: string, agent: string): string =>
    `<clone id="${id}-clone">${members.map((node) => resource(id, agent, [node])).join("")}</clone>`;
  return (
    `<nodes>${nodes.map((name) => `<node name="${name}" online="${members.includes(name)}" type="member"/>`).join("")}</nodes>` +
    `<resources>${resource("ip", "ocf:heartbeat:IPaddr2", active)}${resource("mail_gate", "ocf:pulumi-pacemaker:mail_gate", active)}` +
    `${clone("mail", "systemd:postfix@-")}${clone("mail_check", "ocf:pulumi-pacemaker:mail_check")}</resources>`
  );
}

export function gatedStatusXml(nodes: readonly string[], { members, active }: Omit<Belief, "isQuorate">): string {
  const isQuorate = members.length >= votesNeeded(nodes.length);
  const state = stateXml(nodes, members, active ? [active] : []);
  return (
    `<pacemaker-result api-version="2.25"><summary><current_dc present="true" name="${members.at(-1)}" with_quorum="${isQuorate}"/>` +
    `<cluster_options stonith-enabled="false" no-quorum-policy="ignore"/></summary>${state}</pacemaker-result>`
  );
}

function execOn({ node, belief, hasAddress, outcome = "answered" }: GatedHost, nodes: readonly string[]): Exec {
  const answer = (argv: readonly string[], stdin: string): string | undefined => {
    const held = (hasAddress ?? belief?.active === node) ? [ip] : [];
    const links = [{ ifname: "eth0", addr_info: held.map((local) => ({ local, prefixlen: 24 })) }];
    if (argv[0] === "/bin/sh" && argv.join(" ").includes("uname -n")) return `${node}\n${JSON.stringify(links)}`;
    if (stdin.includes("network.survey")) return JSON.stringify({ report: { [ip]: { interface: "eth0" } }, held });
    if (stdin.includes("intake.")) return JSON.stringify({ outcome, port: 25 });
    if (!belief) return undefined;
    const { members, active, gate } = belief;
    const isQuorate = members.length >= votesNeeded(nodes.length);
    const state = stateXml(nodes, members, active ? [active] : []);
    const attributes = Object.fromEntries(gate ? members.map((member) => [member, { mail_check_gate: gate }]) : []);
    const outputs: Record<string, string> = {
      "corosync-quorumtool": votesText(nodes, node, { members, isQuorate }),
      crm_node: node,
      crm_mon: gatedStatusXml(nodes, belief),
      cibadmin: cibText({ ...gatedStack(), count: nodes.length, failures: attributes }),
      // In the simulation of a failure, every member could take the address.
      crm_simulate:
        `<pacemaker-result><cluster_status>${state}</cluster_status><allocations>${nodes
          .flatMap((name) => ["ip", "mail_gate"].map((id) => [id, name, active ? "0" : "-INFINITY"]))
          .map(
            ([id, name, score]) =>
              `<node_weight function="pcmk__native_allocate" id="${id}" node="${name}" score="${score}"/>`,
          )
          .join("")}</allocations><actions/>` +
        `<revised_cluster_status>${stateXml(nodes, members, members)}</revised_cluster_status></pacemaker-result>`,
    };
    return outputs[argv[0]!.split("/").at(-1)!];
  };
  return async (argv, { stdin = "" } = {}) => {
    const stdout = answer(argv, stdin);
    return stdout === undefined
      ? { code: belief ? 1 : 102, stdout: "", stderr: "It has failed." }
      : { code: 0, stdout, stderr: "" };
  };
}

/** The address of each host is its name with ".invalid". */
export function transportTo(hosts: readonly GatedHost[]): OpenHost {
  const nodes = hosts.map(({ node }) => node).sort();
  return async (_connection, address) => {
    const host = hosts.find(({ node }) => `${node}.invalid` === address)!;
    if (host.isOff) throw new PacemakerError("connect", "A host does not answer.");
    return { address, label: address, exec: execOn(host, nodes) };
  };
}

/** Runs a command, and returns its exit code and all that it has printed, with single spaces. */
export async function runOnGated(hosts: readonly GatedHost[], ...argv: string[]): Promise<string> {
  const openHost = transportTo(hosts);
  let printed = "";
  const print = (text: string): void => void (printed += text);
  const words = [...argv, ...hosts.flatMap(({ node }) => ["--host", `${node}.invalid`])];
  const code = await run(words, { out: print, err: print }, { ...createPool(), openHost });
  return `${code} ${printed.replace(/\s+/g, " ").trim()}`;
}
