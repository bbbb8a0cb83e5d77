/** Finds the agents of `gracePeriod` and `autoDrain` in a whole program, each with its Postfix. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { CheckedResource } from "../../engine/lifecycle/checkedResources";
import { isStackAgent, type StackAgentTask } from "../../pacemaker/model/stackAgents";
import { postfixInstanceOfUnit } from "../model/instance";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { configures } from "./afterPostfix";
import { observeForLint } from "../../engine/preview/lintFindings";
import { declaredPrimitives, type DeclaredPrimitive } from "../../engine/preview/earlyTakeover";

/** A Pacemaker primitive that implements an option such as `autoDrain`, and the Postfix instance that it acts on. */
export interface DeclaredTask extends DeclaredPrimitive {
  readonly service: string;
  readonly instance: string;
  /** The resources that configure that instance of Postfix. */
  readonly configurations: readonly CheckedResource[];
  readonly observation: Observation;
  /** By id: the primitives of the program, and the others of the CIB. */
  readonly resources: ReadonlyMap<string, DeclaredPrimitive>;
}

/**
 * Returns the agents that the program declares for a task. The list is empty if the cluster does not answer, and in a
 * `pulumi up` without changes, which must not contact the cluster.
 */
export async function findDeclaredTasks(
  session: ClusterSession,
  program: readonly CheckedResource[],
  task: StackAgentTask,
): Promise<DeclaredTask[]> {
  const declared = declaredPrimitives(program);
  const agents = declared.filter((one) => isStackAgent(one) && one.options.task === task);
  const mayAsk = session.pulumi.isPreviewCommand() || program.some(({ outcome }) => outcome?.verb !== "same");
  const observation = agents.length > 0 && mayAsk ? await observeForLint(session) : undefined;
  if (!observation) return [];
  const resources = new Map<string, DeclaredPrimitive>([
    ...observation.cib.primitives,
    ...declared.map((one) => [one.id, one] as const),
  ]);
  return agents.flatMap((agent) => {
    const service = agent.options.service ?? "";
    const instance = postfixInstanceOfUnit(resources.get(service)?.agent.replace(/^systemd:/, "") ?? "");
    if (instance === undefined) return [];
    const configurations = program.filter((one) => configures(one, instance));
    return [{ ...agent, service, instance, configurations, observation, resources }];
  });
}
