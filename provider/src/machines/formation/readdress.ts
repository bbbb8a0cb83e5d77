/**
 * Gives corosync the declared addresses after a machine has lost its former one. The cluster is then split, and may have
 * quorum nowhere, so this comes before all steps that need the cluster.
 */
import { allFinished, runAction, runActionOnAll, toBase64, type Machine } from "../setup/scripts";
import { readPartitionStatus } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { includesAddress, lackingAddresses, type AddressFault } from "../../pacemaker/model/corosync/addressFaults";
import { waitsForAll, type CorosyncConf } from "../../pacemaker/model/corosync/conf";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { quorumOf, type Step } from "./plan/steps";
import type { PlannedNode } from "./plan/spec";
import { authenticatePcs, isStepFailure, runningNodeNames, undoChange, type LiveCluster } from "./daemons";
import { assertRestartable, isRestartFailure, leaveMaintenance, restartDaemons } from "./restart";
import { memberMachines, type Survey } from "./survey";

/** How long Pacemaker gets to learn the state of the resources again, before it may stop what the split has left. */
const mergeSeconds = 20;

const lackingOn = (conf: CorosyncConf, name: string, { facts }: Machine): string[] =>
  lackingAddresses({ listed: conf.node(name)?.addresses ?? [], present: facts.addresses });

/** Whether the program replaces an address that a machine lacks, or an earlier run has begun that. */
export function needsReaddressing({ spec, conf, members, machines }: Survey): boolean {
  return [...members].some(([host, name]) => {
    const machine = machines.get(host)!;
    const declared = spec.nodes?.find((node) => node.host === host)?.addresses;
    return (
      machine.facts.pending === "addresses" ||
      (declared !== undefined && lackingOn(conf!, name, machine).some((one) => !includesAddress(declared, one)))
    );
  });
}

/**
 * @param fault what is still wrong with the addresses of `nodes`
 * @throws PacemakerError (conflict) if the nodes could not all come together after the restart.
 */
export async function planReaddressing(
  survey: Survey,
  conf: CorosyncConf,
  nodes: readonly PlannedNode[],
  fault: AddressFault | undefined,
): Promise<Step> {
  const { clusterName } = survey.spec;
  const refusal = (text: string) => new PacemakerError("conflict", `${clusterName}: ${text}.`);
  if (fault?.kind === "lacking") throw refusal(`all missing addresses have to be replaced at once. ${fault.text}`);
  const members = memberMachines(survey);
  const staying = nodes.filter(({ host }) => survey.members.has(host));
  const next = staying.reduce((all, { name, addresses }) => all.withNode(name, addresses), conf);
  const absent = next.nodes.filter(({ name }) => !members.has(name) || lackingOn(next, name, members.get(name)!)[0]);
  if (absent.length > 0)
    throw refusal(
      `new corosync addresses need every node, but none of the hosts that answer ssh is ${absent.map(({ name }) => name).join(", ")}. ` +
        `Start that machine, and put its present address into hosts. Or give the machines their former addresses again`,
    );
  const facts = [...members.values()].map((machine) => machine.facts);
  const lacksDevice =
    facts.some(({ activeUnits }) => activeUnits.has("corosync")) && !facts.some((one) => one.hasDeviceVote);
  if (next.device && waitsForAll(next) && lacksDevice)
    throw refusal(
      `after a restart, corosync would wait for the quorum device, which does not vote: see "pcs quorum device status"`,
    );
  for (const { status } of await readSides(members)) assertRestartable(clusterName, { status });
  const changes = staying
    .filter(({ name, addresses }) => conf.node(name)?.addresses.join() !== addresses.join())
    .map(({ name, addresses }) => `the addresses of ${name} to ${addresses.join(", ")}`);
  return {
    kind: "restart",
    conf: next,
    changes: changes.length > 0 ? changes : ["the addresses of an interrupted run"],
  };
}

/** One partition of a split cluster, which has its own copy of the CIB. */
interface Side {
  readonly machine: Machine;
  readonly status: ClusterStatus;
}

