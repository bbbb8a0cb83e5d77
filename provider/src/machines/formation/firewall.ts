/** Lets the nodes of a change through the firewalls. closePorts.ts closes the ports that `openFirewall` has opened. */
import { inspectFirewall, noteOpenFirewall, openRule, shareRule } from "../setup/firewall";
import { checkPorts, pcsdPort, type ClosedPort, type PortCheck } from "../setup/ports";
import { allFinished, type Machine } from "../setup/scripts";
import { linkPort, qnetdPort } from "../../pacemaker/model/corosync/conf";
import { declaredOptions } from "../../pacemaker/model/corosync/options";
import {
  describeRules,
  isListed,
  isSameRule,
  rulesFor,
  type FirewallFacts,
  type FirewallRule,
  type Port,
} from "../model/firewall";
import type { PlannedNode } from "./plan/spec";
import type { Step } from "./plan/steps";
import { beginSafeguards, planSafeguards, portsClosedByRules, type SafeguardPlan } from "./safeguards";
import { answeringNodes, declaredDevice, type Survey } from "./survey";

/** What has to change in the firewalls of one machine. */
export interface Opening {
  readonly machine: Machine;
  /** Undefined for the quorum device. */
  readonly node: string | undefined;
  readonly missing: readonly FirewallRule[];
  /** The rules that were added for another cluster. They must stay when that one is destroyed. */
  readonly shared: readonly FirewallRule[];
}

export interface FirewallPlan {
  readonly openings: readonly Opening[];
  /** Undefined for an adopted cluster. */
  readonly safeguards?: SafeguardPlan | undefined;
  /** The check that follows the opening. */
  readonly check: PortCheck;
}

/** The nodes and the options with which corosync runs at some point of a change. */
interface Layout {
  readonly nodes: readonly Pick<PlannedNode, "name" | "addresses">[];
  readonly options: ReadonlyMap<string, string>;
}

interface Traffic {
  readonly port: Port;
  readonly senders: readonly string[];
}

export const devicePort: Port = `${qnetdPort}/tcp`;

/** Returns what a node receives from the others. pcs uses the addresses of the first link. */
export function trafficTo(name: string, { nodes, options }: Layout): Traffic[] {
  const own = nodes.find((node) => node.name === name);
  if (!own) return [];
  const sendersOn = (link: number): string[] =>
    nodes.flatMap((node) => (node === own ? [] : (node.addresses[link] ?? [])));
  return [
    { port: `${pcsdPort}/tcp`, senders: sendersOn(0) },
    ...own.addresses.map((_, link): Traffic => ({ port: `${linkPort(options, link)}/udp`, senders: sendersOn(link) })),
  ];
}

/** Finds the rules that the machines lack for this change and after it. It changes nothing. */
export async function findOpenings(
  survey: Survey,
  nodes: readonly PlannedNode[],
  steps: readonly Step[],
): Promise<Opening[]> {
  const { spec, conf, deviceMachine } = survey;
  if (!spec.openFirewall) return [];
  // A node may join before the port changes, and one that leaves may first restart with the new port.
  const layouts: Layout[] = [
    ...steps.filter(({ kind }) => kind === "join" || kind === "restart").map((step) => step.conf),
    steps.at(-1)?.conf ?? conf ?? { nodes, options: declaredOptions(spec) },
  ];
  const deviceAddress = declaredDevice(spec)?.address;
  const inspected = await allFinished(
    [...answeringNodes(survey, nodes)].map(async ([node, machine]) => {
      const traffic = layouts.flatMap((layout) => trafficTo(node, layout));
      const addresses = traffic.flatMap(({ senders }) => senders).concat(deviceAddress ?? []);
      return { node, machine, traffic, facts: await inspectFirewall(machine.host, addresses) };
    }),
  );
  const openings = inspected.map(({ node, machine, traffic, facts }): Opening => {
    return { node, machine, ...findRules(spec.clusterName, facts, traffic) };
  });
  if (deviceMachine) {
    // The nodes may reach the device over a network that corosync does not use.
    const senders = inspected
      .flatMap(({ facts }) => facts.routes)
      .flatMap(({ given, localAddress }) => (given === deviceAddress ? (localAddress ?? []) : []));
    const facts = await inspectFirewall(deviceMachine.host, senders);
    const rules = findRules(spec.clusterName, facts, [{ port: devicePort, senders }]);
    openings.push({ node: undefined, machine: deviceMachine, ...rules });
  }
  return openings.filter(({ missing, shared }) => missing.length + shared.length > 0);
}

