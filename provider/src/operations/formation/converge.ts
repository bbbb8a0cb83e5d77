/** Brings the machines of a Cluster to the declared state. Each run starts from what it finds, and so finishes a killed one. */
import { randomBytes } from "node:crypto";
import { observe } from "../../cluster/cibReader";
import { installPackages } from "../../cluster/machines/packages";
import {
  allFinished,
  inspectMachine,
  runAction,
  type Machine,
} from "../../cluster/machines/scripts";
import { isFencingDevice } from "../../model/cib";
import { CorosyncConf } from "../../model/corosync/conf";
import { joiningBans } from "../../model/nodeSetup";
import type {
  ClusterRecord,
  Credentials,
  PlannedNode,
  RecordedNode,
} from "../../plan/formation/spec";
import type { Step } from "../../plan/formation/steps";
import {
  authenticatePcs,
  liveSession,
  reloadConf,
  runningMachines,
  type LiveCluster,
} from "./daemons";
import { formCluster, randomCredentials, randomPassword } from "./form";
import { joinNode } from "./join";
import { forgetNode, removeNode } from "./leave";
import {
  checkMachines,
  isOwned,
  prepareChange,
  type Preparation,
} from "./prepare";
import { connectDevice, removeDevice } from "./quorumDevice";
import { leaveMaintenance, restartWithConf, resumeRestart } from "./restart";
import {
  devicePackage,
  findBlockingFailure,
  memberMachines,
  packagesOfInterest,
  surveyCluster,
  type ClusterRequest,
  type Survey,
} from "./survey";

/** Thrown once a machine may have changed. The record lists the former and the new nodes, with their keys. */
export class UnfinishedClusterError extends Error {
  constructor(
    readonly reason: unknown,
    readonly record: ClusterRecord,
  ) {
    super();
  }
}

/** @throws UnfinishedClusterError, or a PacemakerError if nothing was changed. */
export async function convergeCluster(
  request: ClusterRequest,
): Promise<ClusterRecord> {
  const survey = await surveyAfterRestart(request);
  const preparation = await prepareChange(survey);
  const { record, conf, trustedKeys } = survey;
  const isCreated = !conf || isOwned(survey) || record?.isCreated === true;
  try {
    await install(survey, preparation);
    const { cluster, credentials } = conf
      ? await changeCluster(toLiveCluster(survey, conf), preparation, isCreated)
      : await createCluster(survey, preparation);
    await connectDevice(cluster);
    await setBootBehavior(cluster);
    return {
      ...(await recordCluster(cluster, preparation)),
      ...{ isCreated, credentials },
    };
  } catch (error) {
    const former = (record?.nodes ?? []).filter(
      ({ host, name }) =>
        !preparation.nodes.some(
          (node) => node.host === host && node.name === name,
        ),
    );
    const nodes = [...recordNodes(survey, conf, preparation.nodes), ...former];
    throw new UnfinishedClusterError(error, {
      ...record,
      nodes,
      trustedKeys,
      isCreated,
    });
  }
}

/** Whether a killed run has left corosync half restarted. Until that is finished, the cluster cannot be examined. */
export const findRestarting = (survey: Survey): Machine | undefined =>
  [...memberMachines(survey).values()].find(
    ({ facts }) => facts.pending === "restart",
  );

async function surveyAfterRestart(request: ClusterRequest): Promise<Survey> {
  const survey = await surveyCluster(request, { waitsForBoot: true });
  const failure = findBlockingFailure(survey);
  if (failure) throw failure;
  const restarting = findRestarting(survey);
  if (!restarting) return survey;
  const conf = new CorosyncConf(restarting.facts.conf!);
  const silent = conf.nodes.find(
    ({ name }) => !memberMachines(survey).has(name),
  );
  if (silent)
    survey.session.reporter.warn(
      request.spec.clusterName,
      `an interrupted restart of corosync is finished without ${silent.name}, which does not answer.`,
    );
  await resumeRestart(toLiveCluster(survey, conf));
  return surveyAfterRestart(request);
}

function toLiveCluster(survey: Survey, conf: CorosyncConf): LiveCluster {
  const members = memberMachines(survey);
  const running = [...members]
    .filter(([, { facts }]) => facts.activeUnits.has("pacemaker"))
    .map(([name]) => name);
  return { survey, conf, members, running: new Set(running) };
}

/** Installs the packages on all machines at once, and then makes the checks that needed them. */
async function install(
  survey: Survey,
  preparation: Preparation,
): Promise<void> {
  const { installs } = preparation;
  await allFinished(
    [...installs].map(async ([machine, packages]) => {
      await installPackages(survey.session.reporter, machine, packages);
      const { facts } = await inspectMachine(
        machine.host,
        packagesOfInterest(survey.spec),
      );
      machine.facts = facts;
    }),
  );
  if (installs.size > 0 || !preparation.arePortsChecked)
    await checkMachines(survey, preparation);
}

interface Outcome {
  readonly cluster: LiveCluster;
  readonly credentials: Credentials | undefined;
}

async function createCluster(
  survey: Survey,
  { nodes }: Preparation,
): Promise<Outcome> {
  const credentials = randomCredentials();
  return {
    cluster: await formCluster(survey, nodes, credentials),
    credentials,
  };
}

