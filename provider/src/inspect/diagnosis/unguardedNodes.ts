/** Finds the nodes on which a Postfix stack may run without its health check, or without another of its agents. */
import type { Primitive } from "../../pacemaker/model/cib";
import { isHealthCheck, isPackageAgent } from "../../pacemaker/model/healthCheck";
import { indexBy } from "../../pacemaker/model/lookup";
import { diagnoseBrokenAgent } from "./brokenAgents";
import { activeNodesOf, joinWithAnd } from "./causes/evidence";
import { diagnoseOtherNodes } from "./causes/otherNodes";
import type { Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";
import { diagnoseNotInstalled, installAgentsRemedy } from "./missingAgent";

/** Returns the remarks for the stacks that contain one of the primitives. An agent may be missing where the stack may not run. */
export function diagnoseUnguardedNodes(inspection: ClusterInspection, primitives: ReadonlySet<string>): Diagnostic[] {
  const agents = [...inspection.cib.primitives.values()].filter(isPackageAgent);
  const agentsOf = indexBy(agents, ({ options }) => [options.service ?? ""]);
  return [...new Set(agents.flatMap(({ options }) => options.service ?? []))].flatMap((service) => {
    const own = agentsOf([service]);
    const address = own.find(isHealthCheck)?.options.address ?? service;
    if (![service, address, ...own.map(({ id }) => id)].some((id) => primitives.has(id))) return [];
    return [
      ...candidateNodes(inspection, address).flatMap((node) => diagnoseNode(inspection, service, own, node)),
      ...own.flatMap((agent) => diagnoseBrokenAgent(inspection, agent)),
    ];
  });
}

/** Returns the nodes on which a primitive runs, and those to which it may move together with its group. */
function candidateNodes({ cib, evidence }: ClusterInspection, id: string): string[] {
  const primitive = cib.primitives.get(id);
  if (!primitive) return [];
  const allowed = diagnoseOtherNodes(evidence, primitive.group ?? id)
    .filter(({ why }) => why.every(({ code }) => code === "node-allowed"))
    .map(({ node }) => node);
  return [...new Set([...activeNodesOf(evidence, id), ...allowed])].sort();
}

function diagnoseNode(
  inspection: ClusterInspection,
  service: string,
  agents: readonly Primitive[],
  node: string,
): Diagnostic[] {
  const check = agents.find(isHealthCheck);
  const missing = agents.filter(({ id }) => diagnoseNotInstalled(inspection, id, [node]));
  const common = { code: "unguarded-node", subject: service, nodes: [node] } as const;
  const consequence = `so a hang of ${service} goes unnoticed there`;
  if (missing.length > 0) {
    const text = `${node} lacks the agent of ${joinWithAnd(missing.map(({ id }) => id))}`;
    const lacksCheck = missing.some(isHealthCheck);
    return [{ ...common, text: lacksCheck ? `${text}, ${consequence}` : text, remedy: installAgentsRemedy }];
  }
  // A check that runs nowhere is reported as a stopped resource.
  if (!check || activeNodesOf(inspection.evidence, check.id).length === 0) return [];
  const { why: [cause] = [] } =
    diagnoseOtherNodes(inspection.evidence, check.id).find((one) => one.node === node) ?? {};
  // If nothing keeps the check off the node, it is about to start there.
  if (!cause || cause.code === "node-allowed") return [];
  const text = `the health check ${check.id} does not run on ${node}, ${consequence}: ${cause.text}`;
  return [{ ...common, text, ...(cause.remedy && { remedy: cause.remedy }) }];
}