/** A rule that exists and is not recorded belongs to an operator, and is neither missing nor shared. */
function findRules(
  clusterName: string,
  facts: FirewallFacts,
  traffic: readonly Traffic[],
): Pick<Opening, "missing" | "shared"> {
  const rules = traffic
    .flatMap(({ port, senders }) => rulesFor(facts, port, senders))
    .filter((rule, index, all) => all.findIndex((other) => isSameRule(rule, other)) === index);
  const isShared = (rule: FirewallRule): boolean => {
    const users = facts.recorded.filter((other) => isSameRule(rule, other)).map((other) => other.clusterName);
    return users.length > 0 && !users.includes(clusterName);
  };
  return {
    missing: rules.filter((rule) => !isListed(facts, rule)),
    shared: rules.filter((rule) => isListed(facts, rule) && isShared(rule)),
  };
}

/**
 * Plans the openings, and checks the paths that do not depend on them. It changes nothing.
 *
 * @throws PacemakerError (conflict) as `checkPorts` does.
 */
export async function planFirewalls(
  survey: Survey,
  nodes: readonly PlannedNode[],
  steps: readonly Step[],
  ports: PortCheck,
): Promise<FirewallPlan> {
  const openings = await findOpenings(survey, nodes, steps);
  const check: PortCheck = {
    ...ports,
    listedNodes: steps.flatMap(({ kind, conf }) => (kind === "join" ? conf.nodes : [])),
    opensFirewall: survey.spec.openFirewall,
  };
  const plan = { openings, safeguards: await planSafeguards(survey, nodes, steps), check };
  await checkPorts(check, closedPorts(plan));
  return plan;
}

const closedPorts = ({ openings, safeguards }: FirewallPlan): ClosedPort[] => [
  ...openings.flatMap(({ node, missing }) =>
    missing.filter(({ place }) => place !== "permanent").map(({ port }) => ({ node, port })),
  ),
  ...portsClosedByRules(safeguards),
];

/** @throws PacemakerError (conflict) if a path is still blocked. The rules then stay, and are recorded. */
export async function openPorts(survey: Survey, plan: FirewallPlan): Promise<void> {
  const { spec } = survey;
  const { openings, safeguards, check } = plan;
  await beginSafeguards(survey, safeguards);
  await allFinished(
    openings.map(async ({ machine: { host }, missing, shared }) => {
      for (const rule of shared) await shareRule(host, rule, spec.clusterName);
      for (const rule of missing) await openRule(host, rule, spec.clusterName);
    }),
  );
  if (closedPorts(plan).length > 0) await checkPorts(check);
}

/** Lets a ReplicatedDisk on these nodes follow `openFirewall`. */
export async function shareFirewallChoice({ spec, formerSpec }: Survey, machines: Iterable<Machine>): Promise<void> {
  if (!spec.openFirewall && !formerSpec?.openFirewall) return;
  await allFinished(
    [...machines].map(({ host }) => noteOpenFirewall(host, spec.clusterName, spec.openFirewall === true)),
  );
}

/** Returns the ends of sentences that start with "this change will". */
export function describeOpenings({ openings }: FirewallPlan): string[] {
  return openings
    .filter(({ missing }) => missing.length > 0)
    .map(({ machine, missing }) => `open ${describeRules(missing)} on ${machine.host.address}`);
}

/** Returns the drift with the rules that are missing. Those of the quorum device are listed under its host. */
export async function withFirewallDrift(
  survey: Survey,
  nodes: readonly PlannedNode[],
  drift: Record<string, string[]>,
): Promise<Record<string, string[]>> {
  const found = (await findOpenings(survey, nodes, []))
    .filter(({ missing }) => missing.length > 0)
    .map(({ machine, node = machine.host.address, missing }): [string, string[]] => [
      node,
      [...(drift[node] ?? []), `its firewall lacks a rule for ${describeRules(missing)}`],
    ]);
  return { ...drift, ...Object.fromEntries(found) };
}
