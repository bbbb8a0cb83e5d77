/** Derives from a fence agent's metadata what Pacemaker passes to the agent, and which machine the agent then switches. */
import { groupEntries } from "../common/groups";
import { agentNameOf, mayFence, plugOf, type FencingDevice } from "./fencing";
import { parseAgentActions, parseAgentMetadata, type AgentMetadata } from "./metadata";
import { isTrue } from "./placement";

export interface FenceAgent {
  readonly parameters: AgentMetadata;
  /** The status of an agent that cuts a node off from a disk or a network says nothing about its power. */
  readonly hasPowerStatus: boolean;
}

export interface DescribedDevice extends FencingDevice {
  readonly metadata: FenceAgent;
}

export function parseFenceAgent(text: string): FenceAgent | undefined {
  const parameters = parseAgentMetadata(text);
  const actions = parseAgentActions(text);
  const isFabric = actions.some(({ name, attributes }) => name === "on" && isTrue(attributes.automatic));
  return parameters && { parameters, hasPowerStatus: !isFabric && actions.some(({ name }) => name === "status") };
}

/** Returns the options that Pacemaker passes to the agent: for a node, or for the monitor. */
export function agentOptionsOf(device: DescribedDevice, node?: string): Record<string, string> {
  const { options, metadata } = device;
  const own = Object.entries(options).filter(([name]) => !/^(pcmk_\w+|provides|stonith-timeout|action)$/.test(name));
  if (node === undefined) return Object.fromEntries(own);
  const argument = options.pcmk_host_argument ?? ["port", "plug"].find((name) => metadata.parameters.has(name));
  const target = argument === "none" ? {} : { [argument ?? "port"]: plugOf(device, node) };
  return { nodename: node, ...target, ...Object.fromEntries(own) };
}

/** An agent with the parameter `port_as_ip` is for a device that has one machine, such as a BMC. */
const hasOneMachine = ({ parameters }: FenceAgent): boolean => parameters.has("port_as_ip");

export const ignoresPlugs = ({ metadata, options }: DescribedDevice): boolean =>
  hasOneMachine(metadata) && !isTrue(options.port_as_ip);

/** Returns a key for each plug that fencing the node switches. The key has all options that may select a machine. */
function switchKeysOf(device: DescribedDevice, node: string): string[] {
  const { parameters } = device.metadata;
  const { nodename, port, plug = port, ...others } = agentOptionsOf(device, node);
  const readsName = parameters.has("nodename") || !(parameters.has("port") || parameters.has("plug"));
  const selectors = Object.entries(others).filter(([name]) => parameters.get(name)?.type !== "second");
  const plugs = ignoresPlugs(device) || plug === undefined ? [""] : plug.split(others.plug_separator || ",");
  return plugs.map((one) => JSON.stringify([device.agent, selectors.toSorted(), one, readsName ? nodename : ""]));
}

/** Several nodes for which the same machine would be switched. */
export interface SharedMachine {
  readonly devices: readonly DescribedDevice[];
  readonly nodes: readonly string[];
}

export function findSharedMachines(devices: readonly DescribedDevice[], nodes: readonly string[]): SharedMachine[] {
  const uses = devices
    .filter(({ metadata }) => metadata.hasPowerStatus)
    .flatMap((device) => nodes.filter((node) => mayFence(device, node)).map((node) => ({ device, node })));
  const byKey = groupEntries(
    uses.flatMap((use) => switchKeysOf(use.device, use.node).map((key) => [key, use] as const)),
  );
  return [...byKey.values()]
    .map((group) => ({
      devices: [...new Set(group.map(({ device }) => device))],
      nodes: [...new Set(group.map(({ node }) => node))].sort(),
    }))
    .filter((shared) => shared.nodes.length > 1);
}

export function describeSharedMachine({ devices, nodes }: SharedMachine): { problem: string; advice: string } {
  const problem = `${devices.map(({ id }) => id).join(" and ")} would switch the same machine for ${nodes.join(", ")}`;
  const device = devices[0]!;
  if (devices.length > 1) return { problem, advice: "Give each device the address or the plug of its own node." };
  return {
    problem,
    advice: hasOneMachine(device.metadata)
      ? `${agentNameOf(device)} switches the machine at "ip", and ignores plugs unless "port_as_ip" is set. Declare one ` +
        `device for each node, such as { hosts: ["${nodes[0]}"], options: { ip: ADDRESS_OF_ITS_BMC } }.`
      : `Give each node its own plug in "hosts", and leave "plug", "port" and "pcmk_host_argument" out of "options".`,
  };
}
