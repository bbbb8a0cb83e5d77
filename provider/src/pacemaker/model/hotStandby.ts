/**
 * Models hot standby: the service runs on every node as a clone, and the floating IPs run on one node where the service
 * is healthy. In cold standby, the service and the floating IPs form a group that runs on one node only.
 */
import type { Cib, Constraint } from "./cib";
import { indexBy, type Lookup } from "./lookup";
import { infinityScore, parseScore, parseBoolean } from "./values";

/** Returns the id of the clone of a hot standby service. It is the default id that pcs gives to a clone. */
export function hotStandbyCloneId(service: string): string {
  return `${service}-clone`;
}

/** Whether a primitive is in the clone that hot standby gives it. */
export function isInHotStandbyClone(cib: Cib, id: string): boolean {
  return cib.clones.get(hotStandbyCloneId(id))?.content === id;
}

/** The members of a group, and those among them that its service requires. */
export interface StandbyMembers {
  readonly members: readonly string[];
  readonly requires?: readonly string[] | undefined;
  /** See networkMembers.ts. */
  readonly networkMembers?: readonly string[] | undefined;
}

/** Returns the addresses of a hot standby: all members but the service, what it requires, and the network members. */
export function hotStandbyAddresses({ members, requires = [], networkMembers = [] }: StandbyMembers): string[] {
  return members.slice(0, -1).filter((id) => !requires.includes(id) && !networkMembers.includes(id));
}

/** Returns the members of a cold standby that are in its group element: all but those that run on every node. */
export function groupedMembers(group: {
  readonly members: readonly string[];
  readonly everyNode?: readonly string[] | undefined;
}): string[] {
  return group.members.filter((id) => !group.everyNode?.includes(id));
}

/** A desired colocation or order constraint between two resources of a hot standby service. */
export interface StandbyConstraint {
  readonly name: "rsc_colocation" | "rsc_order";
  readonly id: string;
  readonly attributes: Readonly<Record<string, string>>;
  /** Whether a constraint with another id cannot take its place. */
  readonly needsOwnId?: boolean;
}

/**
 * Returns the constraints that tie the floating IPs to the service's clone, with the ids that pcs would generate. Each
 * IP is colocated with the clone and starts after it, and the other IPs are colocated with the first.
 */
export function desiredStandbyConstraints([first, ...others]: readonly string[], clone: string): StandbyConstraint[] {
  if (first === undefined) return [];
  return [
    ...[first, ...others].flatMap((address) => [colocationConstraint(address, clone), orderConstraint(address, clone)]),
    ...others.map((address) => colocationConstraint(address, first)),
  ];
}

/**
 * Returns the constraints by which the service runs only where all required services run, and starts after them. The
 * required services start in the given order.
 */
export function desiredRequirementConstraints(required: readonly string[], service: string): StandbyConstraint[] {
  return desiredCloneBindings(required, hotStandbyCloneId(service));
}

/** The same as `desiredRequirementConstraints`, for the id of any clone or group that depends on the services. */
export function desiredCloneBindings(required: readonly string[], dependent: string): StandbyConstraint[] {
  return required
    .map(hotStandbyCloneId)
    .flatMap((clone, index, clones) => [
      colocationConstraint(dependent, clone),
      orderConstraint(dependent, clone),
      ...(index > 0 ? [orderConstraint(clone, clones[index - 1]!)] : []),
    ]);
}

/** Returns the id of what is bound to the clones that a service requires: its group, or in hot standby its clone. */
export function containerOfService(cib: Cib, service: string): string {
  return cib.primitives.get(service)?.group ?? hotStandbyCloneId(service);
}

/** Returns the cloned primitives that a service's group or clone is colocated with and starts after, in start order. */
export function findRequiredServices(cib: Cib, service: string): string[] {
  const dependent = containerOfService(cib, service);
  const isInCib = (desired: StandbyConstraint): boolean =>
    constraintsReferencing(cib, [desired.attributes.rsc ?? desired.attributes.then!]).some((constraint) =>
      matchesStandbyConstraint(constraint, desired),
    );
  const required = constraintsReferencing(cib, [dependent])
    .flatMap(({ attributes }) => cib.clones.get(attributes["with-rsc"] ?? "")?.content ?? [])
    .filter((id) => cib.primitives.has(id) && desiredCloneBindings([id], dependent).every(isInCib));
  const visited = new Set<string>();
  const withPredecessors = (id: string): string[] => {
    if (visited.has(id)) return [];
    visited.add(id);
    const earlier = required.filter((other) =>
      isInCib(orderConstraint(hotStandbyCloneId(id), hotStandbyCloneId(other))),
    );
    return [...earlier.flatMap(withPredecessors), id];
  };
  return required.flatMap(withPredecessors);
}

export function colocationConstraint(resource: string, other: string): StandbyConstraint {
  return {
    name: "rsc_colocation",
    id: `colocation-${resource}-${other}-INFINITY`,
    attributes: { rsc: resource, "with-rsc": other, score: "INFINITY" },
  };
}

