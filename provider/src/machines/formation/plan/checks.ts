/**
 * Checks that machines can form a cluster together, and the options of their quorum device. Each function throws a
 * PacemakerError for the first problem.
 */
import { BlockList, isIP, isIPv6 } from "node:net";
import { PacemakerError } from "../../../common/errors";
import { findStartRefusal, type CorosyncConf, type CorosyncNode } from "../../../pacemaker/model/corosync/conf";
import { versionedPrograms, type MachineFacts, type Versions } from "../../../pacemaker/model/machine";
import type { PlannedNode } from "./spec";
import {
  activeReplicaPath,
  defaultDeviceTimeouts,
  type DeviceTimeouts,
} from "../../../pacemaker/model/corosync/options";

/** Certificates, the rules with dates and the failure timeouts of a cluster all compare the clocks of its nodes. */
const maxClockDifferenceSeconds = 10;

const oldestVersions: Required<Versions> = { pacemaker: "2.1", corosync: "3.1", pcs: "0.10.8" };

export const nodeNamePattern = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,254}$/;

export function checkNodes(nodes: readonly PlannedNode[]): void {
  for (const node of nodes) {
    const { host, name, addresses } = node;
    if (!nodeNamePattern.test(name) || /^localhost(\.|$)/.test(name))
      throw new PacemakerError(
        "conflict",
        `${host}: its host name "${name}" cannot be the name of a node. Give the machine a host name, or set its name in "nodes".`,
        host,
      );
    const earlier = nodes.slice(0, nodes.indexOf(node));
    const namesake = earlier.find((other) => other.name.toLowerCase() === name.toLowerCase());
    if (namesake)
      throw new PacemakerError(
        "conflict",
        `${namesake.host} and ${host} would both be the node ${name}. Give each machine its own host name, or give both new names in "nodes".`,
        host,
      );
    const neighbor = earlier.find((other) => other.addresses.some((address) => addresses.includes(address)));
    if (neighbor)
      throw new PacemakerError(
        "conflict",
        `${neighbor.name} and ${name} would have the same corosync address. Correct their addresses in "nodes".`,
        host,
      );
    const [first = node] = nodes;
    if (addresses.length !== first.addresses.length)
      throw new PacemakerError(
        "conflict",
        `${first.name} has ${first.addresses.length} corosync addresses and ${name} has ${addresses.length}, but every node needs one for each link. Set the addresses in "nodes".`,
        host,
      );
    const mixedLink = addresses.findIndex((address, link) => isIP(address) * isIP(first.addresses[link]!) === 4 * 6);
    if (mixedLink >= 0)
      throw new PacemakerError(
        "conflict",
        `link ${mixedLink} would have both IPv4 and IPv6 addresses, on ${first.name} and ${name}. Set addresses of one family in "nodes".`,
        host,
      );
  }
}

export function checkStartable(clusterName: string, conf: CorosyncConf): void {
  const refusal = findStartRefusal(conf);
  if (refusal)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: corosync would not start with this configuration: ${refusal.cause}. ${refusal.remedy}.`,
    );
}

/** Refuses a file in which corosync on the machine would take another node's entry for its own. */
export function checkOwnEntry(
  conf: CorosyncConf,
  { host, name }: Omit<PlannedNode, "addresses">,
  hostName: string,
): void {
  const found = conf.node(name) && findByHostName(conf.nodes, hostName);
  if (found && found.name !== name)
    throw new PacemakerError(
      "conflict",
      `${host}: it is to be the node ${name}, but corosync would run there as the node ${found.name}, because it looks for the machine's host name ` +
        `"${hostName}" before it looks at any address. Give the machine a host name of its own, as with "hostnamectl set-hostname ${name}".`,
      host,
    );
}

/** Corosync tries the host name, then shorter and shorter parts of it, and then the names without their domains. */
function findByHostName(nodes: readonly CorosyncNode[], hostName: string): CorosyncNode | undefined {
  const labels = hostName.split(".");
  const namesOf = ({ name, addresses }: CorosyncNode): string[] => [name, ...addresses.slice(0, 1)];
  const [exact] = labels
    .map((_, dropped) => labels.slice(0, labels.length - dropped).join("."))
    .flatMap((wanted) => nodes.filter((node) => namesOf(node).includes(wanted)));
  return exact ?? nodes.find((node) => namesOf(node).some((one) => one.split(".")[0] === labels[0]));
}

const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");

export function isLoopback(address: string): boolean {
  const loopback = new BlockList();
  loopback.addSubnet("127.0.0.0", 8);
  loopback.addAddress("::1", "ipv6");
  return loopback.check(address, familyOf(address));
}

/**
 * Returns the first of the addresses that corosync can use on the machine, as the machine spells it.
 *
 * @param given the address or the host name, as the program has it
 * @param resolved what it stands for on the machine
 */
