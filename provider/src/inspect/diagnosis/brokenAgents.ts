/** Finds the nodes on which an agent of this package is installed, but does not work. */
import type { Primitive } from "../../pacemaker/model/cib";
import { agentFaults, brokenAttributeOf, isHealthCheck } from "../../pacemaker/model/healthCheck";
import { inlineRemedy, type Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";
import { pastOperationsOf } from "./operationHistory";

export function diagnoseBrokenAgent(inspection: ClusterInspection, agent: Primitive): Diagnostic[] {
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
