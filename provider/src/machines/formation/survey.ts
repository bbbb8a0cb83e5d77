/** Connects to the machines of a Cluster and finds out what they are. It changes nothing. */
import { isIP } from "node:net";
import { waitForCloudInit, allFinished, inspectMachine, runAction, type Machine } from "../setup/scripts";
import { namesToInspect } from "../setup/packageNames";
import { isDownError, reachHost, withHosts } from "../../pacemaker/nodes/reach";
import type { Connection } from "../../common/connection";
import { ofAnyDistribution } from "../../common/distributions";
import { PacemakerError } from "../../common/errors";
import type { CorosyncDevice } from "../../pacemaker/model/corosync/conf";
import { portRulePackages, versionedPrograms } from "../../pacemaker/model/machine";
import { chooseLocalAddress } from "./plan/checks";
import { identifyCluster, type Identification } from "./plan/identify";
import type { ClusterRecord, ClusterSpec, DeclaredDevice, PlannedNode, TrustedKeys } from "./plan/spec";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Host } from "../../ssh/exec";
import { declaredOptions } from "../../pacemaker/model/corosync/options";

/** The Cluster that a handler works on. */
export interface ClusterRequest {
  /** Its connection has no recorded keys. Use `sessionOn` to reach the cluster. */
  readonly session: ClusterSession;
  readonly urn: string;
  readonly spec: ClusterSpec;
  /** Both are undefined for a new resource. */
  readonly formerSpec?: ClusterSpec | undefined;
  readonly record?: ClusterRecord | undefined;
}

export interface Survey extends ClusterRequest, Identification {
  /** By host: the declared and the former hosts that answer. */
  readonly machines: Map<string, Machine>;
  /** By host: why it cannot be used. This includes the host of the quorum device. */
  readonly failures: ReadonlyMap<string, PacemakerError>;
  readonly deviceMachine: Machine | undefined;
  readonly trustedKeys: TrustedKeys;
  /** The hosts that are contacted for the first time, or are declared as rebuilt. */
  readonly newHosts: ReadonlySet<string>;
}

/** How long a new machine may take to boot. */
const bootTimeoutSeconds = 300;

/** How long cloud-init may take after that. It often upgrades all packages. */
const cloudInitTimeoutSeconds = 900;

export const devicePackage = "corosync-qdevice";
export const deviceServerPackage = "corosync-qnetd";

/** Returns the packages whose state a Cluster needs to know. */
const packagesOfInterest = ({ packages = [] }: ClusterSpec): string[] =>
  namesToInspect([
    ...versionedPrograms,
    ...ofAnyDistribution(({ clusterPackages }) => clusterPackages),
    ...ofAnyDistribution(portRulePackages),
    devicePackage,
    deviceServerPackage,
    "sbd",
    ...packages,
  ]);

interface SurveyOptions {
  /** Whether a change is planned. Only then does a new `machineId` end the trust in a recorded key. */
  readonly isForChange?: boolean;
  /** Whether to wait for hosts that the state does not know, or that are declared as rebuilt, and for cloud-init. */
  readonly waitsForBoot?: boolean;
  /** The keys of an earlier survey in this run. The default is those of the state. */
  readonly knownKeys?: TrustedKeys | undefined;
}

