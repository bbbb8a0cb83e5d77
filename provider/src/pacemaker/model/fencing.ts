/** What the CIB says about fencing: the devices, their nodes, and the watchdog. */
import { isFencingDevice, type Cib, type Primitive } from "./cib";
import { parseDuration } from "./values";
import { resolveMeta } from "./inherited";
import { includesNode } from "./nodeNames";
import { isTrue, isFalse, type Placement } from "./placement";
import { findProperty } from "./propertyNames";

/** A fencing device in the CIB or in a program. Its agent has the prefix "stonith:". */
export type FencingDevice = Pick<Primitive, "id" | "agent" | "options">;

export const agentNameOf = ({ agent }: FencingDevice): string => agent.replace(/^stonith:/, "");

export const fencingDevices = (cib: Cib): Primitive[] => [...cib.primitives.values()].filter(isFencingDevice);

/** No node can use a disabled device. */
export function enabledFencingDevices(cib: Cib, placement: Placement, now: number): Primitive[] {
  return fencingDevices(cib).filter(
    ({ id }) => !/^stopped$/i.test(resolveMeta(placement, id, "target-role", now)?.value ?? ""),
  );
}

/** Pacemaker has a device with this id on each node while it waits for watchdogs, also if the CIB has no such resource. */
export const watchdogId = "watchdog";

const watchdogAgent = "stonith:fence_watchdog";

/** Whether the device has only one of the id and the agent that Pacemaker reserves for the watchdog. */
export const misusesWatchdogName = ({ id, agent }: Pick<FencingDevice, "id" | "agent">): boolean =>
  (id === watchdogId) !== (agent === watchdogAgent);

export function describeWatchdogMisuse({ id }: Pick<FencingDevice, "id">): { problem: string; advice: string } {
  return id === watchdogId
    ? {
        problem:
          `Pacemaker reserves the id "watchdog" for the agent fence_watchdog. It never uses such a device with another ` +
          `agent, and pacemaker-fenced aborts as soon as the cluster fences by watchdog`,
        advice: `Give the device another id, with the input "resourceId".`,
      }
    : {
        problem: `Pacemaker accepts the agent fence_watchdog only under the id "watchdog". With another id, pacemaker-fenced aborts on each node that may run the device`,
        advice: `Fencing by watchdog needs no device: remove this one, and give the Cluster the input "watchdog".`,
      };
}

export function hasWatchdogTimeout({ properties }: Placement): boolean {
  return (parseDuration(findProperty(properties, "stonith-watchdog-timeout").value ?? "0") ?? 1) > 0;
}

/** Whether sbd's watchdog fences a node that is isolated. In that case the cluster needs no fencing device. */
export function isFencedByWatchdog(placement: Placement): boolean {
  return isTrue(placement.properties["have-watchdog"]) && hasWatchdogTimeout(placement);
}

/** Parses `pcmk_host_map`. A backslash keeps a space in a plug. */
function hostMapOf({ options }: FencingDevice): [node: string, plug: string][] {
  const entries = (options.pcmk_host_map ?? "").matchAll(/([^\s;:=]+)[:=]((?:\\.|[^\s;])*)/g);
  return [...entries].map(([, node = "", plug = ""]) => [node, plug.replaceAll("\\", "")]);
}

/** Returns the nodes that the device names. It is undefined if Pacemaker asks the agent, or uses it for any node. */
export function namedNodesOf(device: FencingDevice): string[] | undefined {
  const { pcmk_host_list: list, pcmk_host_map: map, pcmk_host_check: check = "static-list" } = device.options;
  if (check !== "static-list" || (list === undefined && map === undefined)) return undefined;
  return [...(list?.match(/[^\s,;]+/g) ?? []), ...hostMapOf(device).map(([node]) => node)];
}

/** Whether Pacemaker may use the device for the node. */
export const mayFence = (device: FencingDevice, node: string): boolean =>
  includesNode(namedNodesOf(device) ?? [node], node);

/** Returns the name by which the device knows the node. */
export const plugOf = (device: FencingDevice, node: string): string =>
  hostMapOf(device).find(([name]) => includesNode([name], node))?.[1] ?? node;

/** Whether the cluster fences a lost node at all. It does unless the property is false. */
export const isFencingEnabled = ({ properties }: Placement): boolean =>
  !isFalse(findProperty(properties, "stonith-enabled").value);
