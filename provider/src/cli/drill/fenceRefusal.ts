/** Finds the reason to refuse the drill "fence", by following the choices that Pacemaker's fencer would make. */
import type { ClusterReader, Observation } from "../../pacemaker/cib/cibReader";
import { crmResource } from "../../pacemaker/cib/cleanUp";
import { parseToolOutput, runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { describeDevices, fencingNodesOf } from "../../inspect/fencing/agents";
import { describeFailure, faultsOf, tryDevice } from "../../inspect/fencing/trial";
import { describeSharedMachine, findSharedMachines, type DescribedDevice } from "../../pacemaker/model/fenceAgent";
import { enabledFencingDevices, isFencedByWatchdog, mayFence, watchdogId } from "../../pacemaker/model/fencing";
import { parseAgentActions } from "../../pacemaker/model/metadata";
import { parsePlacement } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { descendants, parseXml } from "../../pacemaker/model/xml";
import { levelsOf } from "../../pacemaker/plan/stonithLevel";
import { findNode } from "../../mail/queues/queues";
import { isGated } from "../../pacemaker/model/jointView";

/** What is known about the fencing of one node. */
interface Survey {
  readonly session: ClusterReader;
  readonly status: ClusterStatus;
  readonly node: string;
  readonly devices: readonly DescribedDevice[];
  /** For each online node, the ids of the devices that its fencer would use for `node`. */
  readonly offers: ReadonlyMap<string, readonly string[]>;
}

/** The outcome of one device, or of one level. With none of these fields, it restarts the node. */
interface Outcome {
  /** Why the drill would do harm, or would prove nothing. */
  readonly refusal?: string;
  /** Why it fails, so that the fencer goes on to the next one. */
  readonly fault?: string;
  /** It switches no power. */
  readonly isPassive?: boolean;
}

/**
 * Returns why fencing the node would fail, hit another machine, leave the machine off, or differ from the fencing of a
 * lost node, as far as that can be known without trying.
 */
export async function findFenceRefusal(
  session: ClusterReader,
  { cib, status }: Observation,
  node: string,
): Promise<string | undefined> {
  const nodes = fencingNodesOf(status);
  if (!nodes.includes(node)) return `the cluster has no node ${node} that is online; it has ${nodes.join(", ")}`;
  if (!status.fencing && isGated(status))
    return `the stack has "waitForQuorum: false", so the cluster fences no node. Use the drill "stop-node"`;
  if (!status.fencing) return "fencing is off";
  const placement = parsePlacement(cib.text);
  const action = findProperty(placement.properties, "stonith-action");
  // If the cluster misses the node before the device has answered, it fences the node too.
  if (switchesOff(action.value))
    return `${action.name} is ${action.value}: the cluster does not fence by a reboot, and could leave ${node} off`;
  const enabled = enabledFencingDevices(cib, placement, Date.now()).filter(({ id }) => id !== watchdogId);
  const devices = await describeDevices(session, status, enabled);
  const shared = findSharedMachines(devices, nodes).find((one) => one.nodes.includes(node));
  if (shared) return describeSharedMachine(shared).problem;
  const survey = { session, status, node, devices, offers: await readOffers(session, nodes, node) };
  const levels = levelsOf(cib, placement, node).map((level) => level.devices);
  const outcomes = levels.length > 0 ? await followLevels(survey, levels) : await followDevices(survey);
  const refusal = outcomes.find((one) => one.refusal !== undefined)?.refusal;
  if (refusal !== undefined || outcomes.some(restarts)) return refusal;
  // The watchdog would restart the node too, and hide that its device fails.
  const faults = outcomes.flatMap(({ fault }) => fault ?? []);
  if (faults.length > 0) return faults.join("; ");
  const hasWatchdog = isFencedByWatchdog(placement) && (levels.at(-1)?.includes(watchdogId) ?? true);
  return hasWatchdog ? undefined : `neither a power switch nor a watchdog would restart ${node}`;
}

const restarts = ({ refusal, fault, isPassive }: Outcome): boolean => !refusal && !fault && !isPassive;

/** The agents' library takes "disable" for "off". */
const switchesOff = (action: string | undefined): boolean => /^(off|poweroff|disable)$/i.test(action ?? "");

/** A fencer has only the devices that may run on its node. */
async function readOffers(session: ClusterReader, nodes: readonly string[], target: string): Promise<Survey["offers"]> {
  const parse = (text: string): string[] =>
    [...descendants(parseXml(text))].flatMap((one) => (one.name === "item" ? (one.text ?? []) : []));
  const offers = new Map<string, string[]>();
  // A fencer may ask a device for its nodes, and many devices allow only one login at a time.
  for (const name of nodes) {
    const clusterNode = await findNode(session, name);
    const text = await runClusterCommand(clusterNode, ["/usr/sbin/stonith_admin", "--list", target, "--output-as=xml"]);
    offers.set(name, parseToolOutput(clusterNode, "stonith_admin", text, parse));
  }
  return offers;
}

/** The other nodes that would use the device. */
const executorsOf = ({ offers, node }: Survey, id: string): string[] =>
  [...offers].filter(([name, ids]) => name !== node && ids.includes(id)).map(([name]) => name);

/** Without levels, the fencer may choose any device that another node has. */
async function followDevices(survey: Survey): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const device of survey.devices.filter((one) => mayFence(one, survey.node)))
    outcomes.push(await judgeDevice(survey, device.id, "reboot"));
  return outcomes;
}

