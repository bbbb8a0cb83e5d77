/** Diagnoses the nodes whose Postfix does not meet the input `expect`. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { ClusterView } from "../intake/intake";
import { askPolicy, type StackPolicy } from "../configuration/policy";
import type { PolicyReport } from "../configuration/model/policy";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";

/** @param requested the ids of the primitives that were asked about */
export async function checkExpectations(
  session: NodeClient,
  view: ClusterView,
  requested: ReadonlySet<string>,
): Promise<Diagnostic[]> {
  const stacks = await askPolicy(session, view, "expectations", ({ service }) => requested.has(service.id));
  return stacks.flatMap(diagnoseExpectations);
}

/** Returns one finding for each broken expectation, with all nodes that give the same reply. */
export function diagnoseExpectations({ service, byNode }: StackPolicy): Diagnostic[] {
  function withNodes(textsOf: (report: PolicyReport) => readonly string[]): [string, string[]][] {
    const nodes = new Map<string, string[]>();
    for (const node of [...byNode.keys()].sort())
      for (const text of textsOf(byNode.get(node) ?? { faults: [] }))
        nodes.set(text, [...(nodes.get(text) ?? []), node]);
    return [...nodes];
  }
  return [
    ...withNodes(({ faults }) => faults).map(([fault, nodes]): Diagnostic => ({
      code: "broken-expectation",
      subject: service,
      nodes,
      details: [fault],
      text: `on ${joinWithAnd(nodes)}, ${fault}`,
    })),
    ...withNodes(({ error }) => (error === undefined ? [] : [error])).map(([error, nodes]): Diagnostic => ({
      code: "smtp-remark",
      subject: service,
      nodes,
      details: [error],
      text: `the expectations of ${service} were not tried on ${joinWithAnd(nodes)}: ${error}`,
    })),
  ];
}
