/**
 * Plans hot standby, in which the service runs on every node as a clone, and constraints keep the floating IP addresses
 * on a node where it is healthy. Switching between a group (cold standby) and hot standby does not stop the active
 * service.
 */
import { refusedChange } from "../../common/errors";
import type { Cib, Clone, Constraint, Group } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { holdsWaitingFor, removeHolds } from "../marks/holds";
import {
  findStandbyConstraints,
  desiredCloneBindings,
  desiredStandbyConstraints,
  desiredRequirementConstraints,
  groupedMembers,
  hotStandbyAddresses,
  hotStandbyCloneId,
  isInHotStandbyClone,
  matchesStandbyConstraint,
  type StandbyConstraint,
  type StandbyMembers,
} from "../model/hotStandby";
import { desiredNetworkConstraints } from "../model/networkMembers";
import { finishMoveCommands, holdStoppedCommands, isDisabled, hotToColdMeta } from "../marks/staged";
import { ungroupCommands } from "../model/removal";
import { cloneOrBundleProblem } from "../model/unsupported";
import { setAttributes, setMarks } from "../model/cibEdits";
import { cloneResource, createConstraint, deleteByXPath, setMeta, type PcsCommand } from "../pcs/commands";
import { planCarryToAddress, planCarryToServices } from "./carriedReferences";
import { everyNodeBindings, planGroupWithClones } from "./everyNode";
import type { DeclaredGroup } from "./group";
import { diffAttributes } from "./primitive";
import {
  findCloneProblems,
  findCounterparts,
  interleavedMeta,
  planBindings,
  planRequiredClone,
  planUncloning,
  releaseJoined,
  releaseSurplusBans,
} from "./requiredServices";
import { assertNoProblems } from "./refusals";

/** The previous declaration of a group. It determines which members and meta attributes an update may remove. */
export type PreviousGroup = Pick<
  DeclaredGroup,
  "members" | "meta" | "standby" | "requires" | "everyNode" | "networkMembers"
>;

/**
 * Returns the commands that arrange the members as declared: as a group, or in hot standby. This includes switching
 * from one mode to the other.
 *
 * @param isDeclaredConstraint returns whether the program still declares a constraint
 */
export function planGroupOrHotStandby(
  cib: Cib,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
  isDeclaredConstraint: (constraint: string) => boolean = () => false,
): PcsCommand[] {
  if (declared.standby === "hot") return planHotStandby(cib, declared, previous);
  const cloned = findServicesToUnclone(cib, declared, previous);
  const hot = previous?.standby === "hot" ? hotStandbyParts(previous, cib) : undefined;
  for (const id of cloned) {
    const change = hot ? undefined : `stop running ${id} on every node`;
    assertNotDisabled(declared, cib.clones.get(hotStandbyCloneId(id)), change);
  }
  const addressBindings = hot ? findStandbyConstraints(cib, hot.addresses, hotStandbyCloneId(hot.service)) : [];
  const members = [declared.id, ...declared.members];
  const bindings = [
    ...addressBindings,
    ...findCloneBindings(cib, declared.id, [...members, ...(previous?.members ?? [])]),
  ];
  const carried = planCarryToServices(cib, cloned, { members, bindings }, isDeclaredConstraint);
  // The tags have moved by the time that the clones are deleted.
  const withoutTags = { ...cib, references: cib.references.filter(({ kind }) => kind !== "tag") };
  const uncloned = planUncloning(cloned.length > 0 ? withoutTags : cib, cloned, addressBindings);
  return [
    ...(hot ? releaseAddresses(cib, hot.addresses, hot.service) : []),
    ...carried,
    ...uncloned.commands,
    ...stopDepartingNetworkMembers(cib, declared, previous),
    ...planGroupWithClones(
      uncloned.cib,
      declared,
      hot ? { members: [], meta: {} } : previous,
      formerBindings(declared.id, previous),
    ),
    // If a service still runs on another node, have Pacemaker stop only that instance.
    ...cloned
      .filter((id) => declared.members.includes(id))
      .map((id) => setMarks(uncloned.cib, uncloned.cib.primitives.get(id)!, hotToColdMeta(declared.id))),
  ];
}

