/** Finds the colocation, order and ticket constraints that keep a resource from starting or from being promoted. */
import type { XmlElement } from "../../../pacemaker/model/xml";
import { indexBy, type Lookup } from "../../../pacemaker/model/lookup";
import { infinityScore, parseScore } from "../../../pacemaker/model/values";
import { isFalse, resolveResourceIds, resolvedChildren, type Placement } from "../../../pacemaker/model/placement";
import {
  findConstraintsOn,
  isCliConstraint,
  setMembersOf,
  referencedSubjects,
  type SetMember,
  type ConfigurationEvidence,
} from "../../../pacemaker/model/locations";
import { joinWithAnd, activeNodesOf, findStoppedPart, type Evidence, type NodeCause } from "./evidence";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, commandRemedy, inlineRemedy, formatFinding, type Remedy } from "../../../common/finding";

/** The action of the dependent resource that a constraint restricts. */
export type TargetAction = "start" | "promote";

/** A resource that must run, or be promoted, before another resource can. */
export interface Dependency {
  /** The ID of the required resource, which the caller diagnoses next. */
  readonly requiredId: string;
  /** Describes the dependency. Omitted if the required resource is reported anyway. */
  readonly diagnostic?: Diagnostic;
}

/** One pair of a colocation constraint: `dependent` runs with `primary`, or apart from it if the score is negative. */
export interface Colocation {
  readonly id: string;
  readonly dependent: string;
  readonly primary: string;
  readonly primaryRole?: string;
  readonly score: number;
}

/** Looks up colocations and orders by the ID of the dependent resource. */
interface DependencyIndex {
  readonly colocations: Lookup<Colocation>;
  readonly orders: Lookup<Order>;
}

function indexDependencies(placement: Placement): Record<TargetAction, DependencyIndex> {
  const indexFor = (targetAction: TargetAction): DependencyIndex => ({
    colocations: indexBy(listColocations(placement, targetAction), ({ dependent }) =>
      resolveResourceIds(placement, dependent),
    ),
    orders: indexBy(listMandatoryOrders(placement, targetAction), ({ then }) => resolveResourceIds(placement, then)),
  });
  return { start: indexFor("start"), promote: indexFor("promote") };
}

/** Returns the mandatory colocations and orders that block the subjects because the other resource is not running. */
export function findUnmetDependencies(
  evidence: Evidence,
  subjects: readonly string[],
  targetAction: TargetAction = "start",
): Dependency[] {
  const { placement } = evidence;
  const index = placement.memo(indexDependencies, placement)[targetAction];
  const links = [
    ...index
      .colocations(subjects)
      .filter(({ score }) => score >= infinityScore)
      .map(({ id, dependent, primary, primaryRole }) => ({
        code: "colocated-with-stopped" as const,
        id,
        dependent,
        required: primary,
        role: primaryRole,
      })),
    ...index.orders(subjects).map(({ id, first, then, role }) => ({
      code: "ordered-after-stopped" as const,
      id,
      dependent: then,
      required: first,
      role,
    })),
  ];
  return links.flatMap(({ code, id, dependent, required, role }) =>
    referencedSubjects(evidence, dependent, subjects).flatMap((subject) =>
      resolveExcluding(placement, required, subjects).flatMap((requiredId) => {
        const state = describeUnavailable(evidence, requiredId, role);
        if (state === undefined) return [];
        const isOrder = code === "ordered-after-stopped";
        const rest = `, ${state} (constraint ${id})`;
        const wording =
          targetAction === "promote"
            ? subjectIs(
                subject,
                `promoted only ${isOrder ? `after ${requiredId}` : `on the same node as ${requiredId}`}${rest}`,
              )
            : {
                text: `${subject} ${isOrder ? `starts only after ${requiredId}` : `runs only on the same node as ${requiredId}`}${rest}`,
              };
        const diagnostic: Diagnostic = {
          code,
          subject,
          constraint: id,
          details: [targetAction, requiredId],
          ...wording,
          remedy: separationRemedy(id),
        };
        return { requiredId, diagnostic };
      }),
    ),
  );
}

