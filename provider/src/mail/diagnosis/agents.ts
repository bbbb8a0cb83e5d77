/** Finds the nodes on which the package's agents are missing or do not work, and the agents that need no attention. */
import type { Primitive } from "../../pacemaker/model/cib";
import { isHealthCheck, isPackageAgent, agentFaults, brokenAttributeOf } from "../../pacemaker/model/healthCheck";
import { indexBy } from "../../pacemaker/model/lookup";
import { activeNodesOf, joinWithAnd, usableNodes } from "../../inspect/diagnosis/causes/evidence";
import { diagnoseOtherNodes } from "../../inspect/diagnosis/causes/otherNodes";
import type { MailDiagnostic } from "./diagnostic";
import { inlineRemedy } from "../../common/finding";
import { pastOperationsOf, type ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { diagnoseNotInstalled, installAgentsRemedy } from "../../inspect/diagnosis/missingAgent";
import { isRunningCorrectly, onlineLocationsOf } from "../../inspect/diagnosis/locations";

/** Returns the remarks for the stacks that contain one of the primitives. An agent may be missing where the stack may not run. */
export function diagnoseUnguardedNodes(
  inspection: ClusterInspection,
  primitives: ReadonlySet<string>,
): MailDiagnostic[] {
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
): MailDiagnostic[] {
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

/** Finds the nodes on which the agent is installed, but does not work. */
function diagnoseBrokenAgent(inspection: ClusterInspection, agent: Primitive): MailDiagnostic[] {
  const { simulated, placement } = inspection.evidence;
  const { id, options } = agent;
  const { service = "" } = options;
  const online = new Set(simulated.nodes.filter((node) => node.online).map(({ name }) => name));
  return placement.nodes.flatMap(({ name: node, attributes }) => {
    const fault =
      describeFailedOperation(inspection, id, node) ??
      agentFaults.get(attributes.get(brokenAttributeOf(id))?.value ?? "");
    if (fault === undefined || !online.has(node)) return [];
    const consequence = isHealthCheck(agent) ? `, so a hang of ${service} goes unnoticed there` : "";
    const text = `the agent of ${id} does not work on ${node} (${fault})${consequence}`;
    const remedy = inlineRemedy(
      [`journalctl -t ${id}`, "pulumi up --refresh"],
      (log, update) => `: see ${log} there, and run ${update} if its files are damaged`,
    );
    return [{ code: "unguarded-node", subject: id, nodes: [node], text, remedy }];
  });
}

/** A damaged launcher cannot publish its fault, but Pacemaker records the failure that it ignores. */
function describeFailedOperation(inspection: ClusterInspection, id: string, node: string): string | undefined {
  const last = pastOperationsOf(inspection, [id]).findLast((operation) => operation.node === node);
  return last?.isFailure && last.interval > 0 ? `its monitor fails with exit code ${last.exitCode}` : undefined;
}

/** Returns the ids of the agents that run wherever they should, and that no remark is about. */
export function findWellHelpers(inspection: ClusterInspection, remarks: readonly MailDiagnostic[]): string[] {
  const ready = usableNodes(inspection.evidence);
  return [...inspection.cib.primitives.values()]
    .filter((primitive) => isPackageAgent(primitive) && isRunningCorrectly(inspection, primitive.id))
    .filter(({ id, parent }) => !parent || ready.every((node) => onlineLocationsOf(inspection, id).includes(node)))
    .filter(({ id, parent }) => !remarks.some(({ subject }) => subject === id || subject === parent?.id))
    .map(({ id }) => id);
}