export function orderConstraint(resource: string, first: string): StandbyConstraint {
  return {
    name: "rsc_order",
    id: `order-${first}-${resource}-mandatory`,
    attributes: {
      first,
      then: resource,
      "first-action": "start",
      "then-action": "start",
      kind: "Mandatory",
    },
  };
}

/** Whether an existing constraint has the same effect as the desired constraint, and its id if that is needed. */
export function matchesStandbyConstraint(
  { id, kind, attributes, isPlain }: Constraint,
  { id: desiredId, needsOwnId, name, attributes: desired }: StandbyConstraint,
): boolean {
  const isUnsetOr = (attribute: string, ...defaults: string[]): boolean =>
    [undefined, ...defaults].includes(attributes[attribute]?.toLowerCase());
  if (needsOwnId && id !== desiredId) return false;
  if (!isPlain || kind !== (name === "rsc_order" ? "order" : "colocation")) return false;
  if (kind === "colocation")
    return (
      attributes.rsc === desired.rsc &&
      attributes["with-rsc"] === desired["with-rsc"] &&
      parseScore(attributes.score ?? "") === infinityScore &&
      isUnsetOr("rsc-role", "started") &&
      isUnsetOr("with-rsc-role", "started") &&
      isUnsetOr("node-attribute", "#uname")
    );
  return (
    attributes.first === desired.first &&
    attributes.then === desired.then &&
    isUnsetOr("first-action", "start") &&
    isUnsetOr("then-action", "start") &&
    isUnsetOr("kind", "mandatory") &&
    (attributes.score === undefined || parseScore(attributes.score) === infinityScore) &&
    parseBoolean(attributes.symmetrical ?? "true") === true
  );
}

/** Returns the constraints that refer to any of the resources in an XML attribute. Resource sets are not searched. */
export function constraintsReferencing(cib: Cib, ids: readonly string[]): Constraint[] {
  return cib.memo(indexConstraints, cib.constraints)(ids);
}

function indexConstraints(constraints: Cib["constraints"]): Lookup<Constraint> {
  return indexBy(constraints, ({ attributes }) =>
    ["rsc", "with-rsc", "first", "then"].flatMap((name) => attributes[name] ?? []),
  );
}

/**
 * Returns the colocation and order constraints that make one of the floating IPs depend on the clone or on another of
 * the IPs, regardless of their scores and options. Constraints with resource sets are skipped.
 */
export function findStandbyConstraints(cib: Cib, addresses: readonly string[], clone: string): Constraint[] {
  const dependencyIds = [...addresses, clone];
  return constraintsReferencing(cib, addresses).filter(({ kind, attributes, isPlain }) => {
    const [dependent, dependency] =
      kind === "order" ? [attributes.then, attributes.first] : [attributes.rsc, attributes["with-rsc"]];
    return (
      isPlain &&
      (kind === "order" || kind === "colocation") &&
      dependent !== undefined &&
      addresses.includes(dependent) &&
      dependency !== undefined &&
      dependencyIds.includes(dependency)
    );
  });
}

/** Returns the id of the clone with which a floating IP has a mandatory colocation, or undefined if there is none. */
export function cloneColocatedWith(cib: Cib, address: string): string | undefined {
  // A resource that is not a floating IP may be colocated with the clone too, but is not part of the hot standby.
  const agent = cib.primitives.get(address)?.agent ?? "";
  if (!["", "ocf:heartbeat:IPaddr2"].includes(agent)) return undefined;
  return constraintsReferencing(cib, [address]).find(
    ({ kind, attributes, isPlain }) =>
      kind === "colocation" &&
      isPlain &&
      attributes.rsc === address &&
      cib.clones.has(attributes["with-rsc"] ?? "") &&
      parseScore(attributes.score ?? "") === infinityScore,
  )?.attributes["with-rsc"];
}

/**
 * Returns the hot standby service and its floating IPs, given the id of the service or of one of the IPs. The IP with
 * which the others are colocated comes first. Returns undefined if the resource is neither cloned nor an IP that is
 * colocated with a clone.
 */
export function findHotStandby(
  cib: Cib,
  id: string,
): { readonly service: string; readonly addresses: string[] } | undefined {
  const clone = cib.primitives.get(id)?.parent?.id ?? cloneColocatedWith(cib, id);
  const service = cib.clones.get(clone ?? "")?.content;
  if (clone === undefined || service === undefined) return undefined;
  const colocatedAddresses = constraintsReferencing(cib, [clone]).flatMap(({ attributes }) =>
    attributes["with-rsc"] === clone &&
    cib.primitives.has(attributes.rsc ?? "") &&
    cloneColocatedWith(cib, attributes.rsc ?? "") === clone
      ? [attributes.rsc!]
      : [],
  );
  const addresses = [...new Set(colocatedAddresses)];
  const followsAnotherAddress = (address: string): boolean =>
    constraintsReferencing(cib, [address]).some(
      ({ kind, attributes }) =>
        kind === "colocation" && attributes.rsc === address && addresses.includes(attributes["with-rsc"] ?? ""),
    );
  return {
    service,
    addresses: addresses.sort((a, b) => Number(followsAnotherAddress(a)) - Number(followsAnotherAddress(b))),
  };
}
