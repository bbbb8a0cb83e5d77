/** Brings the machines of a Cluster to the declared state. Each run starts from what it finds, and so finishes a killed one. */
import { allFinished, runAction } from "../setup/scripts";
import { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import type { ClusterRecord, Credentials, PlannedNode } from "./plan/spec";
import type { Step } from "./plan/steps";
import { markUnnamedAddresses } from "./drift";
import { closeUnusedPorts } from "./closePorts";
import { authenticatePcs, reloadConf, runningMachines, runningNodeNames, type LiveCluster } from "./daemons";
import { releaseFormerDevice, connectDevice, removeDevice } from "./quorumDevice";
import { openPorts, shareFirewallChoice } from "./firewall";
import { forgetNode } from "./forget";
import { formCluster, randomCredentials, randomPassword } from "./form";
import { resolveInstalls, runInstalls, splitInstalls } from "./installs";
import { joinNode } from "./join";
import { cancelDrain, removeNode, logOutRemovedNodes } from "./leave";
import { prepareChange, type Preparation } from "./prepare";
import { followWithPcs, readdressCluster } from "./readdress";
import { formerAndPlannedNodes, recordCluster } from "./record";
import { needsRecovery, recoverCluster } from "./recover";
import { leaveMaintenance, restartWithConf, writeForRestart } from "./restart";
import { beginSafeguards, finishSafeguards } from "./safeguards";
import {
  devicePackage,
  findBlockingFailure,
  isOwnCluster,
  memberMachines,
  surveyCluster,
  type ClusterRequest,
  type Survey,
} from "./survey";
import { assertSurvivorsKeepQuorum } from "./survivors";
import { changeWatchdog, ensureRejoinWait, runningWatchdog } from "./watchdog";
import { declaredOptions } from "../../pacemaker/model/corosync/options";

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
export async function convergeCluster(request: ClusterRequest): Promise<ClusterRecord> {
  let survey = await surveyForChange(request);
  if (survey.conf && needsRecovery(survey)) {
    const cluster = toLiveCluster(survey, survey.conf);
    await recoverCluster(cluster);
    // The cluster has to fail over again even if the program is refused below.
    await leaveMaintenance(cluster);
    survey = await surveyForChange(request, survey);
  }
  let preparation = await prepareChange(survey);
  const installs = await resolveInstalls(survey, preparation.installs);
  const isCreated = (): boolean => !survey.conf || survey.isOwned || request.record?.isCreated === true;
  const formerConf = survey.conf;
  try {
    const [rulePackages, otherPackages] = splitInstalls(installs);
    await runInstalls(survey, rulePackages);
    if (installs.size > 0) await beginSafeguards(survey, preparation.firewalls.safeguards);
    if (preparation.isReaddressing) {
      await openPorts(survey, preparation.firewalls);
      await readdressCluster(toLiveCluster(survey, survey.conf!), preparation.steps[0]!.conf);
    }
    await runInstalls(survey, otherPackages);
    if (installs.size > 0 || preparation.isReaddressing) {
      // That takes minutes, in which nodes may have come and gone. Some checks also need the packages.
      const after = await surveyForChange(request, survey);
      [survey, preparation] = [after, await prepareChange(after)];
    }
    await openPorts(survey, preparation.firewalls);
    const { cluster, credentials } = survey.conf
      ? await changeCluster(toLiveCluster(survey, survey.conf), preparation, isCreated())
      : await createCluster(survey, preparation);
    if (formerConf) await followWithPcs(cluster, formerConf, preparation.nodes);
    await markUnnamedAddresses(survey, preparation.nodes);
    await setBootBehavior(cluster);
    await ensureRejoinWait(cluster);
    await shareFirewallChoice(survey, cluster.members.values());
    await closeUnusedPorts(survey, cluster.conf, preparation.nodes);
    await finishSafeguards(survey, preparation.firewalls.safeguards, cluster.members);
    await survey.session.service.machines.configure(survey, cluster.members.values());
    const record = await recordCluster(cluster, preparation);
    return { ...record, isCreated: isCreated(), hasSafeguards: isOwnCluster(survey), credentials };
  } catch (error) {
    throw new UnfinishedClusterError(error, {
      ...request.record,
      nodes: formerAndPlannedNodes(survey, preparation.nodes),
      // The next run needs the key of a former quorum device to close its port.
      trustedKeys: { ...request.record?.trustedKeys, ...survey.trustedKeys },
      isCreated: isCreated(),
      attemptedOptions: [...new Set([...(request.record?.attemptedOptions ?? []), ...changedOptions(survey)])],
    });
  }
}

/** Returns the paths of the declared options that corosync.conf did not have with these values. */
function changedOptions({ spec, conf }: Survey): string[] {
  return [...declaredOptions(spec)].filter(([path, value]) => conf?.options.get(path) !== value).map(([path]) => path);
}

/** @param earlier a survey of the same run, whose keys are enforced */
async function surveyForChange(request: ClusterRequest, earlier?: Survey): Promise<Survey> {
  const survey = await surveyCluster(request, {
    isForChange: true,
    waitsForBoot: true,
    knownKeys: earlier?.trustedKeys,
  });
  const failure = findBlockingFailure(survey);
  if (failure) throw failure;
  return survey;
}

function toLiveCluster(survey: Survey, conf: CorosyncConf): LiveCluster {
  const members = memberMachines(survey);
  return { survey, conf, members, running: runningNodeNames(members), watchdog: runningWatchdog(survey) };
}

interface Outcome {
  readonly cluster: LiveCluster;
  readonly credentials: Credentials | undefined;
}

async function createCluster(survey: Survey, { nodes }: Preparation): Promise<Outcome> {
  const credentials = randomCredentials();
  return { cluster: await formCluster(survey, nodes, credentials), credentials };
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
  const haclusterPassword = record?.credentials?.haclusterPassword ?? randomPassword();
  const credentials = { corosyncKey, pacemakerKey, haclusterPassword };
  // The run that formed the cluster was killed before it could store the password.
  if (isCreated && !record?.credentials) {
    const formed = nodes.filter(({ name }) => cluster.members.has(name));
    await authenticatePcs(cluster, reference!, formed, haclusterPassword);
  }

  await finishInterruptedSteps(cluster, nodes);
  for (const step of steps) {
    await assertSurvivorsKeepQuorum(cluster, step);
    await runStep(cluster, step, nodes, credentials);
  }
  // The former host may be the same machine under another address, so its claim ends first.
  await releaseFormerDevice(cluster.survey);
  await connectDevice(cluster);
  const isNeeded = isCreated || joining.length > 0 || record?.credentials;
  return { cluster, credentials: isNeeded ? credentials : undefined };
}

/** Completes or undoes what a killed run has left, as far as the planned steps do not cover it. */
async function finishInterruptedSteps(cluster: LiveCluster, nodes: readonly PlannedNode[]): Promise<void> {
  await leaveMaintenance(cluster);
  for (const { name } of nodes) {
    const machine = cluster.members.get(name);
    if (machine?.facts.pending === "leave") await cancelDrain(cluster, name, machine);
  }
  await logOutMissedNodes(cluster);
  const isOutOfStep = [...cluster.members.values()].some(
    ({ facts: { conf, pending } }) => conf !== cluster.conf.text || pending === "form" || pending === "reload",
  );
  if (isOutOfStep) await reloadConf(cluster, cluster.conf);
  // A node may have been removed from corosync.conf only.
  for (const { name } of cluster.survey.record?.nodes ?? [])
    if (!cluster.conf.node(name)) await forgetNode(cluster, name);
}

/** Covers a node that was removed by hand, and one whose removal a member has missed, because that member was down. */
async function logOutMissedNodes(cluster: LiveCluster): Promise<void> {
  const { survey, conf, members } = cluster;
  const listed = [...members.values()].flatMap(({ facts }) => new CorosyncConf(facts.conf!).nodes);
  const removed = [...listed, ...(survey.record?.nodes ?? [])]
    .map(({ name }) => name)
    .filter((name) => !conf.node(name));
  const isReplaced = listed.some(({ name, addresses }) => conf.node(name)?.addresses.join() !== addresses.join());
  if (removed.length > 0 || isReplaced) await logOutRemovedNodes(cluster, removed);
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
    case "watchdog":
      return changeWatchdog(cluster, step);
    case "write":
      return writeForRestart(cluster, step.conf);
    case "restart":
      return restartWithConf(cluster, step.conf);
    // `connectDevice` follows the last step.
    case "add device":
    case "reload":
      return reloadConf(cluster, step.conf);
  }
}

async function setBootBehavior({ survey, members, conf }: LiveCluster): Promise<void> {
  const { startOnBoot } = survey.spec;
  const units = ["corosync", "pacemaker", ...(conf.device ? [devicePackage] : [])];
  await allFinished(
    [...members.values()].map((machine) => runAction(machine, ["start-on-boot", String(startOnBoot), ...units])),
  );
}
