/** Asks Pacemaker's scheduler where resources would run without some nodes. */
import { observe, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { parseToolOutput } from "../../pacemaker/nodes/nodeSet";
import { simulate } from "../../pacemaker/cib/simulate";
import { diagnoseOtherNodes } from "../../inspect/diagnosis/causes/otherNodes";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { withBans, withNodesInStandby } from "../../pacemaker/model/hypothetical";
import { parseSimulatedOutcome } from "../../pacemaker/model/simulation";

/** Resources, and the nodes on which they must not run. */
interface Ban {
  readonly ids: readonly string[];
  readonly nodes: readonly string[];
}

/** Returns those of the resources that would run on no node, with these nodes in standby and with this ban. */
export async function findUnplaced(
  session: ClusterReader,
  ids: readonly string[],
  inStandby: readonly string[],
  banned: Ban = { ids: [], nodes: [] },
): Promise<string[]> {
  const { clusterNode, fullXml } = await observe(session);
  const cib = withBans(withNodesInStandby(fullXml, inStandby), banned.ids, banned.nodes);
  const text = await simulate(clusterNode, cib, { execute: true });
  const outcome = parseToolOutput(clusterNode, "crm_simulate", text, parseSimulatedOutcome);
  return ids.filter((id) => !outcome.get(id)?.some(({ nodes }) => nodes.some((node) => !inStandby.includes(node))));
}

/** Returns what keeps the resource off the nodes. */
export function diagnoseExclusions(
  { evidence }: ClusterInspection,
  id: string,
  nodes: readonly string[],
): Diagnostic[] {
  return diagnoseOtherNodes(evidence, id)
    .filter(({ node }) => nodes.includes(node))
    .flatMap(({ why }) => why)
    .filter(({ code }) => code !== "node-allowed");
}
