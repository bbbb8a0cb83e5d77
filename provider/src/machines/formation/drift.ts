/** Compares the machines, the corosync addresses and the quorum device of an existing cluster with the declaration. */
import { isDeepStrictEqual } from "node:util";
import { isIP } from "node:net";
import { missingPackages } from "../setup/packages";
import { allFinished, runAction, type Machine } from "../setup/scripts";
import { CorosyncConf, findStartRefusal, type CorosyncDevice } from "../../pacemaker/model/corosync/conf";
import { declaredOptions, setupDefaults } from "../../pacemaker/model/corosync/options";
import type { ClusterSpec, PlannedNode } from "./plan/spec";
import { declaredWatchdog, findWatchdogDrift } from "./plan/watchdog";
import { declaredDevice, deviceServerPackage, memberMachines, sshAddress, type Survey } from "./survey";
import { findAddressFault, includesAddress, type AddressFault } from "../../pacemaker/model/corosync/addressFaults";
import { isLoopback } from "./plan/checks";

/** Returns the differences by node name. Nodes without any, and nodes that are down, are left out. */
export function findDrift(survey: Survey, conf: CorosyncConf, nodes: readonly PlannedNode[]): Record<string, string[]> {
  const entries = nodes.map((node) => [node.name, findNodeDrift(survey, conf, node, nodes)] as const);
  return Object.fromEntries(entries.filter(([, found]) => found.length > 0));
}

export const formatDrift = (drift: Record<string, string[]>): string =>
  Object.entries(drift)
    .map(([node, differences]) => `- ${node}: ${differences.join("; ")}`)
    .join("\n");

function findNodeDrift(
  { spec, machines, members, failures }: Survey,
  clusterConf: CorosyncConf,
  { host, name, addresses }: PlannedNode,
  nodes: readonly PlannedNode[],
): string[] {
  const machine = machines.get(host);
  if (failures.get(host)?.kind === "trust") return ["its host key has changed"];
  if (!machine) return [];
  if (!members.has(host)) return ["it is not a node of the cluster"];
  const conf = new CorosyncConf(machine.facts.conf!);
  const present = conf.options;
  const wanted = conf.withOptions(declaredOptions(spec)).options;
  const listed = conf.node(name)?.addresses ?? [];
  const device = declaredDevice(spec);
  const differences = [
    ...[...declaredOptions(spec)]
      .filter(([path]) => present.get(path) !== wanted.get(path))
      .map(([path, value]) => `${path} is ${present.get(path) ?? "not set"} instead of ${value}`),
    ...(isDeepStrictEqual(listed, addresses)
      ? []
      : [`its addresses are ${listed.join(", ")} instead of ${addresses.join(", ")}`]),
    ...(isDeepStrictEqual(conf.device, device)
      ? []
      : [`the quorum device is ${formatDevice(conf.device)} instead of ${formatDevice(device)}`]),
    ...conf.nodes
      .filter((other) => !nodes.some((node) => node.name === other.name))
      .map((other) => `its corosync.conf has the undeclared node ${other.name}`),
  ];
  if (differences.length === 0 && conf.text !== clusterConf.text)
    differences.push("its corosync.conf differs from that of the other nodes");
  const refusal = findStartRefusal(conf);
  if (refusal) differences.push(`corosync cannot start from its corosync.conf: ${refusal.cause}`);
  return [...differences, ...findMachineDrift(spec, machine)];
}

function findMachineDrift(spec: ClusterSpec, machine: Machine): string[] {
  const watchdog = declaredWatchdog(spec);
  return [
    ...(watchdog ? findWatchdogDrift(machine.facts, watchdog) : []),
    ...missingPackages(machine, spec.packages ?? []).map((name) => `the package ${name} is not installed`),
    ...unitsWithOtherBootSetting(spec, machine).map(
      (unit) => `${unit} ${spec.startOnBoot ? "does not start" : "starts"} at boot`,
    ),
    ...(machine.facts.pending ? ["a change was interrupted"] : []),
  ];
}

function unitsWithOtherBootSetting({ startOnBoot }: ClusterSpec, { facts }: Machine): string[] {
  return ["corosync", "pacemaker"].filter((unit) => facts.enabledUnits.has(unit) !== startOnBoot);
}

const formatDevice = (device: CorosyncDevice | undefined): string =>
  device ? `${device.address} (${device.algorithm})` : "none";