export async function surveyCluster(
  request: ClusterRequest,
  { isForChange = false, waitsForBoot = false, knownKeys = request.record?.trustedKeys }: SurveyOptions = {},
): Promise<Survey> {
  const { session, spec, record, urn } = request;
  const failures = new Map<string, PacemakerError>();
  const trustedKeys: TrustedKeys = {};
  const newHosts = new Set<string>();
  const inspect = async (
    connection: Connection,
    address: string,
    declaredId: string | undefined,
    isDeclared = true,
  ): Promise<Machine | undefined> => {
    const machineId = isForChange ? declaredId : undefined;
    const stored = knownKeys?.[address];
    const isRebuilt = machineId !== undefined && machineId !== stored?.machineId;
    const known = isRebuilt ? undefined : stored;
    if (stored) trustedKeys[address] = stored;
    if (!known) newHosts.add(address);
    try {
      const { host, key } = await reachHost(session.deployment.transport, session.reporter, {
        connection,
        address,
        recordedKey: known?.key,
        trustOnFirstUse: spec.trustOnFirstUse && isDeclared,
        isDevice: address === spec.quorumDevice?.connection.hosts[0],
        waitSeconds: waitsForBoot && isDeclared && !known ? bootTimeoutSeconds : 0,
      });
      trustedKeys[address] = { key, machineId: machineId ?? known?.machineId };
      const machine = await inspectMachine(host, packagesOfInterest(spec));
      return isForChange && isDeclared ? await afterCloudInit(request, machine, waitsForBoot) : machine;
    } catch (error) {
      if (!(error instanceof PacemakerError)) throw error;
      failures.set(address, error);
      return undefined;
    }
  };

  const { connection, quorumDevice: device } = spec;
  const formerHosts = (record?.nodes ?? []).map(({ host }) => host);
  const hosts = [...new Set([...connection.hosts, ...formerHosts])];
  const [deviceMachine, ...inspected] = await allFinished([
    device ? inspect(device.connection, device.connection.hosts[0]!, device.machineId) : Promise.resolve(undefined),
    ...hosts.map((host) =>
      inspect(
        connection,
        host,
        spec.nodes?.find((node) => node.host === host)?.machineId,
        connection.hosts.includes(host),
      ),
    ),
  ]);
  const machines = new Map(inspected.flatMap((machine) => (machine ? [[machine.host.address, machine] as const] : [])));
  const facts = new Map([...machines].map(([host, one]) => [host, one.facts]));
  return {
    ...request,
    ...identifyCluster(spec.clusterName, facts, record, urn),
    machines,
    failures,
    deviceMachine,
    trustedKeys,
    newHosts,
  };
}

/**
 * Returns the machine as cloud-init leaves it. A machine that is set up as a node or a quorum device is not waited for,
 * although cloud-init runs at each boot.
 *
 * @throws PacemakerError (timeout) if cloud-init still runs. A preview treats that like a machine that does not answer.
 */
async function afterCloudInit({ session, spec }: ClusterRequest, machine: Machine, waits: boolean): Promise<Machine> {
  const { host, facts } = machine;
  const isSetUp = facts.conf !== undefined || facts.installedPackages.has(deviceServerPackage);
  if (!facts.hasCloudInit || isSetUp) return machine;
  if (!(await waitForCloudInit(session.reporter, host, waits ? cloudInitTimeoutSeconds : 0)))
    session.reporter.warn(
      spec.clusterName,
      `cloud-init has failed on ${host.address}, so the machine may lack package sources or other settings. It is used ` +
        `as it is. See "cloud-init status --long" there.`,
    );
  return inspectMachine(host, packagesOfInterest(spec));
}

/** Connects to the host of a quorum device that is no longer used. It may be gone for good, so an error is returned. */
export async function reachFormerDevice(
  { session, record }: ClusterRequest,
  { connection }: DeclaredDevice,
): Promise<Host | PacemakerError> {
  const address = connection.hosts[0]!;
  const recordedKey = record?.trustedKeys[address]?.key;
  try {
    return (
      await reachHost(session.deployment.transport, session.reporter, {
        connection,
        address,
        recordedKey,
        trustOnFirstUse: false,
        waitSeconds: 0,
      })
    ).host;
  } catch (error) {
    if (error instanceof PacemakerError) return error;
    throw error;
  }
}

/** Returns the error of the first host that a change cannot do without. A node or a device that is merely down is tolerated. */
export function findBlockingFailure(survey: Survey): PacemakerError | undefined {
  const { spec, record, conf, failures, newHosts } = survey;
  const deviceHosts = spec.quorumDevice?.connection.hosts ?? [];
  const isInService = (host: string): boolean =>
    !newHosts.has(host) &&
    (deviceHosts.includes(host) || record?.nodes.some((node) => node.host === host && conf?.node(node.name)) === true);
  // The cluster may still run on a former host, and must not be formed a second time.
  const lost = conf || record?.membershipId === undefined ? undefined : findLostCluster(survey);
  return (
    lost ??
    [...spec.connection.hosts, ...deviceHosts]
      .map((host) => ({ host, error: failures.get(host) }))
      .find(({ host, error }) => error && !(conf && isDownError(error) && isInService(host)))?.error
  );
}

