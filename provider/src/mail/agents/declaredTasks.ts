/** Finds the agents of `gracePeriod` and `autoDrain` in a whole program, each with its Postfix. */
import type { Observation } from "../../pacemaker/cib/observation";
import type { CheckedResource } from "../../engine/lifecycle/checkedResources";
import { describeResource } from "../../engine/manifest/manifest";
import type { Primitive } from "../../pacemaker/model/cib";
import { isStackAgent, type StackAgentTask } from "../../pacemaker/model/stackAgents";
import { postfixInstanceOfUnit } from "../model/instance";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { configures } from "./afterPostfix";
import { observeForLint } from "../../engine/preview/lintFindings";

type Resource = Pick<Primitive, "id" | "agent" | "options">;

/** A Pacemaker primitive that implements an option such as `autoDrain`, and the Postfix instance that it acts on. */
export interface DeclaredTask extends Resource {
  readonly service: string;
  readonly instance: string;
  /** The resources that configure that instance of Postfix. */
  readonly configurations: readonly CheckedResource[];
  readonly observation: Observation;
  /** By id: the primitives of the program, and the others of the CIB. */
  readonly resources: ReadonlyMap<string, Resource>;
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
  const resources = new Map<string, Resource>([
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

export const declaredPrimitives = (program: readonly CheckedResource[]): Resource[] => program.flatMap(toResource);

/** Returns the sets of ids that the groups, clones and constraints of the program tie together. */
export function declaredTies(program: readonly CheckedResource[]): string[][] {
  const declarations = program
    .filter(({ inputs }) => !String(inputs.score).startsWith("-"))
    .map(({ type, inputs }) => describeResource(type, inputs));
  const named = new Set(declarations.flatMap(({ constrains }) => constrains));
  return declarations.flatMap(({ id, contents, constrains, tags }) =>
    id === undefined ? [] : [[id, ...contents, ...constrains, ...(named.has(id) ? tags : [])]],
  );
}

function toResource({ type, inputs }: CheckedResource): Resource[] {
  const agent = typeof inputs.unit === "string" ? `systemd:${inputs.unit}` : inputs.agent;
  if (!type.traits.waitsForConstraints || typeof agent !== "string" || !agent.includes(":")) return [];
  const options = Object.entries(inputs.options ?? {}).map(([name, value]) => [name, String(value)] as const);
  return [{ id: String(inputs.resourceId), agent, options: Object.fromEntries(options) }];
}
