/** Asks nodes about the policy of their Postfix. The running Postfix is neither changed nor contacted. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { findPostfixStacks, type PostfixStack } from "../model/stacks";
import { policyProgram, type PolicyQuestion, type PolicyReport } from "./model/policy";
import type { ClusterView } from "../intake/intake";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

export interface StackPolicy {
  readonly service: string;
  /** Undefined for a node that could not be asked, or has no Postfix. */
  readonly byNode: ReadonlyMap<string, PolicyReport | undefined>;
}

const timeoutSeconds = 40;

/** Asks the nodes that are online. Never throws. */
export function askPolicy(
  session: NodeClient,
  { cib, status }: ClusterView,
  question: PolicyQuestion,
  isWanted: (stack: PostfixStack) => boolean = () => true,
): Promise<StackPolicy[]> {
  const nodes = status.nodes.filter(({ online, unclean }) => online && !unclean).map(({ name }) => name);
  const reads = findPostfixStacks(cib)
    .filter(isWanted)
    .map(async ({ service, instance }) => {
      const byNode = await queryNodes(session, nodes, async (clusterNode): Promise<PolicyReport | undefined> => {
        const source = policyProgram(question, service.id, instance, clusterNode.host);
        const program = { name: "the trial of the policy", source, timeoutSeconds, shownFields: ["faults", "error"] };
        const result = await runNodeProgram<PolicyReport>(session, clusterNode, program);
        return "output" in result ? result.output : undefined;
      });
      return { service: service.id, byNode };
    });
  return Promise.all(reads);
}
