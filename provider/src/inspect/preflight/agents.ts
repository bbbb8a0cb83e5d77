/** Runs a resource agent's own validation on each node where the resource may run. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Observation } from "../../pacemaker/cib/observation";
import { debian } from "../../common/distributions";
import { refusedChange } from "../../common/errors";
import { parseAgentValidation, type AgentValidation } from "../../pacemaker/model/agent";
import type { Cib } from "../../pacemaker/model/cib";
import { resourceAndAncestors, parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { bannedNodes } from "../diagnosis/causes/location";
import { indent } from "../../common/reporter";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { withPrintable } from "../../common/toolOutput";
import { crmResource } from "../../pacemaker/cib/cleanUp";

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
