/** Checks a resource's options against the metadata of its agent on the nodes. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { Observation } from "../../pacemaker/cib/observation";
import { PacemakerError } from "../../common/errors";
import { validateAgentOptions, parseAgentMetadata, type AgentMetadata } from "../../pacemaker/model/metadata";
import { indent } from "../../common/reporter";
import { findCandidateNodes, pcsResourceSelector, warnOfUncheckedNodes } from "./agents";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { quoteOutput } from "../../common/toolOutput";
import { crmResource } from "../../pacemaker/cib/cleanUp";

/** A resource agent and the options to check against its metadata. */
export interface MetadataCheckRequest {
  readonly resource: string;
  readonly group?: string | undefined;
  /** The agent's full name, as pcs writes it, such as "ocf:heartbeat:Filesystem". */
  readonly agent: string;
  readonly options: Readonly<Record<string, string>>;
  /**
   * Whether the resource is deleted and created again. pcs then validates all options, and not only the changed ones.
   */
  readonly isMadeAnew?: boolean;
}

/**
 * Checks the options against the agent's metadata on every node where the resource may run. The options are not passed
 * to the agent, so no value appears in a process's arguments.
 *
 * @throws PacemakerError (conflict) that lists the problems by node.
 */
export async function assertOptionsMatchMetadata(
  session: ClusterReader,
  observation: Observation,
  { resource, group, agent, options, isMadeAnew }: MetadataCheckRequest,
): Promise<void> {
  const { nodes, placement } = findCandidateNodes(observation, resource, group);
  const existing = observation.cib.primitives.get(resource);
  const isKept = existing?.agent === agent && isMadeAnew !== true;
  const currentOptions = isKept ? existing.options : undefined;
  const metadataByNode = await queryNodes(session, nodes, (clusterNode) =>
    cachedAgentMetadata(session, clusterNode, agent),
  );
  const problems = [...metadataByNode].flatMap(([node, metadata]) => {
    const mistakes = metadata
      ? validateAgentOptions(metadata, options, agent.startsWith("stonith:"), currentOptions)
      : ["it is not installed"];
    return mistakes.map((mistake) => `${node}: ${mistake}`);
  });
  if (problems.length > 0) {
    const isMissing = [...metadataByNode.values()].includes(undefined);
    throw new PacemakerError(
      "conflict",
      `${resource}: the agent ${agent} cannot be used as declared:\n` +
        problems.map((line) => indent(line)).join("\n") +
        `\n${isMissing ? `Install the agent there, or ban the resource from these nodes ("pcs constraint location ${pcsResourceSelector(placement, group ?? resource)} avoids NODE")` : `Correct "options" ("pcs ${describeSubcommand(agent)}" lists the agent's options)`}. ` +
        `Nothing was changed.`,
      undefined,
      // Each node without the agent adds exactly one line, so equal counts mean that a missing agent is the only
      // problem.
      {
        isOfMissing:
          problems.length === [...metadataByNode.values()].filter((metadata) => metadata === undefined).length,
      },
    );
  }
  warnOfUncheckedNodes(
    session,
    resource,
    nodes.filter((node) => !metadataByNode.has(node)),
  );
}

/**
 * Returns the pcs subcommand that documents an agent, such as "stonith describe fence_ipmilan" or "resource describe
 * ocf:heartbeat:Filesystem".
 */
function describeSubcommand(agent: string): string {
  return agent.startsWith("stonith:") ? agent.replace(":", " describe ") : `resource describe ${agent}`;
}

/**
 * Returns those of the named options that the agent can reload without a restart, according to its metadata on the
 * first online node. Returns an empty list if that node is unreachable.
 */
export async function findReloadableOptions(
  session: ClusterReader,
  { status }: Observation,
  agent: string,
  names: readonly string[],
): Promise<string[]> {
  const [node] = status.nodes.filter(({ online }) => online);
  if (!node || names.length === 0) return [];
  const metadataByNode = await queryNodes(session, [node.name], (clusterNode) =>
    cachedAgentMetadata(session, clusterNode, agent),
  );
  const metadata = metadataByNode.get(node.name);
  return names.filter((name) => metadata?.get(name)?.isReloadable === true);
}

type MetadataResult = Promise<AgentMetadata | undefined>;

/** Returns the agent's metadata on a node, or undefined if the agent is not installed. The result is cached. */
function cachedAgentMetadata(session: ClusterReader, clusterNode: ClusterNode, agent: string): MetadataResult {
  return session.nodeCache.agentMetadata.get(`${clusterNode.node} ${agent}`, () =>
    readAgentMetadata(clusterNode, agent),
  );
}

async function readAgentMetadata({ host }: ClusterNode, agent: string): MetadataResult {
  const { code, stdout, stderr } = await host.exec([crmResource, "--show-metadata", agent], { reads: true });
  if (code === 0) return parseAgentMetadata(stdout);
  // Only CRM_EX_NOSUCH means that the agent is missing. A permission error or a timeout does not show that.
  if (code === 105) return undefined;
  throw new PacemakerError(
    "cluster",
    `crm_resource --show-metadata ${agent} failed on ${host.address} (exit code ${code}):\n${quoteOutput(host, stderr || stdout)}\n` +
      `Run it there manually to see why. Nothing was changed.`,
    host.address,
  );
}