/** Returns the remedy that deletes a constraint between two resources. */
function separationRemedy(constraint: string): Remedy {
  return { ...commandRemedy(`pcs constraint delete ${constraint}`, "to remove the dependency"), isLastResort: true };
}

/**
 * Returns the nodes that colocations exclude: those without a mandatory primary, and those that run a resource with
 * which the subject has a negative colocation.
 */
export function colocationCauses(
  evidence: Evidence,
  subjects: readonly string[],
  targetAction: TargetAction = "start",
): NodeCause[] {
  const { placement } = evidence;
  const [excludedPhrase, onlyWherePhrase, actionPhrase] =
    targetAction === "start"
      ? ["excluded from", "runs only where", "run"]
      : ["not promoted on", "is promoted only where", "be promoted"];
  const index = placement.memo(indexDependencies, placement)[targetAction];
  return index.colocations(subjects).flatMap(({ id, dependent, primary, primaryRole, score }) =>
    referencedSubjects(evidence, dependent, subjects).flatMap((subject) =>
      resolveExcluding(placement, primary, subjects).flatMap((primaryId) => {
        const nodes = activeNodesOf(evidence, primaryId, primaryRole);
        const isMandatory = score >= infinityScore;
        if (nodes.length === 0 || (score >= 0 && !isMandatory)) return [];
        const allNodes = placement.nodes.map(({ name }) => name);
        const reason = isMandatory
          ? `it ${onlyWherePhrase} ${primaryId} runs, on ${joinWithAnd(nodes)}`
          : `${primaryId} runs there`;
        const remedy = isMandatory
          ? separationRemedy(id)
          : commandRemedy(`pcs constraint delete ${id}`, `to let it ${actionPhrase} on the same node`);
        return {
          key: `${subject} ${id} ${primaryId}`,
          nodes: isMandatory ? allNodes.filter((name) => !nodes.includes(name)) : nodes,
          ...(isMandatory && { requiredId: primaryId }),
          diagnose: (excluded: readonly string[]): Diagnostic => ({
            code: "colocation",
            nodes: excluded,
            constraint: id,
            details: [targetAction, primaryId, ...(isMandatory ? nodes : [])],
            ...subjectIs(subject, `${excludedPhrase} ${joinWithAnd(excluded)}, because ${reason} (constraint ${id})`),
            remedy: { ...remedy, overridesPlacement: !isCliConstraint(id) },
          }),
        };
      }),
    ),
  );
}

/** Diagnoses the tickets that the subjects need and that are not granted to this cluster, or are in standby. */
export function diagnoseMissingTickets(
  evidence: Evidence,
  subjects: readonly string[],
  targetAction: TargetAction = "start",
): Diagnostic[] {
  return findMissingTickets(evidence, subjects, targetAction).map(
    ({ subject, constraint, ticket, clause, remedy }) => ({
      code: "ticket-missing",
      subject,
      constraint,
      details: [targetAction],
      text: `${subject} needs the ticket ${ticket}${targetAction === "start" ? "" : " to be promoted"} (constraint ${constraint}), ${clause}`,
      remedy,
    }),
  );
}

/** Diagnoses revoked tickets with `loss-policy=freeze`. Pacemaker neither stops nor changes the affected resources. */
export function diagnoseFreezingTickets(evidence: ConfigurationEvidence, subjects: readonly string[]): Diagnostic[] {
  return findMissingTickets(evidence, subjects)
    .filter(({ isGranted, lossPolicy }) => !isGranted && lossPolicy === "freeze")
    .map(({ subject, constraint, ticket, clause, remedy }) => ({
      code: "ticket-freeze",
      constraint,
      ...subjectIs(
        subject,
        `frozen in its current state (loss-policy=freeze in the constraint ${constraint}) because it needs the ticket ${ticket}, ${clause}`,
      ),
      remedy,
    }));
}

/** Returns the result of `diagnoseFreezingTickets` as lines for an error message. */
export function explainFreezingTickets(evidence: ConfigurationEvidence, subjects: readonly string[]): string[] {
  return diagnoseFreezingTickets(evidence, subjects).map(formatFinding);
}

