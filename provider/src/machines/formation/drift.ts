/** Compares the machines of an existing cluster with the declaration. */
import { isDeepStrictEqual } from "node:util";
import { missingPackages } from "../setup/packages";
import type { Machine } from "../setup/scripts";
import { CorosyncConf, type CorosyncDevice } from "../../pacemaker/model/corosync/conf";
import { declaredOptions, setupDefaults } from "../../pacemaker/model/corosync/options";
import { findStartRefusal } from "../../pacemaker/model/corosync/votequorum";
import type { ClusterSpec, PlannedNode } from "./plan/spec";
import { declaredWatchdog, findWatchdogDrift } from "./plan/watchdog";
import { declaredDevice, type Survey } from "./survey";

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
