/**
 * Closes the ports that `openFirewall` has opened, once no cluster uses them. The record on each machine says which these
 * are, whatever the input is now.
 */
import {
  closeRule,
  firewallRecordPath,
  listBoundPorts,
  listDeviceClusters,
  readRecordedRules,
  shareRule,
} from "../setup/firewall";
import { allFinished, inspectMachine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { describeRules, type FirewallRule, type Port } from "../model/firewall";
import type { DeclaredDevice, PlannedNode } from "./plan/spec";
import type { Host } from "../../ssh/exec";
import { devicePort, trafficTo } from "./firewall";
import { reachFormerDevice, type ClusterRequest, type Survey } from "./survey";

/**
 * Call it when the change has taken effect.
 *
 * @param conf the corosync.conf with which the nodes now run
 */
export async function closeUnusedPorts(
  survey: Survey,
  conf: CorosyncConf,
  nodes: readonly PlannedNode[],
): Promise<void> {
  const { spec, formerSpec, machines, deviceMachine } = survey;
  const hosts = new Map([...machines].map(([address, { host }]) => [address, host]));
  if (deviceMachine) hosts.set(deviceMachine.host.address, deviceMachine.host);
  const [deviceHost] = spec.quorumDevice?.connection.hosts ?? [];
  const formerDevice = formerSpec?.quorumDevice;
  if (formerDevice && formerDevice.connection.hosts[0] !== deviceHost) await addDevice(survey, formerDevice, hosts);
  warnOfSilentHosts(
    survey,
    [...survey.failures.keys()].filter((host) => host !== deviceHost && !spec.connection.hosts.includes(host)),
  );
  await allFinished(
    [...hosts].map(([address, host]) => {
      const node = nodes.find((one) => one.host === address);
      const nodePorts = node ? trafficTo(node.name, conf).map(({ port }) => port) : [];
      return closeOn(survey, host, address === deviceHost ? [devicePort] : nodePorts, node !== undefined);
    }),
  );
}

/** Call it when the nodes have been taken down. */
export async function closeAllPorts(request: ClusterRequest, { machines, failures }: Survey): Promise<void> {
  warnOfSilentHosts(request, [...failures.keys()]);
  const hosts = new Map([...machines].map(([address, { host }]) => [address, host]));
  if (request.spec.quorumDevice) await addDevice(request, request.spec.quorumDevice, hosts);
  await allFinished([...hosts.values()].map((host) => closeOn(request, host, [], false)));
}

/** For the destroy of a cluster that keeps running. It needs no machine. */
export function warnOfOpenPorts({ session, spec }: ClusterRequest): void {
  if (spec.openFirewall)
    session.reporter.warn(
      spec.clusterName,
      `the ports that "openFirewall" has opened stay open, because the running cluster needs them. ${firewallRecordPath} ` +
        `lists them on each machine. Close them after you have taken the cluster down.`,
    );
}

function warnOfSilentHosts({ session, spec, formerSpec }: ClusterRequest, hosts: readonly string[]): void {
  if (hosts.length > 0 && (formerSpec ?? spec).openFirewall)
    session.reporter.warn(
      spec.clusterName,
      `no ports were closed on ${hosts.join(", ")}, which cannot be reached. If the machine comes back, close those that ` +
        `${firewallRecordPath} lists there.`,
    );
}

/** Adds the host of a quorum device that is no longer used. It may be gone for good, which must not block the change. */
async function addDevice(request: ClusterRequest, device: DeclaredDevice, hosts: Map<string, Host>): Promise<void> {
  const { session, spec, formerSpec } = request;
  const address = device.connection.hosts[0]!;
  if (hosts.has(address)) return;
  const reached = await reachFormerDevice(request, device);
  if (!(reached instanceof PacemakerError)) hosts.set(address, reached);
  else if ((formerSpec ?? spec).openFirewall)
    session.reporter.warn(
      spec.clusterName,
      `${devicePort} may still be open on ${address}, the former quorum device, because it cannot be reached. If ` +
        `${firewallRecordPath} lists the port there and no other cluster uses the device, close it by hand.\n${reached.message}`,
    );
}

/**
 * @param used the ports that this cluster still uses on the machine
 * @param isNode whether the machine is a node of this cluster
 */
async function closeOn(request: ClusterRequest, host: Host, used: readonly Port[], isNode: boolean): Promise<void> {
  const { session, spec, formerSpec } = request;
  const { clusterName } = spec;
  const keep = (rules: readonly FirewallRule[], reason: string): void =>
    session.reporter.warn(clusterName, `${host.address} keeps ${describeRules(rules)} open, because ${reason}`);
  const recorded = await readRecordedRules(host, clusterName);

  // Any further TCP port of a node is that of a ReplicatedDisk, whose delete closes it.
  const needed = recorded.filter(
    ({ port }) => used.includes(port) || (isNode && port.endsWith("/tcp") && port !== devicePort),
  );
  if (needed.length > 0 && formerSpec?.openFirewall && !spec.openFirewall)
    keep(
      needed,
      `the running cluster needs that. A port is closed when the cluster no longer uses it, or is destroyed.`,
    );

  const unused = recorded.filter((rule) => !needed.includes(rule));
  const nodeRules = unused.filter(({ port }) => port !== devicePort);
  const busy = nodeRules.length > 0 ? await findBusyRules(host, nodeRules, isNode) : [];
  for (const rule of nodeRules) if (!busy.includes(rule)) await closeRule(host, rule, clusterName);
  if (busy.length > 0)
    keep(
      busy,
      isNode
        ? `a process still uses that, such as a corosync that has not been restarted. The first update after it has ended closes it.`
        : `it is still configured as a cluster node. Close that by hand after "pcs cluster destroy" there.`,
    );

  const deviceRules = unused.filter(({ port }) => port === devicePort);
  const users = deviceRules.length > 0 ? await closeDevicePort(host, deviceRules, clusterName) : [];
  if (users.length > 0)
    keep(
      deviceRules,
      `its quorum device still serves ${users.join(", ")}. Close that when no cluster uses the device.`,
    );
}

/** Returns those of the rules that a cluster may depend on, although the declaration does not. */
async function findBusyRules(
  host: Host,
  rules: readonly FirewallRule[],
  isNode: boolean,
): Promise<readonly FirewallRule[]> {
  // The machine may be a node under another of its addresses, or of a cluster that was set up by hand since.
  if (!isNode) return (await inspectMachine(host, ["corosync"])).facts.conf === undefined ? [] : rules;
  // corosync keeps its port until it restarts, whatever corosync.conf says.
  const bound = await listBoundPorts(host);
  return rules.filter(({ port }) => bound.includes(port));
}

/** Returns the clusters for which the port stays open. One that has never opened it may depend on it too. */
async function closeDevicePort(host: Host, rules: readonly FirewallRule[], clusterName: string): Promise<string[]> {
  const connected = await listDeviceClusters(host);
  if (connected.includes(clusterName)) return connected;
  const users: string[] = [];
  for (const rule of rules) {
    for (const other of connected) await shareRule(host, rule, other);
    users.push(...(await closeRule(host, rule, clusterName)));
  }
  return [...new Set(users)];
}