/** Returns the outcome of each level, up to the first one that would end the fencing. */
async function followLevels(survey: Survey, levels: readonly (readonly string[])[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const ids of levels) {
    const outcome = await judgeLevel(survey, ids);
    outcomes.push(outcome);
    if (outcome.refusal !== undefined || restarts(outcome)) break;
  }
  return outcomes;
}

/** The fencer switches several devices all off, and then all on. If one fails, it does not switch the others on again. */
async function judgeLevel(survey: Survey, ids: readonly string[]): Promise<Outcome> {
  const { node, offers } = survey;
  if (ids.includes(watchdogId))
    return ids.length === 1 ? { isPassive: true } : { refusal: `the level ${ids.join(", ")} could leave ${node} off` };
  // Within a level, the fencer prefers the node itself to the next level.
  const own = ids.find((id) => offers.get(node)?.includes(id) && executorsOf(survey, id).length === 0);
  if (own !== undefined) return { refusal: describeSelfFencing(own, node) };
  if (ids.length === 1) return judgeDevice(survey, ids[0]!, "reboot");
  const outcomes: Outcome[] = [];
  for (const id of ids) outcomes.push(await judgeDevice(survey, id, "on"));
  const fault = outcomes.find((one) => one.fault !== undefined)?.fault;
  if (fault !== undefined)
    return { refusal: `the level ${ids.join(", ")} needs all its devices, and could leave the others off: ${fault}` };
  const refused = outcomes.find((one) => one.refusal !== undefined);
  return refused ?? (outcomes.some(restarts) ? {} : { refusal: describeIsolation(ids.join(", "), node) });
}

const describeSelfFencing = (id: string, node: string): string =>
  `no other node may use ${id}, so ${node} would fence itself, which a lost node cannot do. See "pcs constraint"`;

const describeIsolation = (id: string, node: string): string => `${id} would cut ${node} off without restarting it`;

/** @param action the last action that the fencer asks of the device, which has to leave the power on */
async function judgeDevice(survey: Survey, id: string, action: "reboot" | "on"): Promise<Outcome> {
  const { session, status, node, offers } = survey;
  const device = survey.devices.find((one) => one.id === id);
  if (!device) return { fault: `${id} is missing or disabled, or its agent is not installed` };
  const executors = executorsOf(survey, id);
  if (executors.length === 0 && offers.get(node)?.includes(id)) return { fault: describeSelfFencing(id, node) };
  // A device that is asked for its nodes is not offered while it fails, and the trial has the cause of that.
  const askers = status.nodes.filter(({ name }) => executors.length === 0 || [node, ...executors].includes(name));
  const [failure] = faultsOf(await tryDevice(session, { ...status, nodes: askers }, device, [node]));
  if (failure) return { fault: describeFailure(device, failure) };
  if (executors.length === 0) return { fault: `no node would use ${id} to fence ${node}` };
  const actions = await readActions(session, executors[0]!, device);
  if (!device.metadata.hasPowerStatus) {
    // An agent without "on", such as fence_kdump, only waits for a sign of a crash.
    if (!actions.includes("on"))
      return action === "on" ? { fault: `${id} fails for a node that runs` } : { isPassive: true };
    return action === "on" ? { isPassive: true } : { refusal: describeIsolation(id, node) };
  }
  const cause = explainStayingOff(device, actions, action);
  return cause === undefined ? {} : { refusal: `${id} would leave ${node} off, because ${cause}` };
}

async function readActions(session: ClusterReader, node: string, { agent }: DescribedDevice): Promise<string[]> {
  const text = await runClusterCommand(await findNode(session, node), [crmResource, "--show-metadata", agent]);
  return parseAgentActions(text).map(({ name }) => name);
}

/** The fencer takes the option `action` for `pcmk_reboot_action`, and sends "off" to an agent that has no "reboot". */
function explainStayingOff(
  { options }: DescribedDevice,
  actions: readonly string[],
  action: "reboot" | "on",
): string | undefined {
  if (!actions.includes(action)) return `its agent has no action "${action}"`;
  const option = [`pcmk_${action}_action`, ...(action === "reboot" ? ["action"] : [])].find((name) => name in options);
  return option !== undefined && switchesOff(options[option]) ? `it has ${option}=${options[option]}` : undefined;
}
