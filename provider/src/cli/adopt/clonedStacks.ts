/**
 * Recognizes the SmtpStacks that have clones in the CIB: a Postfix in hot standby, and one in cold standby that
 * requires services on every node.
 */
import { isDeepStrictEqual } from "node:util";
import { isMarkedAddress } from "../../pacemaker/marks/earlyTakeover";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { quorumOnly } from "../../pacemaker/model/earlyTakeover";
import { gateConstraintIds } from "../../pacemaker/model/gate";
import { indexById } from "../../pacemaker/model/lookup";
import {
  desiredRequirementConstraints,
  desiredStandbyConstraints,
  findHotStandby,
  findRequiredServices,
  isInHotStandbyClone,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  desiredCloneBindings,
  type StandbyConstraint,
} from "../../pacemaker/model/hotStandby";
import { desiredNetworkConstraints, withNetworkMembers } from "../../pacemaker/model/networkMembers";
import { primitiveUtilization } from "../../pacemaker/plan/primitive";
import { hotStandbyMeta } from "../../mail/model/listening";
import { postfixInstanceOfUnit } from "../../mail/model/instance";
import { withInputs, isDeclaration, type ConvertedObject, type Declaration } from "./declaration";
import { fitDeclaration } from "./fit";
import type { AgentActions } from "./operations";
import { describeUndeclaredParts } from "./parts";
import { asAddressOrService, convertPrimitive, metaOfMember, withoutOperatorMeta } from "./resources";
import { toTypedValues } from "../../pacemaker/model/values";
import { findPostfixStacks } from "../../mail/model/stacks";
import { trailingServices } from "./stack";

/** Objects of the CIB that a stack declares together, instead of one by one. */
export interface MergedObjects {
  /** The CIB ids of the address, the services, their clones and the constraints. */
  readonly ids: readonly string[];
  /** The id of Postfix's clone or group. The declarations take its position in the program. */
  readonly anchor: string;
  /** The address, the services and the group that declare the stack. */
  readonly declarations: readonly ConvertedObject[];
}

/**
 * Finds the clones whose ids, meta attributes and constraints match what an SmtpStack with `standby: "hot"` creates.
 * Each is declared as an address, a service and a hot-standby ResourceGroup, although the CIB has no such group.
 */
export function findHotStacks(cib: Cib, agentActions: AgentActions): MergedObjects[] {
  const isInCib = standbyConstraintTest(cib);
  /** A service that several stacks require can be declared by only one of them. */
  const declaredIds = new Set<string>();
  return [...cib.clones.values()].flatMap((cloneResource) => {
    const { id: clone, content, meta } = cloneResource;
    const [, name] = /^(.+)_service$/.exec(content) ?? [];
    const service = cib.primitives.get(content);
    const address = cib.primitives.get(`${name}_ip`);
    if (name === undefined || !service || !address?.isAlone) return [];
    const further = findFurtherAddresses(cib, address.id, content);
    const bindings = desiredStandbyConstraints([address.id, ...further], clone);
    const stackMeta = metaOfMember(cib, address, toTypedValues(withoutOperatorMeta(address).declarable));
    const serviceMeta = { ...hotStandbyMeta, ...(isMarkedAddress(cib, address.id) && quorumOnly) };
    const matchesSmtpStack =
      clone === hotStandbyCloneId(content) &&
      isDeepStrictEqual(toTypedValues(meta), { interleave: true, ...stackMeta }) &&
      service.agent.startsWith("systemd:postfix") &&
      isDeepStrictEqual(toTypedValues(service.meta), serviceMeta) &&
      isDeepStrictEqual(metaOfMember(cib, address, toTypedValues(address.meta)), stackMeta) &&
      bindings.every(isInCib);
    const [addressCandidate, serviceCandidate] = [address, service].map((primitive) =>
      asMember(cib, primitive, agentActions),
    );
    if (!matchesSmtpStack || !addressCandidate || !serviceCandidate) return [];
    const group = `${name}-stack`;
    const standby = "hot";
    // A service that `requires` cannot express stays a Primitive, with its Clone and its constraints.
    const requires: string[] = [];
    const required = findRequiredServices(cib, content).flatMap((id) => {
      const candidate = asRequiredService(cib, cib.primitives.get(id)!, agentActions, Object.keys(hotStandbyMeta));
      const isBound = desiredRequirementConstraints([...requires, id], content).every(isInCib);
      if (!candidate || !isBound || declaredIds.has(id)) return [];
      requires.push(id);
      declaredIds.add(id);
      return fitDeclaration(id, [withInputs(candidate, { group, standby, requiredBy: content })]);
    });
    const moving = withNetworkMembers(cib, address.id);
    const networkMembers = moving.filter((id) => id !== address.id);
    const members = [...moving, ...further, ...requires, content];
    const networkBindings = desiredNetworkConstraints({ members, requires, networkMembers });
    if (!networkBindings.every(isInCib) || ![...moving, ...further].every((id) => cib.primitives.get(id)!.isAlone))
      return [];
    const constraints = [...bindings, ...networkBindings, ...desiredRequirementConstraints(requires, content)];
    const hotInputs = { meta: serviceMeta, addresses: [addressCandidate.inputs.ip], standby };
    return [
      {
        ids: [...members, clone, ...requires.map(hotStandbyCloneId), ...constraints.map(({ id }) => id)],
        anchor: clone,
        declarations: [
          fitDeclaration(address.id, [withInputs(addressCandidate, { group, meta: stackMeta })]),
          ...[...networkMembers, ...further].map((id) =>
            convertPrimitive(cib, { ...cib.primitives.get(id)!, group }, agentActions),
          ),
          ...required,
          fitDeclaration(content, [withInputs(serviceCandidate, { group, ...hotInputs })]),
          fitDeclaration(group, [
            {
              kind: "resourceGroup",
              inputs: { members, requires, networkMembers, standby, meta: stackMeta },
              left: describeUndeclaredParts(cloneResource),
            },
          ]),
        ],
      },
    ];
  });
}