/** For a survey that has found no node: returns an error if the cluster may exist on a host that does not answer. */
export function findLostCluster({ spec, record, failures }: Survey): PacemakerError | undefined {
  const [error] = (record?.nodes ?? []).flatMap(({ host }) => failures.get(host) ?? []);
  return (
    error &&
    new PacemakerError(
      error.kind,
      `${spec.clusterName}: no node of the cluster answers. If its machines are gone for good, "pulumi refresh" prints the ` +
        `command that removes it from the state.\n${error.message}`,
      error.host,
    )
  );
}

/** Returns the machines of the cluster's nodes that answer, by node name. */
export function memberMachines({ members, machines }: Survey): Map<string, Machine> {
  // A machine may be listed under a former host too. The declared hosts come first, and so have to be set last.
  return new Map([...members].reverse().map(([host, name]) => [name, machines.get(host)!] as const));
}

/** Returns the machines of the present and of the planned nodes that answer, by node name. */
export function answeringNodes(survey: Survey, nodes: readonly PlannedNode[]): Map<string, Machine> {
  const { machines } = survey;
  return new Map([
    ...memberMachines(survey),
    ...nodes.flatMap(({ name, host }) => (machines.has(host) ? [[name, machines.get(host)!] as const] : [])),
  ]);
}

/** Whether this resource has formed the cluster, or is about to. */
export const isOwnCluster = ({ conf, isOwned }: Survey): boolean => !conf || isOwned;

/** Returns a session for the cluster through these machines. */
export function sessionOn({ session, spec, trustedKeys }: Survey, machines: Iterable<Machine>): ClusterSession {
  const hosts = [...machines].map(({ host }) => host.address).sort();
  return session.deployment.session(withHosts(spec.connection, hosts, (host) => trustedKeys[host]?.key));
}

/**
 * Returns the name and the addresses of each declared host. What the program leaves out stays as it is in the cluster.
 *
 * @throws PacemakerError (conflict) if a node would be renamed, or if an address cannot work.
 */
export function planNodes(survey: Survey): Promise<PlannedNode[]> {
  return allFinished(survey.spec.connection.hosts.map((host) => planNode(survey, host)));
}

async function planNode(survey: Survey, host: string): Promise<PlannedNode> {
  const { spec, record, conf, members, machines } = survey;
  const machine = machines.get(host);
  const declared = spec.nodes?.find((node) => node.host === host);
  const recorded = record?.nodes.find((node) => node.host === host);
  const present = machine ? members.get(host) : recorded?.name;
  const name = declared?.name ?? present ?? machine!.facts.hostName;
  if (present !== undefined && present !== name)
    throw new PacemakerError(
      "conflict",
      `${host}: it is the node ${present}, and cannot be renamed to ${name}. Remove it from hosts, run "pulumi up", and add it again.`,
      host,
    );
  const isSameNode = present !== undefined || recorded?.name === name;
  const current = isSameNode ? conf?.node(name)?.addresses : undefined;
  if (!machine) return { host, name, addresses: current ?? recorded!.addresses };
  const given = declared?.addresses ?? current ?? [await sshAddress(machine)];
  const addresses = given.map(async (address, link) =>
    present !== undefined && address === current?.[link]
      ? address
      : chooseLocalAddress(host, address, await resolveOn(machine, address), machine.facts),
  );
  return { host, name, addresses: await Promise.all(addresses) };
}

/**
 * Returns the IP address at which ssh reaches the machine. A host name is not resolved there, because on Debian a
 * machine's own name is 127.0.1.1.
 */
export async function sshAddress({ host }: Machine): Promise<string> {
  if (isIP(host.address)) return host.address;
  const { stdout } = await host.exec(["/usr/bin/printenv", "SSH_CONNECTION"], { reads: true, rights: "login" });
  return stdout.split(" ")[2] ?? host.address;
}

async function resolveOn(machine: Machine, address: string): Promise<string[]> {
  if (isIP(address)) return [address];
  const output = await runAction(machine, ["resolve", address]);
  return output.split("\n").filter((line) => isIP(line) !== 0);
}

/** Returns the quorum device as corosync.conf has to have it. */
export function declaredDevice({ quorumDevice: device }: ClusterSpec): CorosyncDevice | undefined {
  return device && { address: device.address ?? device.connection.hosts[0]!, algorithm: device.algorithm };
}

/** Returns the paths of the options that the program has declared before, also in an update that failed. */
export function formerOptions({ formerSpec, record }: ClusterRequest): string[] {
  return [...new Set([...declaredOptions(formerSpec ?? {}).keys(), ...(record?.attemptedOptions ?? [])])];
}