interface MissingTicket {
  readonly subject: string;
  /** The ID of the ticket constraint. */
  readonly constraint: string;
  readonly ticket: string;
  readonly isGranted: boolean;
  readonly lossPolicy: string | undefined;
  /** A relative clause that describes the state of the ticket. */
  readonly clause: string;
  readonly remedy: Remedy;
}

/** Returns the subjects' ticket constraints whose ticket is not granted or is in standby. */
function findMissingTickets(
  { placement }: Pick<ConfigurationEvidence, "placement">,
  subjects: readonly string[],
  targetAction: TargetAction = "start",
): MissingTicket[] {
  return findConstraintsOn(placement, "rsc_ticket", subjects).flatMap(({ constraint, members }) => {
    const { id = "", ticket = "", rsc } = constraint.attributes;
    const lossPolicy = constraint.attributes["loss-policy"];
    // With loss-policy=stop, a ticket that is needed only for promotion also keeps the resource from starting.
    const isRestricted = (role: string | undefined): boolean =>
      restrictsAction(targetAction, role) || (targetAction === "start" && lossPolicy === "stop");
    const restricted = [
      ...(isRestricted(constraint.attributes["rsc-role"]) ? [rsc] : []),
      ...members(subjects)
        .filter(({ role }) => isRestricted(role))
        .map((member) => member.id),
    ].flatMap((reference) => referencedSubjects({ placement }, reference, subjects));
    const state = placement.tickets.get(ticket);
    const isGranted = state?.granted === true;
    if (isGranted && !state.standby) return [];
    const clause = isGranted ? "which is in standby" : "which this cluster has not been granted";
    const remedy = isGranted
      ? commandRemedy(`crm_ticket --ticket ${ticket} --activate`)
      : inlineRemedy(
          [`booth grant ${ticket}`, `crm_ticket --ticket ${ticket} --grant --force`],
          (booth, force) =>
            `: run ${booth} to grant it to this site; without booth, revoke it at the site that has it, and only then run ${force}`,
        );
    const missing = { constraint: id, ticket, isGranted, lossPolicy, clause, remedy };
    return [...new Set(restricted)].map((subject) => ({ subject, ...missing }));
  });
}

/** Describes how a required resource is unavailable: stopped, or not promoted. Returns undefined if it is available. */
function describeUnavailable(evidence: Evidence, id: string, role: string | undefined): string | undefined {
  const part = findStoppedPart(evidence, id);
  if (part) return part.id === id ? `which is ${part.role}` : `and ${part.id} in it is ${part.role}`;
  return isPromotion(role) && activeNodesOf(evidence, id, role).length === 0
    ? "which is not promoted on any node"
    : undefined;
}

function isPromotion(role: string | undefined): boolean {
  return /^(promoted?|master)$/i.test(role ?? "");
}

/** Whether a constraint on the given role restricts the action. The promoted role restricts only promotion. */
function restrictsAction(targetAction: TargetAction, role: string | undefined): boolean {
  return isPromotion(role) === (targetAction === "promote");
}

/** Resolves a reference to resource IDs and omits the subjects, so that a group is not a cause for its own members. */
function resolveExcluding(placement: Placement, reference: string, subjects: readonly string[]): string[] {
  return resolveResourceIds(placement, reference).filter((id) => !subjects.includes(id));
}

/** Returns the colocations that restrict a start or a promotion, with resource sets expanded to pairs. */
export function listColocations(placement: Placement, targetAction: TargetAction = "start"): Colocation[] {
  return placement.constraints
    .filter(({ name }) => name === "rsc_colocation")
    .flatMap((constraint) => {
      const { id = "", rsc, "with-rsc": primary } = constraint.attributes;
      const role = constraint.attributes["with-rsc-role"];
      const score = parseScore(constraint.attributes.score ?? "INFINITY");
      if (rsc !== undefined && primary !== undefined)
        return restrictsAction(targetAction, constraint.attributes["rsc-role"])
          ? [{ id, dependent: rsc, primary, score, ...(role === undefined ? {} : { primaryRole: role }) }]
          : [];
      return colocationsInSets(placement, constraint, id, score, targetAction);
    });
}

/**
 * Expands the sets of a colocation constraint to pairs. In a sequential set, each member depends on the previous
 * member. Each set depends on the next set.
 */