export function chooseLocalAddress(
  host: string,
  given: string,
  resolved: readonly string[],
  facts: MachineFacts,
): string {
  const usable = facts.addresses.filter((address) => !isLoopback(address) && !/^fe80:/i.test(address));
  const wanted = new BlockList();
  for (const address of resolved) wanted.addAddress(address, familyOf(address));
  const found = usable.find((address) => wanted.check(address, familyOf(address)));
  if (found !== undefined) return found;
  const remedy = `Set its addresses in "nodes"; the machine has ${usable.join(", ")}.`;
  const loopback = resolved.find(isLoopback);
  if (loopback !== undefined)
    throw new PacemakerError(
      "conflict",
      `${host}: its corosync address ${given} is the loopback address ${loopback} there, which no other node can reach. ${remedy}`,
      host,
    );
  throw new PacemakerError(
    "conflict",
    `${host}: its corosync address ${given} is on none of its interfaces. ${remedy}`,
    host,
  );
}

/** @param machines by host */
export function checkClocks(machines: ReadonlyMap<string, MachineFacts>): void {
  for (const [early, { clockOffset: ahead }] of machines)
    for (const [late, { clockOffset: behind }] of machines) {
      const leastDifference = ahead[0] - behind[1];
      if (leastDifference > maxClockDifferenceSeconds)
        throw new PacemakerError(
          "conflict",
          `the clock of ${early} is at least ${Math.floor(leastDifference)} s ahead of the clock of ${late}. ` +
            `Synchronize them, for example with chrony.`,
          early,
        );
    }
}

const compareVersions = (left: string, right: string): number => left.localeCompare(right, "en", { numeric: true });

/**
 * Versions that are not known yet are skipped.
 *
 * @param joining by host, the versions of the machines that are to become nodes
 * @param running by host, the versions of the present nodes
 */
export function checkVersions(joining: ReadonlyMap<string, Versions>, running: ReadonlyMap<string, Versions>): void {
  for (const [host, versions] of joining)
    for (const program of versionedPrograms) {
      const version = versions[program];
      if (version && compareVersions(version, oldestVersions[program]) < 0)
        throw new PacemakerError(
          "conflict",
          `${host}: it has ${program} ${version}, and a Cluster needs ${oldestVersions[program]} or later. Use a newer release of its operating system.`,
          host,
        );
    }
  const byPacemaker = (machines: typeof joining) =>
    [...machines]
      .flatMap(([host, { pacemaker }]) => (pacemaker ? [{ host, pacemaker }] : []))
      .sort((a, b) => compareVersions(a.pacemaker, b.pacemaker));
  const [oldestRunning] = byPacemaker(running);
  const [oldest, ...others] = byPacemaker(joining);
  if (!oldest) return;
  // The oldest node is the DC, and a node that is older than the DC cannot join. A newer one can, for an upgrade.
  const newer = oldestRunning
    ? [oldestRunning].find(({ pacemaker }) => compareVersions(oldest.pacemaker, pacemaker) < 0)
    : others.find(({ pacemaker }) => parseInt(pacemaker) !== parseInt(oldest.pacemaker));
  if (newer)
    throw new PacemakerError(
      "conflict",
      `${oldest.host} has Pacemaker ${oldest.pacemaker}, which cannot join Pacemaker ${newer.pacemaker} on ${newer.host}. ` +
        `Use the same release of the operating system on all machines.`,
      oldest.host,
    );
}

// Checks the options of a quorum device.

export const deviceTimeoutMs = (conf: CorosyncConf, name: keyof DeviceTimeouts): number =>
  Number(conf.deviceSetting(name) ?? defaultDeviceTimeouts[name]);

/** @throws PacemakerError (conflict) if the device would not work with these options. */
export function checkDeviceOptions(clusterName: string, conf: CorosyncConf): void {
  checkDeviceTimeouts(clusterName, conf);
  if (conf.options.has(activeReplicaPath) && conf.hasOtherHeuristics)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: corosync.conf has heuristics for the quorum device already, which ${activeReplicaPath} would change. ` +
        `Remove that input, or run "pcs quorum device heuristics remove".`,
    );
}

/**
 * The device needs somewhat longer than `timeout` to miss a node, and votes only then.
 *
 * @throws PacemakerError (conflict) if the surviving nodes might not wait for that vote.
 */
function checkDeviceTimeouts(clusterName: string, conf: CorosyncConf): void {
  const [timeout, syncTimeout] = [deviceTimeoutMs(conf, "timeout"), deviceTimeoutMs(conf, "sync_timeout")];
  if (syncTimeout >= 2 * timeout) return;
  throw new PacemakerError(
    "conflict",
    `${clusterName}: the quorum device's sync_timeout of ${syncTimeout} ms must be at least twice its timeout of ${timeout} ms. ` +
      `Otherwise the death of one node can take quorum from the others. Set quorumDevice.timeout and quorumDevice.sync_timeout accordingly.`,
  );
}
