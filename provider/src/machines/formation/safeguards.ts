/**
 * Keeps the cluster's ports closed to all but the nodes, and needrestart away from the cluster's services, on the machines
 * that a Cluster has formed. During a change, the rules admit both the former and the planned nodes.
 */
import { isIP } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { findRoutes } from "../setup/firewall";
import { pcsdPort, type ClosedPort } from "../setup/ports";
import { installSafeguards, removeSafeguards, allFinished, type Machine } from "../setup/scripts";
import { linkPort } from "../../pacemaker/model/corosync/conf";
import { declaredOptions } from "../../pacemaker/model/corosync/options";
import { describePorts, renderPortRules, type PortRules } from "../model/portRules";
import { isLoopback } from "./plan/checks";
import type { PlannedNode } from "./plan/spec";
import type { Step } from "./plan/steps";
import { answeringNodes, isOwnCluster, type Survey } from "./survey";

/** The port of the HA cluster exporter, which shows the cluster's status without a login. */
const exporterPort = 9664;

export interface SafeguardPlan {
  /** By node name: the former and the planned nodes that answer. */
  readonly machines: ReadonlyMap<string, Machine>;
  readonly during: PortRules;
  readonly after: PortRules;
}

/** The nodes and the options with which corosync runs at some point of a change. */
interface Layout {
  readonly nodes: readonly Pick<PlannedNode, "addresses">[];
  readonly options: ReadonlyMap<string, string>;
}

/** Returns undefined for an adopted cluster. It changes nothing. */
export async function planSafeguards(
  survey: Survey,
  nodes: readonly PlannedNode[],
  steps: readonly Step[],
): Promise<SafeguardPlan | undefined> {
  if (!isOwnCluster(survey)) return undefined;
  const { spec, conf } = survey;
  const last: Layout = steps.at(-1)?.conf ?? conf ?? { nodes, options: declaredOptions(spec) };
  const layouts = [conf ?? last, ...steps.map((step) => step.conf), last];
  const machines = answeringNodes(survey, nodes);
  const corosyncAddresses = (some: readonly Layout[]): string[] =>
    some.flatMap((layout) => layout.nodes.flatMap(({ addresses }) => addresses));
  const sshAddresses = spec.connection.hosts.filter((host) => isIP(host) !== 0);
  const routes = await allFinished(
    [...machines.values()].map(async ({ host }) => ({
      isStaying: nodes.some((node) => node.host === host.address),
      found: await findRoutes(host, [...corosyncAddresses(layouts), ...sshAddresses]),
    })),
  );
  const rulesFor = (some: readonly Layout[], senders: typeof routes): PortRules => {
    const listed = corosyncAddresses(some);
    const found = senders.flatMap((sender) => sender.found);
    const addresses = [
      ...listed,
      ...found.filter(({ given }) => listed.includes(given)).map(({ address }) => address),
      // pcs sends from the address that the kernel chooses, which need not be one of corosync's.
      ...found.flatMap(({ given, localAddress }) =>
        listed.includes(given) || sshAddresses.includes(given) ? (localAddress ?? []) : [],
      ),
    ];
    return {
      tcpPorts: [pcsdPort, exporterPort].filter((port) => port !== spec.connection.port),
      udpPorts: some.flatMap(({ nodes: all, options }) =>
        all.flatMap((node) => node.addresses.map((_, link) => linkPort(options, link))),
      ),
      nodeAddresses: addresses.map((one) => one.split("%")[0]!).filter((one) => isIP(one) !== 0 && !isLoopback(one)),
      allowed: spec.allowFrom ?? [],
    };
  };
  const staying = routes.filter(({ isStaying }) => isStaying);
  return { machines, during: rulesFor(layouts, routes), after: rulesFor([last], staying) };
}

const hasRules = ({ facts }: Machine, rules: PortRules): boolean => facts.portRules === renderPortRules(rules);

/** Returns the ports on which the present rules may shut out a node of this change. */
export function portsClosedByRules(plan: SafeguardPlan | undefined): ClosedPort[] {
  if (!plan) return [];
  const { machines, during } = plan;
  const ports = [`${pcsdPort}/tcp` as const, ...during.udpPorts.map((port) => `${port}/udp` as const)];
  const admitsAll = ({ facts: { portRules } }: Machine): boolean =>
    portRules === undefined || during.nodeAddresses.every((one) => portRules.split(/[\s,]+/).includes(one));
  return [...machines].flatMap(([node, machine]) => (admitsAll(machine) ? [] : ports.map((port) => ({ node, port }))));
}