async function changeCluster(
  cluster: LiveCluster,
  { nodes, joining, steps }: Preparation,
  isCreated: boolean,
): Promise<Outcome> {
  const { record } = cluster.survey;
  const [reference] = runningMachines(cluster);
  const keys = await runAction(reference!, ["keys"]);
  const [corosyncKey = "", pacemakerKey = ""] = keys.split("\n");
  const haclusterPassword =
    record?.credentials?.haclusterPassword ?? randomPassword();
  const credentials = { corosyncKey, pacemakerKey, haclusterPassword };
  // The run that formed the cluster was killed before it could store the password.
  if (isCreated && !record?.credentials) {
    const formed = nodes.filter(({ name }) => cluster.members.has(name));
    await authenticatePcs(cluster, reference!, formed, haclusterPassword);
  }

  await leaveMaintenance(cluster);
  const isOutOfStep = [...cluster.members.values()].some(
    ({ facts }) =>
      facts.conf !== cluster.conf.text ||
      (facts.pending !== undefined && facts.pending !== "join"),
  );
  if (isOutOfStep) await reloadConf(cluster, cluster.conf);
  // A killed run may have removed a node from corosync.conf only.
  for (const { name } of record?.nodes ?? [])
    if (!cluster.conf.node(name)) await forgetNode(cluster, name);
  for (const step of steps) await runStep(cluster, step, nodes, credentials);
  const isNeeded = isCreated || joining.length > 0 || record?.credentials;
  return { cluster, credentials: isNeeded ? credentials : undefined };
}

function runStep(
  cluster: LiveCluster,
  step: Step,
  nodes: readonly PlannedNode[],
  credentials: Credentials,
): Promise<void> {
  switch (step.kind) {
    case "remove":
      return removeNode(cluster, step.node, step.isOnline, step.conf);
    case "join": {
      const node = nodes.find(({ name }) => name === step.node)!;
      return joinNode(cluster, node, step.conf, credentials);
    }
    case "remove device":
      return removeDevice(cluster, step.conf);
    case "restart":
      return restartWithConf(cluster, step.conf);
    // `connectDevice` follows the last step.
    case "add device":
    case "reload":
      return reloadConf(cluster, step.conf);
  }
}

async function setBootBehavior({
  survey,
  members,
  conf,
}: LiveCluster): Promise<void> {
  const { startOnBoot } = survey.spec;
  const units = [
    "corosync",
    "pacemaker",
    ...(conf.device ? [devicePackage] : []),
  ];
  await allFinished(
    [...members.values()].map((machine) =>
      runAction(machine, ["start-on-boot", String(startOnBoot), ...units]),
    ),
  );
}

export function recordNodes(
  { machines, record }: Survey,
  conf: CorosyncConf | undefined,
  nodes: readonly PlannedNode[],
): RecordedNode[] {
  return nodes.map((node) => ({
    ...node,
    id: conf?.node(node.name)?.id,
    versions:
      machines.get(node.host)?.facts.versions ??
      record?.nodes.find(({ host }) => host === node.host)?.versions ??
      {},
  }));
}

/** Returns the record of a finished change, and reports what the user still has to do. */
async function recordCluster(
  cluster: LiveCluster,
  { nodes, joining, steps }: Preparation,
): Promise<Omit<ClusterRecord, "isCreated">> {
  const { survey } = cluster;
  const { spec, formerSpec, record, session } = survey;
  const { cib, status } = await observe(liveSession(cluster));
  const hasDevice = [...cib.primitives.values()].some(isFencingDevice);
  if (status.fencing && !hasDevice && record?.membershipId === undefined)
    session.reporter.warn(
      spec.clusterName,
      `fencing is enabled and there is no fencing device, so no resource will start yet. Declare a StonithDevice, or, if you accept ` +
        `the risk of a service running twice, ClusterProperties with "stonith-enabled": false.`,
    );
  const hasChanged =
    steps.length > 0 ||
    formerSpec?.startOnBoot !== spec.startOnBoot ||
    spec.packages?.some((name) => !formerSpec.packages?.includes(name));
  const pendingNodes = nodes
    .map(({ name }) => name)
    .filter((name) => !cluster.members.has(name))
    .filter((name) => hasChanged || record?.pendingNodes?.includes(name));
  if (pendingNodes.length > 0)
    session.reporter.warn(
      spec.clusterName,
      `${pendingNodes.join(", ")} is down and does not have this change. Run "pulumi up" again when it is back.`,
    );
  // A new id makes Pulumi update the resources that use the connection, which then set the new nodes up.
  const hasNewNodes = joining.length > 0 || joiningBans(cib).length > 0;
  const hosts = [
    ...spec.connection.hosts,
    ...(spec.quorumDevice?.connection.hosts ?? []),
  ];
  return {
    nodes: recordNodes(survey, cluster.conf, nodes),
    trustedKeys: Object.fromEntries(
      Object.entries(survey.trustedKeys).filter(([host]) =>
        hosts.includes(host),
      ),
    ),
    membershipId:
      (hasNewNodes ? undefined : record?.membershipId) ??
      randomBytes(8).toString("hex"),
    pendingNodes: pendingNodes.length > 0 ? pendingNodes : undefined,
  };
}
