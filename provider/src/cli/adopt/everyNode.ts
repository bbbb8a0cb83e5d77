/** Recognizes the services that a Postfix in cold standby requires on every node: the clones that its group needs. */
import type { Cib } from "../../pacemaker/model/cib";
import {
  desiredCloneBindings,
  findRequiredServices,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  type StandbyConstraint,
} from "../../pacemaker/model/hotStandby";
import { indexById } from "../../pacemaker/model/lookup";
import { findPostfixStacks } from "../../mail/model/stacks";
import { isDeclaration, type ConvertedObject, type Declaration } from "./declaration";
import { fitDeclaration } from "./fit";
import { asRequiredService, type MergedObjects } from "./hotStack";
import type { AgentActions } from "./operations";
import { trailingServices } from "./requiredServices";

/**
 * Finds the clones whose ids, meta attributes and constraints match what `everyNode` creates. Each is declared as a
 * SystemdResource and a member of the group. Any other clone stays a Primitive, with its Clone and its constraints.
 *
 * @param resources the resources of the CIB, each converted separately
 * @param takenIds the objects that hot stacks declare. Only one stack can declare a service that several require.
 */
export function findEveryNodeGroups(
  cib: Cib,
  agentActions: AgentActions,
  resources: readonly ConvertedObject[],
  takenIds: readonly string[],
): MergedObjects[] {
  const declarationsById = indexById(resources.filter(isDeclaration));
  const declarationOf = (id: string): Declaration | undefined => declarationsById([id])[0];
  const constraintsById = indexById(cib.constraints);
  const isInCib = (binding: StandbyConstraint): boolean =>
    constraintsById([binding.id]).some((constraint) => matchesStandbyConstraint(constraint, binding));
  const declaredIds = new Set(takenIds);
  return findPostfixStacks(cib).flatMap(({ service }) => {
    const group = declarationOf(service.group ?? "");
    const members = [...((group?.inputs.members ?? []) as string[])];
    const isStack =
      declarationOf(members[0] ?? "")?.kind === "floatingIp" && declarationOf(service.id)?.kind === "systemdResource";
    if (!group || !isStack || declaredIds.has(group.id)) return [];
    declaredIds.add(group.id);
    const everyNode: string[] = [];
    const services = findRequiredServices(cib, service.id).flatMap((id) => {
      const candidate = asRequiredService(cib, cib.primitives.get(id)!, agentActions, []);
      const isBound = desiredCloneBindings([...everyNode, id], group.id).every(isInCib);
      if (!candidate || !isBound || declaredIds.has(id)) return [];
      everyNode.push(id);
      declaredIds.add(id);
      const inputs = { ...candidate.inputs, group: group.id, standby: "hot", requiredBy: service.id };
      return fitDeclaration(id, [{ ...candidate, inputs }]);
    });
    if (everyNode.length === 0) return [];
    const earlier = members.slice(0, members.indexOf(service.id));
    members.splice(earlier.length - trailingServices(earlier.map(declarationOf)).length, 0, ...everyNode);
    const constraintIds = desiredCloneBindings(everyNode, group.id).map(({ id }) => id);
    return {
      ids: [group.id, ...everyNode, ...everyNode.map(hotStandbyCloneId), ...constraintIds],
      anchor: group.id,
      declarations: [...services, { ...group, inputs: { ...group.inputs, members, requires: everyNode, everyNode } }],
    };
  });
}
