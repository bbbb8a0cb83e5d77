import { withTimeoutFallback } from "../../common/deferred";
import { PacemakerError } from "../../common/errors";
import { parseAgentValidation, type AgentValidation } from "../../model/agent";
import type { Cib } from "../../model/cib";
import {
  resourceAndAncestors,
  parsePlacement,
  type Placement,
} from "../../model/placement";
import { isLost, memberOn, reachEach, type Member } from "../nodes/nodeSet";
import { bannedNodes } from "../../diagnosis/causes/location";
import { indent } from "../../common/reporter";
import type { Observation } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

const crmResource = "/usr/sbin/crm_resource";

/** How long a node that cannot be reached holds up the look at the others, in milliseconds. */
const patience = 5000;

/** An agent with the options that it is to be given. */
export interface Configured {
  readonly resource: string;
  readonly group?: string | undefined;
  /** "IPaddr2" of "ocf:heartbeat:IPaddr2". */
  readonly provider: string;
  readonly type: string;
  readonly options: Readonly<Record<string, string>>;
  /** What the verdict depends on: those with an equal one are asked for once, as long as this process lives. */
  readonly alike: string;
}

/**
 * Asks the agent itself, on every node where the resource may come to run, whether it could work with the options there:
 * IPaddr2 looks for the interface, and for the network of the address. A node that a location constraint forbids is left
 * out, and so is one that is offline; one that does not answer is named.
 *
 * @param wayOut what a person could change in the program
 * @throws PacemakerError (conflict) with what the agent says, by node.
 */
export async function refuseWhereInvalid(
  session: ClusterSession,
  observation: Observation,
  configured: Configured,
  wayOut: string,
): Promise<void> {
  const { resource, group, provider, type } = configured;
  const { nodes, placement } = nodesInQuestion(observation, resource, group);
  const looked = await lookedAt(session, nodes, (member) =>
    askOnce(session, member, configured),
  );
  const wrong = [...looked].filter(([, verdict]) => verdict?.isValid === false);
  const unseen = nodes.filter((node) => !looked.has(node));
  if (wrong.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resource}: the agent ocf:${provider}:${type} could not start it on ` +
        `${wrong.map(([node]) => node).join(", ")}:\n` +
        wrong
          .map(([node, verdict]) => indent(`${node}: ${inWords(verdict!)}`))
          .join("\n") +
        `\n${wrong.some(([, verdict]) => verdict!.isMissing) ? "Install the agent there (the package resource-agents has it)" : wayOut}, ` +
        `or keep it from these nodes ("pcs constraint location ${placed(placement, group ?? resource)} avoids NODE"). ` +
        `Nothing was changed.`,
    );
  warnOfUnseen(session, resource, unseen);
}

export function warnOfUnseen(
  session: ClusterSession,
  resource: string,
  unseen: readonly string[],
): void {
  if (unseen.length > 0)
    session.reporter.warn(
      resource,
      `whether it could start on ${unseen.join(", ")} could not be checked: no answer by ssh. ` +
        `Fix that, or add the node to connection.hosts.`,
    );
}

const placementOf = (cib: Cib): Placement => cib.memo(parsePlacementOf, cib);

const parsePlacementOf = (cib: Cib): Placement => parsePlacement(cib.text);

/** The nodes that are online, and where no location constraint forbids the resource. */
export function nodesInQuestion(
  { cib, status }: Observation,
  resource: string,
  group: string | undefined,
): { nodes: string[]; placement: Placement } {
  const placement = placementOf(cib);
  const subjects = [resource, ...(group === undefined ? [] : [group])].flatMap(
    (id) => [id, ...resourceAndAncestors(placement, id).map((one) => one.id)],
  );
  const banned = bannedNodes({ placement, now: Date.now() }, subjects);
  const nodes = status.nodes
    .filter(({ online, pending }) => online && !pending)
    .map(({ name }) => name)
    .filter((name) => !banned.has(name));
  return { nodes, placement };
}

/** What is not there yet, pcs takes by a pattern only. */
export function placed({ objects }: Placement, id: string): string {
  return objects.has(id) ? id : `'regexp%^${id}$'`;
}

function inWords({ isMissing, reason }: AgentValidation): string {
  if (reason !== "") return reason.replaceAll("\n", "; ");
  return isMissing ? "it is not installed" : "it does not say why";
}

/** By node, what those say that answer in time. */
export async function lookedAt<Answer>(
  session: ClusterSession,
  nodes: readonly string[],
  asked: (member: Member) => Promise<Answer>,
): Promise<ReadonlyMap<string, Answer>> {
  const reached = reachEach(session);
  const looking = nodes.map(async (node) => {
    const member = await withTimeoutFallback(
      patience,
      memberOn(session, node, reached),
      () => undefined,
    );
    if (!member) return [];
    try {
      return [[node, await asked(member)] as const];
    } catch (error) {
      if (isLost(error)) return [];
      throw error;
    }
  });
  return new Map((await Promise.all(looking)).flat());
}

function askOnce(
  session: ClusterSession,
  member: Member,
  configured: Configured,
): Promise<AgentValidation | undefined> {
  const { provider, type, alike } = configured;

  const key = JSON.stringify([member.node, provider, type, alike]);
  return session.nodeCache.agentValidations.get(key, () =>
    ask(member, configured),
  );
}

/** Whatever the agent, crm_resource first has systemd list all its units, which takes a second of each node. */
const withoutSystemd = {
  DBUS_SYSTEM_BUS_ADDRESS: "unix:path=/nonexistent",
};

async function ask(
  { host }: Member,
  { provider, type, options }: Configured,
): Promise<AgentValidation | undefined> {
  const { stdout } = await host.exec(
    [
      ...[crmResource, "--validate", "--output-as=xml", "--class", "ocf"],
      ...["--provider", provider, "--agent", type],
      ...Object.entries(options).flatMap(([name, value]) => [
        "--option",
        `${name}=${value}`,
      ]),
    ],
    { reads: true, environment: withoutSystemd },
  );
  return parseAgentValidation(stdout);
}