async function install({ session, spec }: Survey, machines: Iterable<Machine>, rules: PortRules): Promise<void> {
  await allFinished(
    [...machines].map(async ({ host }) => {
      const refusal = await installSafeguards(host, renderPortRules(rules));
      if (refusal !== undefined)
        session.reporter.warn(
          spec.clusterName,
          `${host.address} cannot close the cluster's ports, because nftables does not work there. Until it does, let ` +
            `another firewall admit only the nodes to them.\n${refusal}`,
        );
    }),
  );
}

/** Call it before a daemon is installed or started, and before a node gets another address or port. */
export async function beginSafeguards(survey: Survey, plan: SafeguardPlan | undefined): Promise<void> {
  if (plan) await install(survey, plan.machines.values(), plan.during);
}

/**
 * Call it when the change has taken effect.
 *
 * @param members by node name: the nodes that the cluster now has, as far as they answer
 */
export async function finishSafeguards(
  survey: Survey,
  plan: SafeguardPlan | undefined,
  members: ReadonlyMap<string, Machine>,
): Promise<void> {
  if (!plan) return;
  // A former host may be a node under another of its addresses.
  const isNode = ({ facts }: Machine): boolean =>
    [...members.values()].some((member) => isDeepStrictEqual(member.facts.addresses, facts.addresses));
  await endSafeguards(
    survey,
    [...survey.machines.values()].filter((machine) => !isNode(machine)),
  );
  await install(survey, members.values(), plan.after);
}

/** Removes the rules and the exclusions from these machines, unless another Cluster has formed the machine since. */
export async function endSafeguards(survey: Survey, machines: readonly Machine[]): Promise<void> {
  const isOurs = ({ host, facts }: Machine): boolean =>
    facts.owner === undefined || (survey.isOwned && !survey.foreign.has(host.address));
  await allFinished(machines.filter(isOurs).map(({ host }) => removeSafeguards(host)));
}

/** Returns the ends of sentences that start with "this change will". */
export function describeSafeguards(plan: SafeguardPlan | undefined): string[] {
  if (!plan) return [];
  const { machines, after } = plan;
  const hostsWhere = (isAffected: (machine: Machine) => boolean): string =>
    [...machines.values()]
      .filter(isAffected)
      .map(({ host }) => host.address)
      .sort()
      .join(", ");
  const withoutRules = hostsWhere((machine) => !machine.facts.keepsPortRules || !hasRules(machine, after));
  const withoutExclusions = hostsWhere(({ facts }) => !facts.hasRestartExclusions);
  const others =
    after.allowed.length > 0
      ? ` and ${after.allowed.map(({ address }) => address).join(", ")}`
      : ` ("allowFrom" admits others, such as a monitoring host)`;
  return [
    ...(withoutRules ? [`close ${describePorts(after)} on ${withoutRules} to all but the nodes${others}`] : []),
    ...(withoutExclusions ? [`keep needrestart from restarting the cluster's services on ${withoutExclusions}`] : []),
  ];
}

/** Returns the drift with the nodes that lack the rules or the exclusions. */
export async function withSafeguardDrift(
  survey: Survey,
  nodes: readonly PlannedNode[],
  drift: Record<string, string[]>,
): Promise<Record<string, string[]>> {
  const plan = await planSafeguards(survey, nodes, []);
  if (!plan) return drift;
  // Only a node itself can say from which addresses it sends.
  const isComplete = nodes.every(({ name }) => plan.machines.has(name));
  const found = [...plan.machines].flatMap(([node, machine]): [string, string[]][] => {
    const { keepsPortRules, hasRestartExclusions } = machine.facts;
    const differences = [
      ...(keepsPortRules ? [] : ["the rules that close the cluster's ports are not in force"]),
      ...(keepsPortRules && isComplete && !hasRules(machine, plan.after)
        ? ["the rules that close the cluster's ports are out of date"]
        : []),
      ...(hasRestartExclusions ? [] : ["needrestart's exclusions are missing"]),
    ];
    return differences.length > 0 ? [[node, [...(drift[node] ?? []), ...differences]]] : [];
  });
  return { ...drift, ...Object.fromEntries(found) };
}
