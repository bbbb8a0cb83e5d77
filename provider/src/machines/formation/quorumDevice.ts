/** Connects the nodes to corosync-qnetd, disconnects them, and keeps two clusters of one name from sharing it. */
import {
  allFinished,
  inspectMachine,
  runActionOnAll,
  runCertificateAction,
  runAction,
  toBase64,
  type Machine,
} from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { qnetdPort, type CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { reloadConf, runningMachines, type LiveCluster } from "./daemons";
import { devicePackage, reachFormerDevice, type Survey } from "./survey";

const voteTimeoutSeconds = 90;

export async function removeDevice(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  const machines = [...cluster.members.values()];
  await runActionOnAll(machines, ["disable", devicePackage]);
  await runActionOnAll(machines, ["stop", devicePackage]);
  await reloadConf(cluster, conf);
}

/** Makes the device in corosync.conf vote for every running node. Nodes that have its vote are not touched. */
export async function connectDevice(cluster: LiveCluster): Promise<void> {
  const { deviceMachine, spec, session } = cluster.survey;
  if (!cluster.conf.device) return;
  if (!deviceMachine)
    return session.reporter.warn(
      spec.clusterName,
      `the host of the quorum device does not answer ssh, so the device was not checked. See "pcs quorum device status".`,
    );
  const running = runningMachines(cluster);
  const inspected = await inspectAgain(running);
  const unconnected = running.filter((_, index) => !inspected[index]!.facts.hasDeviceVote);
  const connected = running.find((machine) => !unconnected.includes(machine));
  await claimDevice(cluster.survey, deviceMachine, inspected[0]!, connected !== undefined);
  if (unconnected.length === 0) return;
  const source = connected ?? unconnected[0]!;
  if (!connected) await issueCertificate(spec.clusterName, deviceMachine, source);
  await copyDeviceCertificate(
    cluster,
    source,
    [...cluster.members.values()].filter(
      (machine) => machine !== source && (!connected || unconnected.includes(machine)),
    ),
  );
  await runActionOnAll(unconnected, ["restart", devicePackage]);
  await waitForVotes(cluster, unconnected);
}

/** All nodes of a cluster use the same certificate. Its private key never passes through the device's host. */
async function issueCertificate(clusterName: string, server: Machine, node: Machine): Promise<void> {
  const run = (machine: Machine, action: string, input?: string) =>
    runCertificateAction(machine, action, clusterName, input);
  const authority = await run(server, "start-server");
  const request = await run(node, "request", authority);
  await run(node, "import", await run(server, "sign", request));
}

export async function copyDeviceCertificate(
  { survey: { spec } }: LiveCluster,
  source: Machine,
  targets: readonly Machine[],
): Promise<void> {
  const database = await runCertificateAction(source, "export-database", spec.clusterName);
  await allFinished(
    targets.map((target) => runCertificateAction(target, "import-database", spec.clusterName, database)),
  );
}

const inspectAgain = (machines: readonly Machine[]): Promise<Machine[]> =>
  Promise.all(machines.map(({ host }) => inspectMachine(host, [devicePackage])));

async function waitForVotes(
  { survey: { spec, session }, conf }: LiveCluster,
  machines: readonly Machine[],
): Promise<void> {
  const limitSeconds = scaleLimit(session.connection, voteTimeoutSeconds);
  for await (const round of poll({ intervalMs: 500 })) {
    const hosts = (await inspectAgain(machines))
      .filter(({ facts }) => !facts.hasDeviceVote)
      .map(({ host }) => host.address);
    if (hosts.length === 0) return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${spec.clusterName}: the quorum device gave no vote to ${hosts.join(", ")} within ${limitSeconds} s. Check that TCP port ${qnetdPort} ` +
          `of ${conf.device?.address} is open, see "journalctl -u ${devicePackage}" on the node, and run this again. ${timeoutAdvice}`,
      );
    if (round.isProgressDue())
      session.reporter.progress(
        "the vote of the quorum device",
        round.elapsedMs() / 1000,
        limitSeconds,
        `${hosts.join(", ")} does not have it`,
      );
  }
}

// Keeps two clusters of one name from sharing a quorum device. corosync-qnetd tells its clusters apart by name alone, and
// knows only those that are connected. So a file on its host records whose name it is.

interface DeviceUsers {
  /** The URN in base64, a space, and the digest of corosync's key. Empty if the name is not claimed. */
  readonly claim: string;
  /** The addresses of the nodes that are connected under the name. */
  readonly clients: readonly string[];
}

const claimFile = (clusterName: string): string => `/var/lib/pulumi-pacemaker/qnetd/${clusterName}`;

async function readUsers({ spec }: Survey, device: Pick<Machine, "host">): Promise<DeviceUsers> {
  const lines = (await runAction(device, ["device-users", spec.clusterName])).split("\n");
  const all = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1));
  // A socket for IPv6 reports an IPv4 client with a prefix.
  return { claim: all("claim")[0] ?? "", clients: all("client").map((one) => one.replace(/^::ffff:(?=\d+\.)/, "")) };
}

/** Returns the machines that have this cluster's configuration. */
const ownMachines = ({ members, leftovers, machines }: Survey): Machine[] =>
  [...members.keys(), ...leftovers].map((host) => machines.get(host)!);

/** The URN changes if the resource is renamed, and the key if an interrupted formation starts again. */
function isOwnClaim(survey: Survey, claim: string): boolean {
  const [urn, keyDigest] = claim.split(" ");
  return (
    urn === toBase64(survey.urn) ||
    ownMachines(survey).some(({ facts }) => facts.keyDigest !== "" && facts.keyDigest === keyDigest)
  );
}

/** @throws PacemakerError (conflict) if another cluster uses the device under this cluster's name. */
export async function checkDeviceIsFree(survey: Survey, device: Machine): Promise<void> {
  assertFree(survey, device, await readUsers(survey, device));
}

function assertFree(survey: Survey, { host }: Machine, { claim, clients }: DeviceUsers): void {
  const { clusterName } = survey.spec;
  const refusal = (evidence: string, more = ""): PacemakerError =>
    new PacemakerError(
      "conflict",
      `${host.address}: the quorum device serves another cluster named ${clusterName}: ${evidence}. It tells clusters apart by name alone, ` +
        `so one would take the other's vote. Use another device, or give a new cluster a clusterName of its own, such as one with the stack's name.${more}`,
      host.address,
    );
  if (claim !== "" && !isOwnClaim(survey, claim))
    throw refusal(
      `that of ${Buffer.from(claim.split(" ")[0]!, "base64").toString()}`,
      ` If that cluster no longer uses the device, run "rm ${claimFile(clusterName)}" on ${host.address}.`,
    );
  const own = ownMachines(survey).map(({ facts }) => facts);
  const unknown = clients.filter((client) => !own.some(({ addresses }) => addresses.includes(client)));
  // Behind NAT, the device sees a node at an address that the node does not have.
  const unseen = own.filter(
    ({ activeUnits, addresses }) => activeUnits.has(devicePackage) && !clients.some((one) => addresses.includes(one)),
  );
  if (unknown.length > unseen.length) throw refusal(`it is connected from ${unknown.join(", ")}`);
}

/**
 * Records that the name on the device belongs to this cluster.
 *
 * @param node a node of the cluster, inspected after its formation
 * @param isConnected whether the cluster has the device's vote already. Another cluster's claim is then left as it is.
 */
async function claimDevice(survey: Survey, device: Machine, node: Machine, isConnected: boolean): Promise<void> {
  const { claim } = await readUsers(survey, device);
  const wanted = `${toBase64(survey.urn)} ${node.facts.keyDigest}`;
  if (claim === wanted || (isConnected && claim !== "" && !isOwnClaim(survey, claim))) return;
  assertFree(survey, device, { claim, clients: [] });
  await runAction(device, ["claim-device", survey.spec.clusterName, claim, wanted]);
}

/** Frees the cluster's name on the device that the program declared before, if it now declares none or another. */
export async function releaseFormerDevice(survey: Survey): Promise<void> {
  const { session, spec, formerSpec } = survey;
  const { clusterName } = spec;
  const former = formerSpec?.quorumDevice;
  if (!former || former.connection.hosts[0] === spec.quorumDevice?.connection.hosts[0]) return;
  const host = await reachFormerDevice(survey, former);
  if (host instanceof PacemakerError)
    return session.reporter.warn(
      clusterName,
      `the former quorum device cannot be reached. Before another cluster of this name can use it, run "rm -f ${claimFile(clusterName)}" there.\n${host.message}`,
    );
  const { claim } = await readUsers(survey, { host });
  if (isOwnClaim(survey, claim)) await runAction({ host }, ["claim-device", clusterName, claim, ""]);
}
