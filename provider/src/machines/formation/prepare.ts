/** Plans a change of a Cluster, and runs every check that is possible before a machine is touched. */
import { observe } from "../../pacemaker/cib/cibReader";
import { runAction, type Machine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { mayRebalance } from "../../pacemaker/marks/stickiness";
import type { AddressFault } from "../../pacemaker/model/corosync/addressFaults";
import { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { declaredOptions } from "../../pacemaker/model/corosync/options";
import {
  checkClocks,
  checkNodes,
  checkOwnEntry,
  checkStartable,
  checkVersions,
  checkDeviceOptions,
} from "./plan/checks";
import type { PlannedNode } from "./plan/spec";
import { affectsQuorum, planSteps, restartsCorosync, type Step } from "./plan/steps";
import { checkWatchdogTimeout, checkWatchdogVotes, declaredWatchdog } from "./plan/watchdog";
import { surveyAddresses, warnOfAddressFault, findDrift, formatDrift } from "./drift";
import { runningNodeNames } from "./daemons";
import { checkDeviceIsFree } from "./quorumDevice";
import { planFirewalls, type FirewallPlan } from "./firewall";
import { planInstalls, previewInstalls } from "./installs";
import { checkLeavingNodes } from "./leave";
import { needsReaddressing, planReaddressing } from "./readdress";
import { assertRestartable } from "./restart";
import { checkGateChange } from "../../engine/changes/gate";
import { formerOptions, declaredDevice, memberMachines, planNodes, sessionOn, type Survey } from "./survey";
import { assertSurvivorsKeepQuorum } from "./survivors";
import { checkWatchdogs, managesSbd, planWatchdog, runningWatchdog, warnOfMissingFencing } from "./watchdog";

export interface Preparation {
  readonly nodes: readonly PlannedNode[];
  /** The nodes whose machines have to be configured and started. In a new cluster, that is all of them. */
  readonly joining: readonly PlannedNode[];
  /** Empty for a new cluster. */
  readonly steps: readonly Step[];
  /** Whether the only step replaces addresses that machines have lost. The rest can be planned only after it. */
  readonly isReaddressing: boolean;
  /** By machine: the packages to install. */
  readonly installs: ReadonlyMap<Machine, readonly string[]>;
  readonly firewalls: FirewallPlan;
}

/** @throws PacemakerError if the change is not possible. Every declared host that is needed must have answered. */
export async function prepareChange(survey: Survey): Promise<Preparation> {
  const { spec, conf, machines, members, foreign } = survey;
  for (const host of spec.connection.hosts)
    if (foreign.has(host))
      throw new PacemakerError(
        "conflict",
        `${host}: it belongs to another cluster: ${foreign.get(host)}. If that cluster is no longer needed, run "pcs cluster destroy" on the machine.`,
        host,
      );
  const nodes = await planNodes(survey);
  checkNodes(nodes);
  const joining = nodes.filter(({ host }) => {
    const facts = machines.get(host)?.facts;
    return facts && (!members.has(host) || facts.pending === "join");
  });
  const isReaddressing = needsReaddressing(survey);
  const steps = conf ? await planAroundAddresses(survey, conf, nodes, joining) : [];
  await checkFiles(survey, nodes, conf ? steps.map((step) => step.conf) : [planNew(survey, nodes)]);
  await checkWatchdogs(survey, nodes, joining, steps);
  if (survey.deviceMachine && (!conf || steps.some(({ kind }) => kind === "add device")))
    await checkDeviceIsFree(survey, survey.deviceMachine);
  const installs = planInstalls(survey, nodes, joining);
  await previewInstalls(survey, installs);
  const firewalls = await checkMachines(survey, { nodes, joining, steps });
  return { nodes, joining, steps, isReaddressing, installs, firewalls };
}

/** Returns the nodes, the options and the device of a new cluster. pcs writes the rest, and may not be installed yet. */
function planNew({ spec }: Survey, nodes: readonly PlannedNode[]): CorosyncConf {
  const sketch = nodes
    .reduce((conf, { name, addresses }) => conf.withNode(name, addresses), new CorosyncConf(""))
    .withDevice(declaredDevice(spec))
    .withOptions(declaredOptions(spec));
  checkDeviceOptions(spec.clusterName, sketch);
  const watchdog = declaredWatchdog(spec);
  if (watchdog) {
    checkWatchdogVotes(spec.clusterName, sketch);
    checkWatchdogTimeout(spec.clusterName, sketch, watchdog);
  }
  return sketch;
}

/** Checks that corosync can start on each node, as that node, from each file that the change will write. */
async function checkFiles(
  survey: Survey,
  nodes: readonly PlannedNode[],
  files: readonly CorosyncConf[],
): Promise<void> {
  const { spec, machines, members } = survey;
  const named = [...nodes, ...[...members].map(([host, name]) => ({ host, name }))];
  for (const conf of files) {
    checkStartable(spec.clusterName, conf);
    for (const node of named) {
      const machine = machines.get(node.host);
      if (machine) checkOwnEntry(conf, node, machine.facts.hostName);
    }
    const listed = [...memberMachines(survey)].find(([name]) => conf.node(name));
    if (listed) await runAction(listed[1], ["check"], [conf.text]);
  }
}

/** Checks clocks, versions and ports, as far as that is possible with the packages that are installed. */
function checkMachines(
  survey: Survey,
  { nodes, joining, steps }: Pick<Preparation, "nodes" | "joining" | "steps">,
): Promise<FirewallPlan> {
  const { spec, conf, machines, deviceMachine } = survey;
  const answering = nodes.filter(({ host }) => machines.has(host));
  const factsOf = (some: readonly PlannedNode[]) => new Map(some.map(({ host }) => [host, machines.get(host)!.facts]));
  const versionsOf = (some: readonly PlannedNode[]) =>
    new Map([...factsOf(some)].map(([host, facts]) => [host, facts.versions]));
  if (joining.length > 0) checkClocks(factsOf(answering));
  checkVersions(
    versionsOf(joining),
    new Map([...memberMachines(survey).values()].map(({ host, facts }) => [host.address, facts.versions])),
  );
  const restarts = steps.some(({ kind }) => kind === "restart");
  const needsDevice = joining.length > 0 || steps.some(({ kind }) => kind === "add device");
  return planFirewalls(survey, nodes, steps, {
    peers: answering.map((node) => ({
      ...node,
      machine: machines.get(node.host)!,
      isNew: restarts || joining.includes(node),
    })),
    options: (steps.at(-1)?.conf ?? conf)?.options ?? declaredOptions(spec),
    deviceAddress: needsDevice && deviceMachine ? declaredDevice(spec)?.address : undefined,
  });
}

/** A missing corosync address splits the cluster, so it is the first thing to repair, and the first cause to name. */
async function planAroundAddresses(
  survey: Survey,
  conf: CorosyncConf,
  nodes: readonly PlannedNode[],
  joining: readonly PlannedNode[],
): Promise<Step[]> {
  assertIsDeclaredCluster(survey, conf, nodes);
  warnOfOtherCreator(survey);
  const fault = await surveyAddresses(survey, nodes);
  if (needsReaddressing(survey)) {
    assertSbdIsDeclared(survey);
    return [await planReaddressing(survey, conf, nodes, fault)];
  }
  const steps = await planExisting(survey, conf, nodes, joining).catch((error: unknown) => {
    throw withAddressCause(survey, error, fault);
  });
  warnOfAddressFault(survey, fault);
  return steps;
}

function withAddressCause({ spec }: Survey, error: unknown, fault: AddressFault | undefined): unknown {
  if (fault?.kind !== "lacking" || !(error instanceof PacemakerError)) return error;
  const cause = `${spec.clusterName}: ${fault.text}.`;
  if (error.kind === "quorum") return new PacemakerError("quorum", `${cause} Until then, no node has quorum.`);
  return new PacemakerError(
    error.kind,
    `${cause} Do that first, because it may be the cause of this:\n${error.message}`,
    error.host,
  );
}

function assertSbdIsDeclared(survey: Survey): void {
  const [reference] = memberMachines(survey).values();
  if (reference!.facts.enabledUnits.has("sbd") && !managesSbd(survey))
    throw new PacemakerError(
      "conflict",
      `${survey.spec.clusterName}: the cluster uses sbd, which the program does not declare. If sbd has no shared disk, declare "watchdog". ` +
        `Otherwise make this change with pcs, and then declare it.`,
    );
}

async function planExisting(
  survey: Survey,
  conf: CorosyncConf,
  nodes: readonly PlannedNode[],
  joining: readonly PlannedNode[],
): Promise<Step[]> {
  const { spec } = survey;
  const members = memberMachines(survey);
  const session = sessionOn(survey, members.values());
  const observation = await observe(session);
  const online = new Set(observation.status.nodes.filter((node) => node.online).map(({ name }) => name));
  const steps = planSteps({
    clusterName: spec.clusterName,
    conf,
    online,
    nodes,
    isDeviceVoting: [...members.values()].some(({ facts }) => facts.hasDeviceVote),
    nodesWithoutDeviceVote: new Set([...members].filter(([, { facts }]) => !facts.hasDeviceVote).map(([name]) => name)),
    isRestartPending: [...members.values()].some(({ facts }) => facts.pending === "restart"),
    joining: new Set(joining.map(({ name }) => name)),
    device: declaredDevice(spec),
    options: declaredOptions(spec),
    formerOptions: formerOptions(survey),
    watchdog: runningWatchdog(survey),
    watchdogChange: planWatchdog(survey),
  });
  if (steps.length === 0) return steps;

  const [deviceHost = ""] = spec.quorumDevice?.connection.hosts ?? [];
  const deviceFailure = survey.failures.get(deviceHost);
  if (deviceFailure && steps.some(({ kind }) => kind === "add device")) throw deviceFailure;
  const silent = conf.nodes.find(({ name }) => online.has(name) && !members.has(name));
  if (silent)
    throw new PacemakerError(
      "conflict",
      `${spec.clusterName}: the node ${silent.name} is online, but none of the hosts that answer ssh is that node. ` +
        `It needs the new corosync.conf: make it reachable, or switch it off.`,
    );
  if (steps.some(({ kind }) => kind !== "reload")) assertSbdIsDeclared(survey);
  // The present votes hold only until a step changes them. The later steps are checked again when their turn comes.
  const first = steps.find(affectsQuorum);
  // After an interrupted reload, corosync may count by the former file until this run has finished that reload.
  const isReloadPending = [...members.values()].some(({ facts }) => facts.pending === "reload");
  if (first && !isReloadPending)
    await assertSurvivorsKeepQuorum({ survey, members, running: runningNodeNames(members) }, first);
  if (steps.some(restartsCorosync)) assertRestartable(spec.clusterName, observation);
  await checkGateChange(survey.session, observation.cib, managesSbd(survey) && !spec.watchdog);
  warnOfMissingFencing(survey, observation, steps);
  await checkLeavingNodes(survey, session, observation, steps);
  if (joining.length > 0 && mayRebalance(observation.cib))
    survey.session.reporter.warn(
      spec.clusterName,
      `no resource-stickiness is set, so Pacemaker may move running resources to the new node. To prevent that, first ` +
        `declare ResourceDefaults with "resource-stickiness".`,
    );
  return steps;
}

/** A rename without an alias is a new resource to Pulumi, which adopts the cluster and so never takes it down. */
function warnOfOtherCreator(survey: Survey): void {
  const { session, spec, record, isOwned } = survey;
  const [creator] = [...memberMachines(survey).values()].flatMap(({ facts }) => facts.owner ?? []);
  if (record || isOwned || creator === undefined) return;
  session.reporter.warn(
    spec.clusterName,
    `the cluster was created by ${creator}. This resource only adopts it, so its destroy will leave the cluster running. ` +
      `If you have renamed the resource, give it the option aliases: [${JSON.stringify(creator)}].`,
  );
}

/** Refuses a cluster that has nodes which the program has never declared, and an adoption that would change it. */
function assertIsDeclaredCluster(survey: Survey, conf: CorosyncConf, nodes: readonly PlannedNode[]): void {
  const { spec, record } = survey;
  const known = [...nodes, ...(record?.nodes ?? [])].map(({ name }) => name);
  const unknown = conf.nodes.filter(({ name }) => !known.includes(name));
  if (unknown.length > 0)
    throw new PacemakerError(
      "conflict",
      `${spec.clusterName}: the cluster on these hosts also has the node ${unknown.map(({ name }) => name).join(", ")}, which the program does not declare. ` +
        `Add its host to hosts, or remove it with "pcs cluster node remove".`,
    );
  if (record || spec.adopt === "update" || survey.isOwned) return;
  const drift = findDrift(survey, conf, nodes);
  if (Object.keys(drift).length > 0)
    throw new PacemakerError(
      "conflict",
      `${spec.clusterName}: the cluster exists, but differs from its declaration:\n${formatDrift(drift)}\n` +
        `Declare it as it is ("npx pulumi-pacemaker adopt --cluster" writes that), or set adopt: "update" to change it.`,
    );
}