function colocationsInSets(
  placement: Placement,
  constraint: XmlElement,
  id: string,
  score: number,
  targetAction: TargetAction,
): Colocation[] {
  const sets = resolvedChildren(placement, constraint, "resource_set");
  const pair = (dependent: SetMember, primary: SetMember): Colocation[] =>
    restrictsAction(targetAction, dependent.role)
      ? [
          {
            id,
            score,
            dependent: dependent.id,
            primary: primary.id,
            ...(primary.role === undefined ? {} : { primaryRole: primary.role }),
          },
        ]
      : [];
  const within = sets
    .filter(isSequential)
    .map(setMembersOf)
    .flatMap((members) => members.slice(1).flatMap((member, index) => pair(member, members[index]!)));
  const between = sets.slice(1).flatMap((next, index) => {
    const previous = sets[index]!;
    const [previousMembers, nextMembers] = [setMembersOf(previous), setMembersOf(next)];
    const dependents = isSequential(previous) ? previousMembers.slice(0, 1) : previousMembers;
    const primaries = isSequential(next) ? nextMembers.slice(-1) : nextMembers;
    return dependents.flatMap((dependent) => primaries.flatMap((primary) => pair(dependent, primary)));
  });
  return [...within, ...between];
}

function isSequential({ attributes }: XmlElement): boolean {
  return !isFalse(attributes.sequential);
}

/** One pair of a mandatory order constraint. */
export interface Order {
  readonly id: string;
  readonly first: string;
  readonly then: string;
  /** "promote" if `first` must be promoted, and not only started. */
  readonly role?: string;
}

/** Returns the mandatory orders that a start or a promotion waits for, with resource sets expanded to pairs. */
export function listMandatoryOrders(placement: Placement, targetAction: TargetAction = "start"): Order[] {
  return placement.constraints
    .filter(({ name }) => name === "rsc_order")
    .flatMap((constraint) => {
      const { id = "", kind, score, first, then } = constraint.attributes;
      const firstAction = constraint.attributes["first-action"] ?? "start";
      const thenAction = constraint.attributes["then-action"] ?? firstAction;
      const isMandatory = kind === undefined ? score === undefined || parseScore(score) > 0 : kind === "Mandatory";
      if (!isMandatory) return [];
      if (first !== undefined && then !== undefined)
        return /^(start|promote)$/.test(firstAction) && thenAction === targetAction
          ? [{ id, first, then, ...requiredRoleOf(firstAction) }]
          : [];
      return ordersInSets(placement, constraint, id, targetAction);
    });
}

/** Expands the sets of an order constraint to pairs, within each sequential set and between consecutive sets. */
function ordersInSets(placement: Placement, constraint: XmlElement, id: string, targetAction: TargetAction): Order[] {
  const sets = resolvedChildren(placement, constraint, "resource_set").filter(({ attributes }) =>
    /^(start|promote)$/.test(attributes.action ?? "start"),
  );
  const hasTargetAction = ({ attributes }: XmlElement): boolean => (attributes.action ?? "start") === targetAction;
  const within = sets.filter(isSequential).flatMap((set) => {
    const members = hasTargetAction(set) ? setMembersOf(set) : [];
    return members.slice(1).map((member, index) => ({
      id,
      first: members[index]!.id,
      then: member.id,
      ...requiredRoleOf(set.attributes.action),
    }));
  });
  const between = sets.slice(1).flatMap((set, index) => {
    const previous = sets[index]!;
    // With require-all=false any one member of the previous set suffices, so no single member is required.
    if (isFalse(previous.attributes["require-all"]) || !hasTargetAction(set)) return [];
    const firsts = setMembersOf(previous);
    const thens = setMembersOf(set);
    return (isSequential(previous) ? firsts.slice(-1) : firsts).flatMap((first) =>
      (isSequential(set) ? thens.slice(0, 1) : thens).map((then) => ({
        id,
        first: first.id,
        then: then.id,
        ...requiredRoleOf(previous.attributes.action),
      })),
    );
  });
  return [...within, ...between];
}

function requiredRoleOf(action: string | undefined): { role?: string } {
  return action === "promote" ? { role: action } : {};
}
