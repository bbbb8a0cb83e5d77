/** Checks a resource's options against its agent on the nodes: by the agent's own validation, and by its metadata. */
import type { ClusterReader, Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { debian } from "../../common/distributions";
import { refusedChange, PacemakerError } from "../../common/errors";
import { parseAgentValidation, type AgentValidation } from "../../pacemaker/model/agent";
import type { Cib } from "../../pacemaker/model/cib";
import { resourceAndAncestors, parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { bannedNodes } from "../diagnosis/causes/location";
import { indent } from "../../common/reporter";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { withPrintable, quoteOutput } from "../../common/toolOutput";
import { crmResource } from "../../pacemaker/cib/cleanUp";
import {
  validateAgentOptions,
  parseAgentMetadata,
  parseAgentActions,
  type AgentMetadata,
  type AgentAction,
} from "../../pacemaker/model/metadata";

const installAdvice = `Install the agent there (it is in the package resource-agents, or on Ubuntu in ${debian.splitPackages["resource-agents"]!.join(" or ")})`;

/** An OCF resource agent and the options to validate. */
export interface AgentValidationRequest {
  readonly resource: string;
  readonly group?: string | undefined;
  /** The parts of the agent's name: "ocf:heartbeat:IPaddr2" has the provider "heartbeat" and the type "IPaddr2". */
  readonly provider: string;
  readonly type: string;
  readonly options: Readonly<Record<string, string>>;
  /** A cache key for the options that affect the result. Each key is validated once per node, agent and session. */
  readonly cacheKey: string;
}

/**
 * Runs the agent's `validate-all` action on every node where the resource may run. IPaddr2, for example, checks the
 * interface and the network of the address. Offline nodes and nodes that a location constraint bans are skipped.
 * Unreachable nodes cause a warning.
 *
 * @param remedy the change to the program that the error message suggests
 * @throws PacemakerError (conflict) with the agent's message for each node that rejects the options.
 */
export async function assertAgentAcceptsOptions(
  session: ClusterReader,
  observation: Observation,
  request: AgentValidationRequest,
  remedy: string,
): Promise<void> {
  const { resource, group, provider, type } = request;
  const { nodes, placement } = findCandidateNodes(observation, resource, group);
  const resultsByNode = await queryNodes(session, nodes, (clusterNode) =>
    validateCached(session, clusterNode, request),
  );
  const failures = [...resultsByNode].filter(([, validation]) => validation?.isValid === false);
  const uncheckedNodes = nodes.filter((node) => !resultsByNode.has(node));
  if (failures.length > 0)
    throw refusedChange(
      `${resource}: the agent ocf:${provider}:${type} would not be able to start it on ` +
        `${failures.map(([node]) => node).join(", ")}:\n` +
        failures.map(([node, validation]) => indent(`${node}: ${describeValidationFailure(validation!)}`)).join("\n") +
        `\n${failures.some(([, validation]) => validation!.isMissing) ? installAdvice : remedy}, ` +
        `or ban the resource from these nodes ("pcs constraint location ${pcsResourceSelector(placement, group ?? resource)} avoids NODE").`,
    );
  warnOfUncheckedNodes(session, resource, uncheckedNodes);
}

/** Warns that a preflight check could not run on the given nodes, if there are any. */
export function warnOfUncheckedNodes(session: NodeClient, resource: string, uncheckedNodes: readonly string[]): void {
  if (uncheckedNodes.length > 0)
    session.reporter.warn(
      resource,
      `could not check whether it can start on ${uncheckedNodes.join(", ")}: no response over SSH. ` +
        `Fix the connection, or add the node to connection.hosts.`,
    );
}

const placementOf = (cib: Cib): Placement => cib.memo(parsePlacementOf, cib);

const parsePlacementOf = (cib: Cib): Placement => parsePlacement(cib.text);

/** Returns the online nodes from which no location constraint bans the resource, and the parsed placement rules. */
export function findCandidateNodes(
  { cib, status }: Observation,
  resource: string,
  group: string | undefined,
): { nodes: string[]; placement: Placement } {
  const placement = placementOf(cib);
  const subjects = [resource, ...(group === undefined ? [] : [group])].flatMap((id) => [
    id,
    ...resourceAndAncestors(placement, id).map((resourceOrAncestor) => resourceOrAncestor.id),
  ]);
  const banned = bannedNodes({ placement, now: Date.now() }, subjects);
  const nodes = status.nodes
    .filter(({ online, pending }) => online && !pending)
    .map(({ name }) => name)
    .filter((name) => !banned.has(name));
  return { nodes, placement };
}

/**
 * Returns the argument that selects a resource in `pcs constraint location`. pcs accepts a resource that does not exist
 * yet only as a pattern.
 */
export function pcsResourceSelector({ objects }: Placement, id: string): string {
  return objects.has(id) ? id : `'regexp%^${id}$'`;
}

function describeValidationFailure({ isMissing, reason }: AgentValidation): string {
  if (reason !== "") return reason.replaceAll("\n", "; ");
  return isMissing ? "it is not installed" : "the agent reported no reason";
}

function validateCached(
  session: ClusterReader,
  clusterNode: ClusterNode,
  request: AgentValidationRequest,
): Promise<AgentValidation | undefined> {
  const { provider, type, cacheKey: alike } = request;

  const key = JSON.stringify([clusterNode.node, provider, type, alike]);
  return session.nodeCache.agentValidations.get(key, () => runAgentValidation(clusterNode, request));
}

/**
 * An environment that cuts crm_resource off from D-Bus. Otherwise it lists all systemd units first, whatever the agent,
 * which takes a second on each node.
 */
const withoutSystemd = { DBUS_SYSTEM_BUS_ADDRESS: "unix:path=/nonexistent" };

async function runAgentValidation(
  { host }: ClusterNode,
  { provider, type, options }: AgentValidationRequest,
): Promise<AgentValidation | undefined> {
  const { stdout } = await host.exec(
    [
      crmResource,
      "--validate",
      "--output-as=xml",
      "--class",
      "ocf",
      "--provider",
      provider,
      "--agent",
      type,
      ...Object.entries(options).flatMap(([name, value]) => ["--option", `${name}=${value}`]),
    ],
    { reads: true, environment: withoutSystemd },
  );
  return withPrintable(host, parseAgentValidation(stdout), ["reason"]);
}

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

/** Returns, by agent, the operations that its metadata advertises. The list is empty if the node lacks the agent. */
export async function readAgentActions(
  { host }: ClusterNode,
  agents: Iterable<string>,
): Promise<Map<string, readonly AgentAction[]>> {
  const queries = [...new Set(agents)].map(async (agent) => {
    const argv = ["/usr/sbin/crm_resource", "--show-metadata", agent];
    const { stdout } = await host.exec(argv, { reads: true });
    return [agent, parseAgentActions(stdout)] as const;
  });
  return new Map(await Promise.all(queries));
}