/** Returns a function that tells whether the CIB has a constraint as a stack would declare it. */
export function standbyConstraintTest(cib: Cib): (binding: StandbyConstraint) => boolean {
  const constraintsById = indexById(cib.constraints);
  return (binding) => constraintsById([binding.id]).some((constraint) => matchesStandbyConstraint(constraint, binding));
}

/** Only the order of a gate tells which of the other addresses that follow the service are members of its stack. */
function findFurtherAddresses(cib: Cib, address: string, service: string): string[] {
  const ordered = cib.references.find(({ id }) => id === gateConstraintIds(service).order)?.resources ?? [];
  return (findHotStandby(cib, service)?.addresses ?? []).filter((id) => id !== address && ordered.includes(id));
}

type Candidate = NonNullable<ReturnType<typeof asAddressOrService>>;

function asMember(cib: Cib, primitive: Primitive, agentActions: AgentActions): Candidate | undefined {
  const candidate = asAddressOrService(cib, primitive, agentActions);
  const utilization = Object.keys(primitiveUtilization(primitive)).map((name) => `utilization.${name}`);
  return (
    candidate && { ...candidate, left: [...candidate.left, ...withoutOperatorMeta(primitive).left, ...utilization] }
  );
}

/** Returns undefined unless the primitive and its clone have all that `requires` would give them. */
export function asRequiredService(
  cib: Cib,
  primitive: Primitive,
  agentActions: AgentActions,
  defaultMetaNames: readonly string[],
): Candidate | undefined {
  const candidate = asMember(cib, primitive, agentActions);
  if (candidate?.kind !== "systemdResource" || !isInHotStandbyClone(cib, primitive.id)) return undefined;
  const clone = withoutOperatorMeta(cib.clones.get(hotStandbyCloneId(primitive.id))!);
  const meta = toTypedValues(withoutOperatorMeta(primitive).declarable);
  const matches =
    // Another instance of Postfix may be the service of its own stack.
    postfixInstanceOfUnit(String(candidate.inputs.unit)) === undefined &&
    isDeepStrictEqual(toTypedValues(clone.declarable), { interleave: true }) &&
    defaultMetaNames.every((name) => name in meta);
  return matches ? { ...withInputs(candidate, { meta }), left: [...candidate.left, ...clone.left] } : undefined;
}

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
  const isInCib = standbyConstraintTest(cib);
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
