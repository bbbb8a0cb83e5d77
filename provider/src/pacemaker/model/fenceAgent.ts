/** Derives from a fence agent's metadata what Pacemaker passes to the agent, and which machine the agent then switches. */
import { groupEntries } from "../../common/groups";
import { agentNameOf, mayFence, plugOf, type FencingDevice } from "./fencing";
import { parseAgentActions, parseAgentMetadata, type AgentMetadata } from "./metadata";
import { isTrue } from "./placement";
import { child, children, parseXml } from "./xml";

/** The lint rule that reports a shared machine. Ignoring it also allows the create or change of such a device. */
export const sameMachineRule = "same-machine";

export interface FenceAgent {
  readonly parameters: AgentMetadata;
  /** By parameter. */
  readonly defaults: ReadonlyMap<string, string | undefined>;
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
  const hasPowerStatus = !isFabric && actions.some(({ name }) => name === "status");
  return parameters && { parameters, defaults: parseDefaults(text), hasPowerStatus };
}

function parseDefaults(text: string): FenceAgent["defaults"] {
  const parameters = children(child(parseXml(text), "parameters"), "parameter");
  return new Map(parameters.map((one) => [one.attributes.name ?? "", child(one, "content")?.attributes.default]));
}

/** Whether the option sets how much the agent logs, or where. */
export const isLoggingOption = (name: string): boolean => /verbose|debug|logging|^quiet$/i.test(name);

/** Returns the options that Pacemaker passes to the agent: for a node, or for the monitor. */
export function agentOptionsOf(device: DescribedDevice, node?: string): Record<string, string> {
  const { options, metadata } = device;
  const own = Object.entries(options).filter(([name]) => !/^(pcmk_\w+|provides|stonith-timeout|action)$/.test(name));
  if (node === undefined) return Object.fromEntries(own);
  const argument = options.pcmk_host_argument ?? ["port", "plug"].find((name) => metadata.parameters.has(name));
  const target = argument === "none" ? {} : { [argument ?? "port"]: plugOf(device, node) };
  return { nodename: node, ...target, ...Object.fromEntries(own) };
}

/**
 * Returns the option with the machine's address, if the agent is for a device that has one machine, such as a BMC.
 *
 * The agents' library adds `port_as_ip` to each agent that declares an address and no plug. fence_vmware and
 * fence_powerman read a plug without declaring it, and fence_crosslink does the opposite. Their metadata does not show
 * that, so each is recognized by a parameter that only it has.
 */
function machineOptionOf({ parameters }: FenceAgent): string | undefined {
  if (parameters.has("crosscableip")) return "crosscableip";
  const readsPlug = parameters.has("vmware_type") || parameters.has("powerman_path");
  return parameters.has("port_as_ip") && !readsPlug ? "ip" : undefined;
}

export const ignoresPlugs = ({ metadata, options }: DescribedDevice): boolean =>
  machineOptionOf(metadata) !== undefined && !isTrue(options.port_as_ip);

/** The options that say when and how a machine is switched, and not which one. */
const mannerOptions = [
  /delay|timeout|retry|retries|retrans|sleep/,
  /passw|^(identity_file|hexadecimal_kg|auth|hash|cipher|privlvl|lanplus|ssh|notls|tls1\.0|ssl(_(in)?secure)?)$/,
  /^(method|missing_as_off|use_sudo|command_prompt|(plug_)?separator|snmp_version|inet[46]_only|(?!api_)\w+_path)$/,
  // The id of a virtual machine is unique in a Proxmox cluster.
  /^(pve_node(_auto)?|vmtype)$/,
];

/** An option that is not known here counts, so that a correct device is not refused. */
function maySelectMachine({ metadata }: DescribedDevice, name: string, value: string): boolean {
  if (value === metadata.defaults.get(name) || metadata.parameters.get(name)?.type === "second") return false;
  // On a hypervisor or in a cloud, each user may have machines of the same name.
  if (name === "username") return machineOptionOf(metadata) === undefined;
  return !isLoggingOption(name) && !mannerOptions.some((pattern) => pattern.test(name));
}

/** Returns a key for each plug that fencing the node switches. The key has all options that may select a machine. */
function switchKeysOf(device: DescribedDevice, node: string): string[] {
  const { parameters } = device.metadata;
  const { nodename, port, plug: given = port, port_as_ip: isAddress, ...rest } = agentOptionsOf(device, node);
  const others = Object.fromEntries(
    Object.entries(rest).map(([name, value]) => [parameters.get(name)?.replacedWith[0] ?? name, value]),
  );
  // The option `uuid` of fence_openstack overrides the plug.
  const { uuid: plug = given, ...options } = others;
  if (isTrue(isAddress) && plug !== undefined) options.ip = plug;
  // An agent that gets a plug has another use for `nodename`: to fence_pve, it is the hypervisor.
  const hasPlug = parameters.has("port") || parameters.has("plug");
  const readsName = !hasPlug || (plug === undefined && parameters.has("nodename"));
  const selectors = Object.entries(options).filter(([name, value]) => maySelectMachine(device, name, value));
  const hasOneMachine = machineOptionOf(device.metadata) !== undefined;
  const plugs = hasOneMachine || plug === undefined ? [""] : plug.split(options.plug_separator || ",");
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
  const option = machineOptionOf(device.metadata);
  const unless = device.metadata.parameters.has("port_as_ip") ? ` unless "port_as_ip" is set` : "";
  return {
    problem,
    advice: option
      ? `${agentNameOf(device)} switches the machine at "${option}", and ignores plugs${unless}. Declare one ` +
        `device for each node, such as { hosts: ["${nodes[0]}"], options: { ${option}: ADDRESS_FOR_THAT_NODE } }.`
      : `Give each node its own plug in "hosts", and leave "plug", "port", "uuid" and "pcmk_host_argument" out of "options".`,
  };
}