/** Returns the options in corosync.conf that neither the program nor `pcs cluster setup` has set, by path. */
export function findUndeclaredOptions(declared: ReadonlyMap<string, string>, conf: CorosyncConf): Map<string, string> {
  return new Map([...conf.options].filter(([path, value]) => !declared.has(path) && setupDefaults[path] !== value));
}

/**
 * Returns the drift with that of the device's host, and with the nodes that lack its vote. A host that is down is only
 * reported, because an update could not change that. An adoption does not count any of this as a difference.
 */
export function withDeviceDrift(survey: Survey, drift: Record<string, string[]>): Record<string, string[]> {
  const { spec, conf, failures, deviceMachine, session } = survey;
  const [host] = spec.quorumDevice?.connection.hosts ?? [];
  if (host === undefined || !conf?.device) return drift;
  const failure = failures.get(host);
  if (failure?.kind === "trust") return { ...drift, [host]: ["the host key of the quorum device has changed"] };
  const withoutVote = [...memberMachines(survey)]
    .filter(([, { facts }]) => facts.activeUnits.has("corosync") && !facts.hasDeviceVote)
    .map(([node]) => node)
    .sort();
  if (!deviceMachine) {
    const effect = withoutVote.length > 0 ? `, and gives no vote to ${withoutVote.join(", ")}` : "";
    session.reporter.warn(spec.clusterName, `the quorum device cannot be checked${effect}: ${failure?.message}`);
    return drift;
  }
  return {
    ...drift,
    ...Object.fromEntries(
      withoutVote.map((node) => [node, [...(drift[node] ?? []), "it lacks the vote of the quorum device"]]),
    ),
    ...(!deviceMachine.facts.installedPackages.has(deviceServerPackage) && {
      [host]: [`the package ${deviceServerPackage} is not installed`],
    }),
  };
}

/** Returns what is wrong with the addresses of these nodes, as far as their machines answer. */
export async function surveyAddresses(
  survey: Survey,
  nodes: readonly PlannedNode[],
): Promise<AddressFault | undefined> {
  const { members, machines } = survey;
  const addressings = nodes
    .filter(({ host }) => members.has(host))
    .map(async (node) => ({
      node: node.name,
      host: node.host,
      listed: node.addresses,
      present: machines.get(node.host)!.facts.addresses,
      unnamed: await findUnnamed(survey, node),
    }));
  return findAddressFault(await Promise.all(addressings));
}

export function warnOfAddressFault({ session, spec }: Survey, fault: AddressFault | undefined): void {
  if (fault) session.reporter.warn(spec.clusterName, `${fault.text}.`);
}

/**
 * Returns the addresses of a node at which ssh reached it before its entry in `hosts` changed. A node whose ssh has always
 * used another network has none, and neither has one that ssh now reaches through NAT or a tunnel.
 */
async function findUnnamed(
  { spec, record, machines }: Survey,
  { host, name, addresses }: PlannedNode,
): Promise<string[]> {
  if (spec.nodes?.find((node) => node.host === host)?.addresses) return [];
  const machine = machines.get(host)!;
  const formerHosts = (record?.nodes ?? []).filter((node) => node.name === name && node.host !== host);
  const former = await Promise.all(
    formerHosts.map(({ host }) => (machines.has(host) ? sshAddress(machines.get(host)!) : Promise.resolve(host))),
  );
  const left = addresses.filter((one) => includesAddress([...former, ...machine.facts.unnamedAddresses], one));
  if (left.length === 0) return [];
  const current = await sshAddress(machine);
  const isOnInterface =
    isIP(current) !== 0 && !isLoopback(current) && includesAddress(machine.facts.addresses, current);
  return isOnInterface && !includesAddress(addresses, current) ? left : [];
}

/** The state forgets the former hosts, and `explain` needs no state, so the machines keep these addresses in a file. */
export async function markUnnamedAddresses(survey: Survey, nodes: readonly PlannedNode[]): Promise<void> {
  await allFinished(
    nodes
      .filter(({ host }) => survey.members.has(host))
      .map(async (node) => {
        const machine = survey.machines.get(node.host)!;
        const unnamed = await findUnnamed(survey, node);
        if (unnamed.join() !== machine.facts.unnamedAddresses.join()) await runAction(machine, ["unnamed", ...unnamed]);
      }),
  );
}