/** Returns the constraints by which the package binds a group and the clones of its members to each other. */
function findCloneBindings(cib: Cib, group: string, members: readonly string[]): Constraint[] {
  const cloned = [...new Set(members)].filter((id) => isInHotStandbyClone(cib, id));
  const dependents = [group, ...cloned.map(hotStandbyCloneId)];
  return findCounterparts(
    cib,
    dependents.flatMap((dependent) => cloned.flatMap((id) => desiredCloneBindings([id], dependent))),
  );
}

/** Without its constraints, a network member could start on another node, and draw the address's traffic there. */
function stopDepartingNetworkMembers(
  cib: Cib,
  { id, members }: DeclaredGroup,
  previous: PreviousGroup | undefined,
): PcsCommand[] {
  return (previous?.networkMembers ?? [])
    .filter((member) => !members.includes(member))
    .flatMap((member) => holdStoppedCommands(cib, member, id));
}

/** Returns the services that run on every node now, and whose clones the new declaration of their group deletes. */
export function findServicesToUnclone(
  cib: Cib,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
): string[] {
  if (declared.standby === "hot" || !previous) return [];
  // A required service that this run has added may be cloned too.
  const required = groupedMembers(declared).filter((id) =>
    [previous, declared].some((group) => group.requires?.includes(id)),
  );
  // Find the service in the previous member list, because the new list may have members after it.
  const service =
    previous.standby === "hot" ? previous.members.filter((id) => !previous.requires?.includes(id)).slice(-1) : [];
  return [...required, ...service].filter((id) => isInHotStandbyClone(cib, id));
}

/** Returns the constraints that the previous declaration of a group had for required services and network members. */
function formerBindings(id: string, previous: PreviousGroup | undefined): StandbyConstraint[] {
  return previous?.standby === "hot"
    ? requirementBindings(previous)
    : everyNodeBindings({ id, everyNode: previous?.everyNode });
}

interface HotStandbyParts {
  readonly service: string;
  readonly addresses: readonly string[];
  readonly required: readonly string[];
  /** The service's clone, if it exists. */
  readonly clone: Clone | undefined;
}

/** Splits hot standby members into the service, which is the last member, what it requires, and the addresses. */
export function hotStandbyParts(group: StandbyMembers, cib: Cib): HotStandbyParts {
  const service = group.members.at(-1) ?? "";
  const clone = cib.clones.get(hotStandbyCloneId(service));
  return { service, addresses: hotStandbyAddresses(group), required: group.requires ?? [], clone };
}

/** Returns the constraints of a hot standby for what its service and its address require. */
export function requirementBindings(group: StandbyMembers): StandbyConstraint[] {
  const { members, requires = [] } = group;
  return [...desiredRequirementConstraints(requires, members.at(-1) ?? ""), ...desiredNetworkConstraints(group)];
}

/** Returns the constraints in the CIB that make up a hot standby. */
export function findAllBindings(cib: Cib, group: StandbyMembers): Constraint[] {
  const { service, addresses } = hotStandbyParts(group, cib);
  return [
    ...findStandbyConstraints(cib, addresses, hotStandbyCloneId(service)),
    ...findCounterparts(cib, requirementBindings(group)),
  ];
}

/**
 * Returns the meta attributes of the service's clone. `interleave` defaults to true, so that an ordering with another
 * clone only waits for the instance on the same node.
 */
function cloneMeta({ meta }: Pick<DeclaredGroup, "meta">) {
  return { ...interleavedMeta, ...meta };
}

/**
 * Returns the commands that set up or update hot standby: dissolve the group if there is one, clone the service, and
 * bind the addresses to the clone with colocation and order constraints.
 */
