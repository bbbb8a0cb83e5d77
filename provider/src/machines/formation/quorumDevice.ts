/** Connects the nodes to corosync-qnetd, and disconnects them. */
import { allFinished, inspectMachine, runActionOnAll, runCertificateAction, type Machine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { qnetdPort, type CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { reloadConf, runningMachines, type LiveCluster } from "./daemons";
import { claimDevice } from "./deviceClaim";
import { devicePackage } from "./survey";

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
