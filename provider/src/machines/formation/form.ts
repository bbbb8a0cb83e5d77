/** Forms a new cluster from machines that have the packages. */
import { randomBytes } from "node:crypto";
import { allFinished, runAction, runActionOnAll, toBase64, configureSbd } from "../setup/scripts";
import { runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { declaredOptions } from "../../pacemaker/model/corosync/options";
import { startupProperty, withInitialSettings } from "../../pacemaker/model/initialCib";
import type { Credentials, PlannedNode } from "./plan/spec";
import { declaredWatchdog } from "./plan/watchdog";
import { authenticatePcs, waitUntilOnline, type LiveCluster } from "./daemons";
import { connectDevice } from "./quorumDevice";
import { declaredDevice, type Survey } from "./survey";
import { setFencingWait } from "./watchdog";

export const randomPassword = (): string => randomBytes(24).toString("hex");

export function randomCredentials(): Credentials {
  return {
    corosyncKey: randomBytes(256).toString("base64"),
    pacemakerKey: randomBytes(256).toString("base64"),
    haclusterPassword: randomPassword(),
  };
}

/**
 * pcs writes the configuration, and ssh carries it to all nodes at once. `pcs cluster setup` could send it too, but handles
 * much of that one node after the other, and fails while Debian's default cluster exists.
 */
export async function formCluster(
  survey: Survey,
  nodes: readonly PlannedNode[],
  credentials: Credentials,
): Promise<LiveCluster> {
  const { spec, urn } = survey;
  const members = new Map(nodes.map(({ name, host }) => [name, survey.machines.get(host)!]));
  const machines = [...members.values()];
  const first = machines[0]!;
  const nodeArguments = nodes.flatMap(({ name, addresses }) => [
    name,
    ...addresses.map((address) => `addr=${address}`),
  ]);
  const [text, emptyCib] = await Promise.all([
    runAction(first, ["render", spec.clusterName, ...nodeArguments]),
    runAction(first, ["empty-cib"]),
  ]);
  const conf = new CorosyncConf(text).withDevice(declaredDevice(spec)).withOptions(declaredOptions(spec));
  await runAction(first, ["check", "new"], [conf.text]);

  // These hosts were in an interrupted formation, and are no longer declared.
  const dropped = [...survey.leftovers]
    .filter((host) => !spec.connection.hosts.includes(host))
    .map((host) => survey.machines.get(host)!);
  await runActionOnAll(dropped, ["destroy"]);
  await runActionOnAll(
    machines,
    ["configure", "form", toBase64(urn)],
    [credentials.corosyncKey, credentials.pacemakerKey, ...[withInitialSettings(emptyCib), conf.text].map(toBase64)],
  );

  const watchdog = declaredWatchdog(spec);
  if (watchdog) await allFinished(machines.map((machine) => configureSbd(machine, watchdog)));

  const cluster = { survey, conf, watchdog, members, running: new Set(members.keys()) };
  const start = async (): Promise<void> => {
    // With all nodes in corosync's membership first, Pacemaker does not take a slow one for lost.
    await runActionOnAll(machines, ["start", "corosync"]);
    // With wait_for_all, there is no quorum before the device has voted.
    await connectDevice(cluster);
    await runActionOnAll(machines, ["start", "pacemaker"]);
    await waitUntilOnline(cluster, [...members.keys()]);
    if (watchdog) await setFencingWait(cluster, watchdog);
    await runClusterCommand(
      { host: first.host, node: nodes[0]!.name },
      ["/usr/sbin/crm_attribute", "--name", startupProperty, "--delete"],
      { reads: false },
    );
  };
  await allFinished([start(), authenticatePcs(cluster, first, nodes, credentials.haclusterPassword)]);
  await runActionOnAll(machines, ["finish", "form"]);
  return cluster;
}