async function readSides(members: ReadonlyMap<string, Machine>): Promise<Side[]> {
  const answers = await allFinished(
    [...runningNodeNames(members)].map(async (node) => {
      const machine = members.get(node)!;
      const status = await readPartitionStatus({ host: machine.host, node });
      return [status.dc ?? node, { machine, status }] as const;
    }),
  );
  return [...new Map(answers).values()];
}

/** Each side needs the mode, because any of them may serve clients. */
async function enterMaintenanceOnAllSides({ members }: LiveCluster): Promise<void> {
  const sides = await readSides(members);
  const marks = await allFinished(
    sides.filter(({ status }) => status.maintenance).map(({ machine }) => runAction(machine, ["maintenance-mark"])),
  );
  const owner = marks.some((mark) => mark.trim() === "") ? "operator" : "pulumi";
  await allFinished(
    sides.filter(({ status }) => !status.maintenance).map(({ machine }) => runAction(machine, ["maintain", owner])),
  );
  // Updates have gone to the side with quorum, so its CIB must be the one that all nodes take.
  const [quorate, ...others] = sides.filter(({ status }) => status.quorate);
  if (quorate && others.length === 0) await runAction(quorate.machine, ["prevail"]);
}

export async function readdressCluster(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  const previous = cluster.conf;
  const intact = [...cluster.members].filter(
    ([name, machine]) => cluster.running.has(name) && lackingOn(previous, name, machine).length === 0,
  );
  await enterMaintenanceOnAllSides(cluster);
  await restartDaemons(cluster, conf, "addresses").catch((error: unknown) => {
    if (!isRestartFailure(error)) throw error;
    const votes = intact.reduce((total, [name]) => total + previous.node(name)!.votes, 0);
    if (votes >= quorumOf(previous) && !waitsForAll(previous))
      return undoChange(cluster, error, () => restoreMajority(cluster, previous, new Map(intact)));
    throw new PacemakerError(
      error.kind,
      `${error.message}\n${cluster.survey.spec.clusterName}: the new addresses stay, because the former ones give no quorum. ` +
        `Nothing fails over until the next "pulumi up" has finished this change.`,
      error.host,
    );
  });
  await leaveMaintenance(cluster, mergeSeconds);
}

/** Starts the nodes that still have their former addresses from the former file. */
async function restoreMajority(
  cluster: LiveCluster,
  previous: CorosyncConf,
  members: Map<string, Machine>,
): Promise<void> {
  const others = [...cluster.members].filter(([name]) => !members.has(name)).map(([, machine]) => machine);
  await runActionOnAll(others, ["write", "addresses"], [toBase64(previous.text)]);
  await runActionOnAll(others, ["stop", "pacemaker", "corosync"]);
  const majority = { ...cluster, members, running: new Set<string>() };
  await restartDaemons(majority, previous, "addresses");
  await runActionOnAll(others, ["finish", "addresses"]);
  await leaveMaintenance(majority, mergeSeconds);
}

/**
 * pcs reaches each node at the address with which it was authenticated. Only a cluster that this resource has created has
 * its password on every node.
 *
 * @param former corosync.conf at the start of this run
 */
export async function followWithPcs(
  cluster: LiveCluster,
  former: CorosyncConf,
  nodes: readonly PlannedNode[],
): Promise<void> {
  const { record, session, spec } = cluster.survey;
  const known = [...former.nodes, ...(record?.nodes ?? [])];
  const answering = nodes.filter(({ name }) => cluster.members.has(name));
  const hasMoved = answering.some(({ name, addresses }) =>
    known.some((node) => node.name === name && node.addresses[0] !== addresses[0]),
  );
  if (!hasMoved) return;
  const hosts = answering.map(({ name, addresses }) => `${name} addr=${addresses[0]}`).join(" ");
  const warn = (cause = ""): void =>
    session.reporter.warn(
      spec.clusterName,
      `pcs may still use the former addresses. Run "pcs host auth ${hosts} -u hacluster" on a node.${cause}`,
    );
  const password = record?.isCreated ? record.credentials?.haclusterPassword : undefined;
  if (password === undefined) return warn();
  await authenticatePcs(cluster, cluster.members.get(answering[0]!.name)!, answering, password).catch(
    (error: unknown) => {
      if (!isStepFailure(error)) throw error;
      warn(`\n${error.message}`);
    },
  );
}
