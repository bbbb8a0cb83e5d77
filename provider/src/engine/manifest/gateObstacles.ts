/** Finds what a program declares that does not go with a gate. pacemaker/model/gateObstacles.ts does the same for a CIB. */
import {
  judgeDefaults,
  judgeProperties,
  judgeResource,
  watchdogObstacle,
  type GateObstacle,
} from "../../pacemaker/model/gateObstacles";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import type { Values } from "../../pacemaker/model/values";
import { isGateOutline, type Outline, type ProgramOutline } from "../../pacemaker/model/outline";

/** Returns the ids of the gates that the program declares in the cluster. */
export const declaredGates = ({ resources }: ProgramOutline): string[] =>
  resources.filter((one) => isGateOutline(one) && !one.isElsewhere).map(({ id }) => id);

const knownValues = ({ values }: Outline): Values =>
  Object.fromEntries(Object.entries(values).filter((entry): entry is [string, string] => entry[1] !== null));

/** Returns the ids of the members of the groups whose service has a gate. */
export function declaredGatedMembers({ resources }: ProgramOutline): string[] {
  const gates = new Set(resources.filter(isGateOutline).map(({ id }) => id));
  const groups = new Map<string, string[]>();
  for (const { kind, id, group, contents = [] } of resources) {
    const key = kind === "group" ? id : group;
    if (typeof key === "string") groups.set(key, [...(groups.get(key) ?? []), ...(kind === "group" ? contents : [id])]);
  }
  // A stack that `adopt` has declared by its parts may have a further address outside of its group.
  const ordered = resources.flatMap(({ kind, contents = [] }) => (kind === "order" ? contents : []));
  return [...groups.values()]
    .filter((members) => members.some((id) => gates.has(stackAgentId(id, "gate"))))
    .flat()
    .concat(ordered);
}

/** What may still turn out to be a member of a stack with a gate, or a clone, is not an obstacle yet. */
export function findDeclaredObstacles(program: ProgramOutline): GateObstacle[] {
  const { resources, isComplete } = program;
  const members = new Set(declaredGatedMembers(program));
  const containerOf = (kind: "group" | "clone", id: string | undefined): Outline | undefined =>
    resources.find((one) => one.kind === kind && id !== undefined && one.contents?.includes(id));
  const judgePrimitive = (one: Outline): GateObstacle[] => {
    const { id, agent } = one;
    if (agent === undefined) return [];
    const group = containerOf("group", id);
    const clone =
      containerOf("clone", id) ?? containerOf("clone", typeof one.group === "string" ? one.group : group?.id);
    const isDecided = clone !== undefined || (isComplete ? one.group !== true : group !== undefined);
    const resource = { id, agent, meta: knownValues(one), cloneMeta: clone && knownValues(clone) };
    return judgeResource(resource, members.has(id)).filter(({ kind }) => isDecided || kind !== "unprotected");
  };
  return resources
    .filter(({ isElsewhere }) => !isElsewhere)
    .flatMap((one) => {
      if (one.kind === "primitive") return judgePrimitive(one);
      if (one.kind === "properties") return judgeProperties(knownValues(one));
      if (one.kind === "defaults") return judgeDefaults(one.id, knownValues(one));
      return one.hasWatchdog ? [watchdogObstacle] : [];
    });
}
