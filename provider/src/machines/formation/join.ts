/** Adds a node to a running cluster. */
import { observe } from "../../pacemaker/cib/cibReader";
import { runAction, toBase64, configureSbd, type Machine } from "../setup/scripts";
import { transact } from "../../pacemaker/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { banUntilSetUp } from "../../pacemaker/model/nodeSetup";
import type { Credentials, PlannedNode } from "./plan/spec";
import {
  authenticatePcs,
  isStepFailure,
  liveSession,
  reloadConf,
  runningMachines,
  undoChange,
  waitUntilOnline,
  type LiveCluster,
} from "./daemons";
import { forgetNode } from "./forget";
import { copyDeviceCertificate } from "./quorumDevice";
import { devicePackage } from "./survey";

/** @param conf the corosync.conf that has the node */
export async function joinNode(
  cluster: LiveCluster,
  node: PlannedNode,
  conf: CorosyncConf,
  credentials: Credentials,
): Promise<void> {
  const { survey } = cluster;
  const machine = survey.machines.get(node.host)!;
  const reference = runningMachines(cluster).find((one) => one !== machine)!;
  // An interrupted run may have got as far as starting the node.
  if (!cluster.running.has(node.name)) {
    cluster.members.delete(node.name);
    const session = liveSession(cluster);
    // A node that was removed while it was down may run resources, which have to stop cleanly.
    if (survey.leftovers.has(node.host)) await runAction(machine, ["destroy"]);
    await releaseUnits(machine, reference, (await observe(session)).cib);
    const { owner } = reference.facts;
    await runAction(
      machine,
      ["configure", "join", owner === undefined ? "" : toBase64(owner)],
      [credentials.corosyncKey, credentials.pacemakerKey, "", toBase64(conf.text)],
    );
    // The other nodes of an adopted cluster may load softdog in a way that the new one lacks.
    const softdog = survey.spec.watchdog?.softdog === true;
    if (cluster.watchdog) await configureSbd(machine, { ...cluster.watchdog, ...(softdog && { softdog }) });
    if (conf.device) await copyDeviceCertificate(cluster, reference, [machine]);
    await transact(session, `add ${node.name}`, ({ cib }) => banUntilSetUp(cib, node.name));
    const previous = cluster.conf;
    await reloadConf(cluster, conf);
    const units = ["corosync", ...(conf.device ? [devicePackage] : []), "pacemaker"];
    await runAction(machine, ["start", ...units]).catch((error: unknown) => {
      if (!isStepFailure(error) || previous.node(node.name)) throw error;
      // The others would otherwise count a vote that never comes.
      return undoChange(cluster, error, async () => {
        await runAction(machine, ["destroy"]);
        await reloadConf(cluster, previous);
        await forgetNode(cluster, node.name);
      });
    });
    cluster.members.set(node.name, machine);
    cluster.running.add(node.name);
  }
  await waitUntilOnline(cluster, [...cluster.running]);
  // pcs also needs its tokens for the other nodes, which an adopted cluster may not have.
  await authenticatePcs(cluster, reference, [node], credentials.haclusterPassword).catch((error: unknown) => {
    if (!(error instanceof PacemakerError) || error.kind !== "cluster") throw error;
    survey.session.reporter.warn(
      survey.spec.clusterName,
      `${node.name} has joined, but pcs could not be authenticated to it on every node. The cluster works; before you use ` +
        `"pcs cluster" commands, run "pcs host auth".\n${error.message}`,
    );
  });
  await runAction(machine, ["finish", "join"]);
}

/**
 * Stops and disables the systemd units of the cluster's resources on the machine. Debian starts a service when it is
 * installed. Pacemaker would find it active on two nodes, and restart it on the node that serves the clients.
 */
async function releaseUnits(machine: Machine, reference: Machine, cib: Cib): Promise<void> {
  const units = [...cib.primitives.values()].flatMap(
    ({ agent }) => /^(?:systemd|service|lsb):(.+)$/.exec(agent)?.[1] ?? [],
  );
  // A wrapper, such as postfix for postfix@-, starts its instances at boot. It is treated as on the other nodes.
  const wrappers = units.flatMap((unit) => /^(.+)@/.exec(unit)?.[1] ?? []);
  const disabled = await runAction(reference, ["not-enabled", ...wrappers]);
  await runAction(machine, ["release", ...new Set([...disabled.split("\n").filter(Boolean), ...units])]);
}
