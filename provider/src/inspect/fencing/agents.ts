/** Runs fence agents on the nodes, for their metadata and for the two actions that switch nothing. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { crmResource } from "../../pacemaker/cib/cleanUp";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { scaleLimit } from "../../common/timeoutFactor";
import { parseDuration } from "../../pacemaker/model/values";
import {
  agentOptionsOf,
  isLoggingOption,
  parseFenceAgent,
  type DescribedDevice,
} from "../../pacemaker/model/fenceAgent";
import { agentNameOf, type FencingDevice } from "../../pacemaker/model/fencing";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { tryCallNode } from "../../pacemaker/nodes/runProgram";
import type { NodeProgram } from "../../node/program";

/** Longer than the 20 s that Pacemaker allows a monitor, and after which ipmitool gives up with a message of its own. */
const defaultSeconds = 25;

/** Only the nodes of the cluster itself run fence agents. */
export const fencingNodesOf = ({ nodes }: ClusterStatus): string[] =>
  nodes.filter(({ online, isRemote }) => online && !isRemote).map(({ name }) => name);

/** Adds the metadata to each device. A device whose agent no node describes is left out. */
export async function describeDevices(
  session: ClusterReader,
  status: ClusterStatus,
  devices: readonly FencingDevice[],
): Promise<DescribedDevice[]> {
  const described = devices.map(async ({ id, agent, options }) => {
    const metadata = await session.nodeCache.fenceAgents.get(agent, async () => {
      const results = await queryNodes(session, fencingNodesOf(status), ({ host }) =>
        host.exec([crmResource, "--show-metadata", agent], { reads: true }),
      );
      return [...results.values()].flatMap(({ stdout }) => parseFenceAgent(stdout) ?? [])[0];
    });
    return metadata ? [{ id, agent, options, metadata }] : [];
  });
  return (await Promise.all(described)).flat();
}

export interface AgentAnswer {
  /** The exit code. It is null if the agent has not ended in time. */
  readonly code: number | null;
  readonly output: string;
  /** For another user, the agent may fail only because it cannot read a key file. */
  readonly isRoot: boolean;
}

export const askProgram: NodeProgram<{ path: string; options: string; seconds: number }, AgentAnswer> = {
  name: "the fence agent",
  entry: "pacemaker.fence_agent",
  argumentsOf: (request, scale) => ({ ...request, seconds: scaleLimit(scale, request.seconds) }),
  timeoutSeconds: ({ seconds }) => seconds + 10,
  shownFields: ["output"],
};

/**
 * Asks for the power status of a node, or runs the monitor if there is no node.
 *
 * @returns undefined if the agent could not be run as Pacemaker would run it
 */
export async function askAgent(
  session: NodeClient,
  from: ClusterNode,
  device: DescribedDevice,
  node?: string,
): Promise<AgentAnswer | undefined> {
  const action = node === undefined ? "monitor" : "status";
  // An agent's debug output has the tickets and tokens of its session, which cannot be masked because only it knows them.
  const lines = Object.entries({ ...agentOptionsOf(device, node), action })
    .filter(([name]) => !isLoggingOption(name))
    .map((pair) => pair.join("="));
  // A line break could add an action. "lrm://" stands for a value that cibsecret keeps outside of the CIB.
  if (lines.some((line) => /[\r\n]|=lrm:\/\/$/.test(line))) return undefined;
  const seconds = (parseDuration(device.options[`pcmk_${action}_timeout`] ?? "") ?? 0) / 1000 || defaultSeconds;
  const request = { path: `/usr/sbin/${agentNameOf(device)}`, options: `${lines.join("\n")}\n`, seconds };
  const result = await tryCallNode(session, from, askProgram, request);
  return "output" in result ? result.output : undefined;
}
