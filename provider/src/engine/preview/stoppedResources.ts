/** Finds the declared resources that would not run after a dry run, or after a further loss of nodes. */
import type { Operation, OperationResult, DryRunResult } from "./operation";
import { belongsToOtherCluster } from "./otherClusters";
import type { ShadowCluster } from "./shadow/cluster";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { formatFinding } from "../../common/finding";
import { attributeDampeningMs } from "../waits/timeout";
import { splitStatusSection } from "../../pacemaker/model/history";
import { PacemakerError } from "../../common/errors";
import { hasGate } from "../../inspect/lint/rules/withoutQuorum";
import { explainSurvivorQuorumLoss, type Votes } from "../../pacemaker/model/votes";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { readVotesOfEach } from "../../pacemaker/nodes/votes";

/** The result of simulating the loss of some nodes. */
export interface SurvivalResult {
  readonly lost: readonly string[];
  /** Why the remaining nodes have no quorum. Undefined if they have quorum. */
  readonly noQuorum?: string;
  /** By id of each declared resource that stops running because of the loss: the reasons, one sentence per entry. */
  readonly stopped: ReadonlyMap<string, readonly string[]>;
}

/** Returns the highest `survives` input among the resources of this cluster, or 0 if no resource has that input. */
export function maxDeclaredNodeLosses(operations: readonly Operation[]): number {
  const declared = operations
    .filter((operation) => operation.verb !== "delete" && !belongsToOtherCluster(operation))
    // The value may still be unknown.
    .flatMap(({ inputs: { survives } }) => (typeof survives === "number" ? [survives] : []));
  return Math.max(0, ...declared);
}

/**
 * Simulates node losses on the final state of a dry run, and returns the declared resources that each loss would stop.
 *
 * @param maxLostNodes how many nodes may be lost at the same time
 */
export async function simulateSurvival(
  { shadow, results, stopped: alreadyStopped }: DryRunResult,
  maxLostNodes: number,
): Promise<SurvivalResult[]> {
  const survivals: SurvivalResult[] = [];
  for await (const { nodes, noQuorum, shadow: degraded } of simulateNodeLosses(shadow, maxLostNodes)) {
    const stopped = await explainStoppedResources(degraded, results, nodes);
    survivals.push({
      lost: nodes,
      ...(noQuorum === undefined ? {} : { noQuorum }),
      stopped: new Map([...stopped].filter(([id]) => !alreadyStopped.has(id))),
    });
  }
  return survivals;
}

/**
 * Returns, by id, why each declared resource does not run in the shadow cluster. The wording is the same as in a failed
 * update.
 *
 * @param lost the nodes that are lost. A resource that is active only on these counts as stopped.
 */
export async function explainStoppedResources(
  { session, now }: ShadowCluster,
  results: readonly OperationResult[],
  lost: readonly string[] = [],
): Promise<Map<string, readonly string[]>> {
  const { status, text } = now();
  const ids = results
    .filter(
      ({ operation, outcome }) =>
        operation.verb !== "delete" &&
        outcome !== "refused" &&
        outcome !== "not reached" &&
        !belongsToOtherCluster(operation),
    )
    .map(({ operation }) => String(operation.inputs.resourceId))
    .filter((id) => {
      const resource = status.resources.get(id);
      const runs = resource?.active === true && resource.nodes.some((node) => !lost.includes(node));
      return resource !== undefined && !runs;
    });
  if (ids.length === 0) return new Map();
  const evidence = await collectEvidence(session);
  const cib = parseCib(text);
  const isReported = (id: string): boolean => !waitsForPing(cib, text, id);
  return new Map(
    ids.filter(isReported).map((id) => [id, diagnoseNotStarted(status, cib, [id], evidence).map(formatFinding)]),
  );
}

/**
 * Whether a location rule of the resource waits for a ping attribute that is not set yet. A simulated ping resource
 * starts but sets no attribute, whereas a real update waits for the attribute.
 */
function waitsForPing(cib: Cib, text: string, id: string): boolean {
  return (
    attributeDampeningMs(cib, [id]) > 0 &&
    [...cib.primitives.values()].some(
      ({ agent, options }) =>
        agent === "ocf:pacemaker:ping" && !splitStatusSection(text)[1].includes(` name="${options.name ?? "pingd"}"`),
    )
  );
}

// Simulates the loss of nodes, starting from the current state of a shadow cluster.

export interface NodeLoss {
  readonly nodes: readonly string[];
  /** Why the remaining nodes have no quorum. Undefined if they have quorum, or do not need it. */
  readonly noQuorum?: string;
  /** The shadow cluster after the loss. */
  readonly shadow: ShadowCluster;
}

/**
 * Simulates the loss of each online node, then of each pair of nodes, and so on.
 *
 * @param maxLostNodes how many nodes may be lost at the same time
 * @throws PacemakerError if the quorum votes cannot be read, or if a simulation fails.
 */
export async function* simulateNodeLosses(shadow: ShadowCluster, maxLostNodes: number): AsyncGenerator<NodeLoss> {
  const { status, text } = shadow.now();
  // With a gate, the remaining nodes go on whatever their votes are.
  const needsQuorum = status.quorumPolicy !== "ignore" || !hasGate(parseCib(text));
  const votingNodes = status.nodes
    // A remote node has no vote, and Pacemaker tracks it only through its connection resource.
    .filter(({ online, isRemote }) => online && !isRemote)
    .map(({ name }) => name);
  const votesByNode = needsQuorum ? await readVotesForPrediction(shadow.session, votingNodes) : undefined;
  for (const nodes of combinations(votingNodes, maxLostNodes)) {
    const noQuorum = votesByNode && explainSurvivorQuorumLoss(votesByNode, nodes);
    yield {
      nodes,
      ...(noQuorum === undefined ? {} : { noQuorum }),
      shadow: await shadow.withLostNodes(nodes, noQuorum === undefined),
    };
  }
}

/**
 * Returns the votes that each node counts. Without a quorum device all members count the same, so the connection need
 * not list every node then.
 */
async function readVotesForPrediction(session: NodeClient, nodes: readonly string[]): Promise<Map<string, Votes>> {
  const answers = await readVotesOfEach(session, nodes);
  const known = [...answers.values()].filter((votes) => votes !== undefined);
  const hasDevice = known.some(({ flags, byNode }) => flags.includes("Qdevice") || byNode.has("Qdevice"));
  return new Map(
    nodes.map((node) => {
      const votes = answers.get(node) ?? (hasDevice ? undefined : known[0]);
      if (votes) return [node, votes];
      throw new PacemakerError(
        "cluster",
        `the votes could not be read from "corosync-quorumtool -s" on ${node}, so quorum after a node loss cannot be predicted. ` +
          `The node must be among the hosts of the connection. Run that command on it as the login user, and grant that user any missing permissions.`,
      );
    }),
  );
}

/** Returns all subsets of `items` with 1 to `maxSize` elements, the smallest first. */
export function combinations(items: readonly string[], maxSize: number): string[][] {
  const subsetsOfSize = (count: number, from: number): string[][] =>
    count === 0
      ? [[]]
      : items
          .slice(from)
          .flatMap((item, index) => subsetsOfSize(count - 1, from + index + 1).map((others) => [item, ...others]));
  return Array.from({ length: Math.min(maxSize, items.length) }, (_, index) => subsetsOfSize(index + 1, 0)).flat();
}
