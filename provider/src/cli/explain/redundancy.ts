/** Finds the reasons why the next failure would be an outage. */
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { parseToolOutput } from "../../pacemaker/nodes/nodeSet";
import { askPartitionOf } from "../../pacemaker/nodes/partition";
import { readVotes } from "../../pacemaker/nodes/votes";
import { simulate } from "../../pacemaker/cib/simulate";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { diagnoseOtherNodes } from "../../inspect/diagnosis/causes/otherNodes";
import { formatSummary } from "../../common/finding";
import type { ClusterInspection, LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { describeSymptom } from "../../mail/diagnosis/smtp";
import { withBans, withNodesInStandby } from "../../pacemaker/model/hypothetical";
import { isGated, type JointView } from "../../pacemaker/model/jointView";
import { parseSimulatedOutcome } from "../../pacemaker/model/simulation";
import { explainSurvivorQuorumLoss, type Votes } from "../../pacemaker/model/votes";
import { stableNodesOf } from "../../mail/intake/intake";
import type { Explanation } from "./answer";
import { describeMissingNodes } from "../../mail/diagnosis/splitCluster";

/** The loss of one node, and the primitives that must go on without it. */
interface Loss {
  readonly node: string;
  /** For a stack, its address comes first. */
  readonly ids: readonly string[];
  /** The other nodes that would not serve clients although Pacemaker may choose them, each with the reason. */
  readonly unfit: ReadonlyMap<string, string>;
}

export async function findWeaknesses(
  session: ClusterReader,
  inspection: LiveInspection,
  explanation: Explanation,
  ids: readonly string[],
): Promise<string[]> {
  const { status, view } = inspection;
  if (!isGated(status))
    return status.quorate ? simulateLosses(session, inspection, explanation, ids) : ["the cluster has no quorum"];
  const missing = describeMissingNodes(inspection);
  // Another remark reports the machine that serves outside this side, and whether it may take over is not known here.
  if (explanation.smtp.some(({ isOutside }) => isOutside)) return missing;
  if (status.quorate) return [...(await simulateLosses(session, inspection, explanation, ids)), ...missing];
  const isAlone = view.disagreements.length === 0 && status.nodes.filter(({ online }) => online).length === 1;
  return [...missing, isAlone ? `no node can take over from ${view.source.node}` : `${view.source.node} has no quorum`];
}

async function simulateLosses(
  session: ClusterReader,
  inspection: LiveInspection,
  explanation: Explanation,
  ids: readonly string[],
): Promise<string[]> {
  const { status, view } = inspection;
  // Unless exactly one partition has quorum, a takeover cannot be predicted. Another remark reports that.
  if (!view.isDecided) return [];
  const { clusterNode, fullXml } = await observeShared(session);
  const simulations = listLosses(inspection, explanation, ids).map(async (loss) => {
    const without = [loss.node, ...loss.unfit.keys()];
    const cib = withBans(withNodesInStandby(fullXml, [loss.node]), loss.ids.slice(0, 1), [...loss.unfit.keys()]);
    const text = await askPartitionOf(session, clusterNode, (one) => simulate(one, cib, { execute: true }));
    const outcome = parseToolOutput(clusterNode, "crm_simulate", text, parseSimulatedOutcome);
    const stopped = loss.ids.filter(
      (id) => !outcome.get(id)?.some(({ nodes }) => nodes.some((node) => !without.includes(node))),
    );
    return stopped.length > 0 ? [{ node: loss.node, text: describeLoss(inspection, loss, stopped) }] : [];
  });
  const [votes, ...losses] = await Promise.all([
    view.votesByNode.get(view.source.node) ?? readVotes(clusterNode),
    ...simulations,
  ]);
  return [
    // One finding for each node is enough: what else would stop there usually has the same reason.
    ...status.nodes.flatMap(({ name }) => losses.flat().find(({ node }) => node === name)?.text ?? []),
    ...(status.quorumPolicy === "ignore" || !votes ? [] : describeQuorumLoss(view, votes)),
  ];
}

/**
 * Names the first node whose failure would cost a survivor its quorum. The failure of another one usually has the same
 * reason.
 *
 * @param sourceVotes stands in for the votes of a node that could not be asked, such as one that is not among the hosts
 */
function describeQuorumLoss({ votesByNode }: JointView, sourceVotes: Votes): string[] {
  const votes = new Map([...votesByNode].map(([node, own]) => [node, own ?? sourceVotes]));
  return [...votes.keys()]
    .flatMap((node) => {
      const why = explainSurvivorQuorumLoss(votes, [node]);
      return why === undefined ? [] : `if ${node} fails, ${why}`;
    })
    .slice(0, 1);
}

/** Returns a loss for each Postfix stack, and one for each node that is the only one to run some other primitive. */
function listLosses({ status }: ClusterInspection, explanation: Explanation, ids: readonly string[]): Loss[] {
  const stacks = explanation.smtp.map(({ node, addressId, service }) => ({
    node,
    ids: [addressId, service],
    unfit: new Map(findUnfitNodes(explanation, service).filter(([other]) => other !== node)),
  }));
  const others = ids.filter((id) => !stacks.some((stack) => stack.ids.includes(id)));
  const nodes = status.nodes.map(({ name }) => ({
    node: name,
    ids: others.filter((id) => stableNodesOf(status, id).every((node) => node === name)),
    unfit: new Map<string, string>(),
  }));
  return [...stacks, ...nodes.filter((loss) => loss.ids.length > 0)];
}

/** The test that has just run comes last, because it names the cause. */
function findUnfitNodes(
  { healthChecks, standbys, remarks }: Explanation,
  service: string,
): (readonly [string, string])[] {
  return [
    ...healthChecks
      .filter((verdict) => verdict.service === service && ["failed", "banned"].includes(verdict.result))
      .map(
        ({ node, check, reason }) =>
          [node, `the health check ${check} ${reason ? `says "${reason}"` : "has failed"}`] as const,
      ),
    ...remarks
      .filter(({ code, subject }) => code === "node-refused" && subject === service)
      .flatMap(({ nodes = [] }) => nodes.map((node) => [node, "a next hop would not take the mail"] as const)),
    ...standbys
      .filter((probe) => probe.service === service)
      .flatMap((probe) => {
        const symptom =
          probe.outcome === "not configured" ? "Postfix does not listen at the address" : describeSymptom(probe);
        return symptom === undefined ? [] : [[probe.node, symptom] as const];
      }),
  ];
}

function describeLoss({ evidence }: ClusterInspection, { node, unfit }: Loss, stopped: readonly string[]): string {
  const reasons = diagnoseOtherNodes(evidence, stopped[0]!).flatMap(({ node: other, why: [cause] }) => {
    if (unfit.has(other)) return `on ${other}, ${unfit.get(other)}`;
    return cause && cause.code !== "node-allowed" ? formatSummary(cause) : [];
  });
  return `no node can take over ${joinWithAnd(stopped)} from ${node}${reasons.length > 0 ? ` (${reasons.join("; ")})` : ""}`;
}