function planHotStandby(cib: Cib, declared: DeclaredGroup, previous: PreviousGroup | undefined): PcsCommand[] {
  const { service, addresses, required, clone } = hotStandbyParts(declared, cib);
  const group = cib.groups.get(declared.id);
  const previousHot = previous?.standby === "hot" ? previous : undefined;
  assertHotStandbyPossible(cib, declared, previous, group);
  const groupRemoval = group ? planGroupRemoval(cib, group, declared, previous) : [];
  const desiredMeta = cloneMeta(declared);
  const existingBindings = findStandbyConstraints(
    cib,
    [...new Set([...addresses, ...(previousHot?.members ?? [])])].filter(
      (id) => !previousHot?.networkMembers?.includes(id),
    ),
    hotStandbyCloneId(service),
  );
  const bindings = desiredStandbyConstraints(addresses, hotStandbyCloneId(service));
  const kept = existingBindings.filter((constraint) =>
    bindings.some((binding) => matchesStandbyConstraint(constraint, binding)),
  );
  const missing = bindings.filter(
    (binding) => !kept.some((constraint) => matchesStandbyConstraint(constraint, binding)),
  );
  // Delete a constraint that has one of our ids but was edited outside Pulumi, and any that binds an address which is
  // no longer declared.
  const stale = existingBindings.filter(
    (constraint) =>
      !kept.includes(constraint) &&
      (missing.some(({ id }) => id === constraint.id) ||
        (previousHot && hotStandbyAddresses(previousHot).some((member) => bindsRemovedAddress(constraint, member)))),
  );
  function bindsRemovedAddress({ attributes }: (typeof existingBindings)[number], member: string) {
    return !addresses.includes(member) && [attributes.rsc, attributes.then, attributes["with-rsc"]].includes(member);
  }
  return [
    ...groupRemoval,
    ...(clone
      ? setAttributes(
          cib,
          clone,
          "meta_attributes" as const,
          diffAttributes(clone.meta, desiredMeta, previousHot && cloneMeta(previousHot)),
        )
      : [cloneResource(service, hotStandbyCloneId(service)), setMeta(hotStandbyCloneId(service), desiredMeta)]),
    ...[...stale, ...previousServiceBindings(cib, previousHot, service)]
      // Keep the constraints that bind the addresses to each other.
      .filter((constraint) => !kept.includes(constraint))
      .map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`)),
    ...missing.map(({ name, id, attributes }) => createConstraint(name, { id, ...attributes })),
    ...releaseJoined(cib, required),
    ...required.flatMap((id) => planRequiredClone(cib, id)),
    ...planBindings(cib, requirementBindings(declared), formerBindings(declared.id, previous)),
    ...stopDepartingNetworkMembers(cib, declared, previous),
    ...releaseSurplusBans(cib, [service]),
    ...releaseAddresses(cib, addresses, service),
    ...finishMoveCommands(cib, declared.members),
  ];
}

/** Returns the commands that dissolve the group, after its constraints and tags have moved to the first address. */
function planGroupRemoval(
  cib: Cib,
  group: Group,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
): PcsCommand[] {
  const { id, members, networkMembers = [] } = declared;
  const addresses = hotStandbyAddresses(declared);
  const bindings = findCloneBindings(cib, id, [...members, ...(previous?.members ?? [])]);
  const succession = { from: id, to: addresses[0]!, members, bindings };
  return [...planCarryToAddress(cib, succession, [...addresses, ...networkMembers]), ...ungroupCommands(cib, group)];
}

/**
 * While a member is replaced, holds keep the addresses stopped in place of the constraints that bind them. Returns the
 * commands that remove those holds, for the transaction that writes the constraints or ends the hot standby.
 */
function releaseAddresses(cib: Cib, addresses: readonly string[], service: string): PcsCommand[] {
  return desiredStandbyConstraints(addresses, hotStandbyCloneId(service)).flatMap(({ id }) =>
    removeHolds(holdsWaitingFor(cib, id)),
  );
}

/**
 * If the service has changed, returns the constraints that were created for the previous service and its addresses.
 * They must be deleted, or the addresses would stop when the previous service is deleted.
 */
function previousServiceBindings(cib: Cib, previous: PreviousGroup | undefined, service: string): Constraint[] {
  if (!previous) return [];
  const parts = hotStandbyParts(previous, cib);
  if (parts.service === service) return [];
  const clone = hotStandbyCloneId(parts.service);
  const bindings = desiredStandbyConstraints(parts.addresses, clone);
  return findStandbyConstraints(cib, parts.addresses, clone).filter((constraint) =>
    bindings.some((binding) => matchesStandbyConstraint(constraint, binding)),
  );
}

/**
 * Plans deleting the clones of a hot standby and the constraints between its members. Returns the commands, and the
 * CIB model as it will be afterwards.
 *
 * @param isDeclaredConstraint returns whether the program still declares a constraint. Such a constraint is changed to
 *   name the service instead of the clone.
 */
export function planHotStandbyTeardown(
  cib: Cib,
  group: StandbyMembers,
  isDeclaredConstraint: (constraint: string) => boolean = () => false,
): { readonly commands: PcsCommand[]; readonly cib: Cib } {
  const { service, addresses, required } = hotStandbyParts(group, cib);
  const uncloned = planUncloning(cib, [...required, service], findAllBindings(cib, group), isDeclaredConstraint);
  return { ...uncloned, commands: [...releaseAddresses(cib, addresses, service), ...uncloned.commands] };
}

/**
 * Throws if an operator has disabled the group or clone. Switching the standby mode deletes that object, so its
 * `target-role=Stopped` would be lost.
 */
function assertNotDisabled(
  { id }: DeclaredGroup,
  resource: Group | Clone | undefined,
  change = "change its standby mode",
): void {
  if (resource && isDisabled(resource))
    throw refusedChange(
      `${id} cannot ${change}: ${resource.id} was disabled by an operator (target-role=Stopped), and the change would ` +
        `remove that setting. Run "pcs resource enable ${resource.id}" to enable it, then run this again.`,
    );
}

/** Throws a conflict error that lists every reason why the members cannot run in hot standby. */
function assertHotStandbyPossible(
  cib: Cib,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
  group: Group | undefined,
): void {
  const { id, members, meta, networkMembers = [] } = declared;
  const { service, addresses, required, clone } = hotStandbyParts(declared, cib);
  assertNotDisabled(declared, group);
  const undeclaredMembers = (group?.members ?? []).filter((member) => !members.includes(member));
  // Pulumi deletes resources that were removed from the program only after this update, so they are still in the group.
  const wereAllDeclaredBefore =
    undeclaredMembers.length > 0 && undeclaredMembers.every((member) => previous?.members.includes(member));
  const agentOf = (member: string) => cib.primitives.get(member)?.agent ?? "";
  const problems = [
    ...(addresses.length === 0 || service === ""
      ? [`members must list at least one address, followed by the service`]
      : []),
    ...addresses
      .filter((member) => !["", floatingIpAgent].includes(agentOf(member)))
      .map(
        (member) =>
          `${member} is ${agentOf(member)}: hot standby allows only addresses (FloatingIp) besides the service, ` +
          `because any other member would have to run on every node too. Name it in "requires" if it can, leave it out of members, or set standby to "cold". ` +
          `If it brings traffic to the address, give it the place "beforeAddress" or "afterAddress" (in a ResourceGroup: networkMembers)`,
      ),
    ...networkMembers
      .filter((member) => agentOf(member) === floatingIpAgent)
      .map(
        (member) =>
          `${member} is an address, so it cannot be a network member: in an SmtpStack, give it the place "before"`,
      ),
    ...required
      .filter((member) => member === service || agentOf(member) === floatingIpAgent)
      .map((member) => `requires names ${member}, but can only name services that come before the last member`),
    ...(agentOf(service) === floatingIpAgent
      ? [`its last member ${service} is an address, but the last member must be the service`]
      : []),
    ...(undeclaredMembers.length > 0
      ? [
          `the group ${id} also contains ${undeclaredMembers.join(", ")}, which cannot run in hot standby: ` +
            (wereAllDeclaredBefore
              ? `run "pulumi up" with standby "cold" first, which removes it from the group, and then set "hot"`
              : `remove it from that group first ("pcs resource group remove ${id} ${undeclaredMembers.join(" ")}"), or declare it and then remove it`),
        ]
      : []),
    ...(group && !previous
      ? [`${id} is a group in the cluster, but the program declares standby "hot": set adopt to "update" to convert it`]
      : []),
    ...[...required, service].flatMap((member) => findCloneProblems(cib, member)),
    ...members.flatMap((member) => {
      const primitive = cib.primitives.get(member);
      const isInServiceClone =
        [...required, service].includes(member) && primitive?.parent?.id === hotStandbyCloneId(member);
      const problem = isInServiceClone ? undefined : cloneOrBundleProblem(primitive);
      return [
        ...(problem === undefined ? [] : [problem]),
        ...(primitive?.group !== undefined && primitive.group !== id
          ? [
              `${member} is a member of the group ${primitive.group}: remove it from that group first ` +
                `("pcs resource group remove ${primitive.group} ${member}")`,
            ]
          : []),
      ];
    }),
    ...(clone && !previous
      ? Object.entries(diffAttributes(clone.meta, cloneMeta({ meta }))).map(
          ([name, value]) => `the clone ${clone.id}: its ${describeDifference(name, clone.meta[name], value)}`,
        )
      : []),
  ];
  assertNoProblems(`${id} cannot run in hot standby`, problems);
}

const floatingIpAgent = "ocf:heartbeat:IPaddr2";
