/** Asks a fencing device for the power status of its nodes, each time from another node. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { ignoresPlugs, type DescribedDevice } from "../../pacemaker/model/fenceAgent";
import { agentNameOf, mayFence, namedNodesOf } from "../../pacemaker/model/fencing";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { askAgent, fencingNodesOf, type AgentAnswer } from "./agents";

/** The exit code with which a fence agent says that the power is off. */
const exitOff = 2;

export interface StatusFailure extends AgentAnswer {
  readonly node: string;
  /** The node on which the agent has run. */
  readonly from: string;
}

export interface DeviceTrial {
  readonly device: DescribedDevice;
  readonly passed: readonly string[];
  /** The nodes whose power the device does not know, or reports as off although they run. */
  readonly failures: readonly StatusFailure[];
  /** The nodes for which no other node could run the agent. */
  readonly unasked: readonly string[];
  /** Whether the agent's monitor fails too, so that Pacemaker cannot start the device. */
  readonly isDown: boolean;
}

/** The nodes are tried one after the other, because many devices allow only one login at a time. */
export async function tryDevice(
  session: ClusterReader,
  status: ClusterStatus,
  device: DescribedDevice,
  nodes: readonly string[] = status.nodes.map(({ name }) => name),
): Promise<DeviceTrial> {
  const targets = device.metadata.hasPowerStatus ? nodes.filter((node) => mayFence(device, node)) : [];
  const passed: string[] = [];
  const failures: StatusFailure[] = [];
  const unasked: string[] = [];
  /** By asking node: whether the monitor passes there. */
  const monitors = new Map<string, boolean>();
  for (const node of targets) {
    const isOnline = status.nodes.some(({ name, online }) => name === node && online);
    let failure: StatusFailure | undefined;
    for (const from of askingNodes(status, device, node)) {
      const answer = await askFrom(session, from, device, node);
      if (!answer) continue;
      if (answer.code === 0 || (answer.code === exitOff && !isOnline)) {
        passed.push(node);
        break;
      }
      failure = { ...answer, node, from };
      if (!monitors.has(from)) monitors.set(from, await passesMonitor(session, from, device, answer));
      // The next node is asked only if this one may lack a route to a device that works for others.
      if (monitors.get(from) || !status.resources.get(device.id)?.active) break;
    }
    if (passed.includes(node)) continue;
    if (failure) failures.push(failure);
    else unasked.push(node);
  }
  const isDown = passed.length === 0 && monitors.size > 0 && ![...monitors.values()].includes(true);
  return { device, passed, failures, unasked, isDown };
}

/** Returns up to two other nodes. The one that monitors the device comes first, because it is known to reach it. */
function askingNodes(status: ClusterStatus, { id }: DescribedDevice, target: string): string[] {
  const others = fencingNodesOf(status).filter((node) => node !== target);
  const monitoring = others.filter((node) => status.resources.get(id)?.nodes.includes(node));
  return [...new Set([...monitoring, ...others])].slice(0, 2);
}

async function askFrom(
  session: ClusterReader,
  from: string,
  device: DescribedDevice,
  node?: string,
): Promise<AgentAnswer | undefined> {
  return (await queryNodes(session, [from], (clusterNode) => askAgent(session, clusterNode, device, node))).get(from);
}

/** The monitor of a device with one machine asks for its status, so a second login would show nothing new. */
async function passesMonitor(
  session: ClusterReader,
  from: string,
  device: DescribedDevice,
  { code }: AgentAnswer,
): Promise<boolean> {
  if (code === exitOff) return true;
  if (ignoresPlugs(device) && device.options.pcmk_host_argument === undefined) return false;
  return (await askFrom(session, from, device))?.code === 0;
}

/** Returns the failures that are a fault by themselves. A device that names no nodes need not know each of them. */
export function faultsOf({ device, passed, failures }: DeviceTrial): StatusFailure[] {
  const mustKnowAll = namedNodesOf(device) !== undefined || passed.length === 0;
  return failures.filter(({ code }) => mustKnowAll || code === exitOff);
}

export function describeFailure(device: DescribedDevice, { node, from, code, output, isRoot }: StatusFailure): string {
  const agent = `${agentNameOf(device)} on ${from}${isRoot ? "" : ", run without root,"}`;
  const said = output.trim().replace(/\s*\n\s*/g, "; ");
  const outcome =
    code === exitOff
      ? `reports that the power of ${node} is off, although that node runs`
      : `gets no power status of ${node} (${code === null ? "no answer in time" : `exit code ${code}`})`;
  return `${agent} ${outcome}${said && `: "${said}"`}`;
}
