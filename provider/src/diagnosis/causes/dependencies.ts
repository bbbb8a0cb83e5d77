import type { XmlElement } from "../../model/xml";
import { indexBy, type Lookup } from "../../model/lookup";
import { infinity, parseScore } from "../../model/score";
import { isFalse, resolve, type Placement } from "../../model/placement";
import {
  constraintsOn,
  isCliConstraint,
  membersOf,
  setsOf,
  type SetMember,
} from "./constraintIndex";
import {
  listed,
  meant,
  nodesOf,
  stoppedPart,
  type Configured,
  type Evidence,
  type NodeCause,
} from "./evidence";
import {
  commandRemedy,
  formatDiagnostic,
  inlineRemedy,
  subjectIs,
  type Diagnostic,
  type Remedy,
} from "../diagnostic";

/** What a constraint holds up: that something runs at all, or only that an instance of it is promoted. */
export type Aim = "start" | "promote";

/** A resource that must run, or be promoted, before another resource can. */
export interface Dependency {
  /** The ID of the required resource, which the caller diagnoses next. */
  readonly requiredId: string;
  /** Describes the dependency. Omitted if the required resource is reported anyway. */
  readonly diagnostic?: Diagnostic;
}

/** That one thing runs where another does; or, with a score below 0, where it does not. */
export interface Colocation {
  readonly id: string;
  readonly dependent: string;
  readonly primary: string;
  readonly primaryRole?: string;
  readonly score: number;
}

/** Finds colocations and orders by the resource that depends on the other one. */
interface DependencyIndex {
  readonly colocations: Lookup<Colocation>;
  readonly orders: Lookup<Order>;
}

function indexDependencies(placement: Placement): Record<Aim, DependencyIndex> {
  const indexFor = (aim: Aim): DependencyIndex => ({
    colocations: indexBy(colocations(placement, aim), ({ dependent }) =>
      resolve(placement, dependent),
    ),
    orders: indexBy(orders(placement, aim), ({ then }) =>
      resolve(placement, then),
    ),
  });
  return { start: indexFor("start"), promote: indexFor("promote") };
}

/** Returns the mandatory colocations and orders that block the subjects because the other resource is not running. */
export function dependencies(
  evidence: Evidence,
  subjects: readonly string[],
  aim: Aim = "start",
): Dependency[] {
  const { placement } = evidence;
  const index = placement.memo(indexDependencies, placement)[aim];
  const links = [
    ...index
      .colocations(subjects)
      .filter(({ score }) => score >= infinity)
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
    meant(evidence, dependent, subjects).flatMap((subject) =>
      outside(placement, required, subjects).flatMap((requiredId) => {
        const state = lacking(evidence, requiredId, role);
        if (state === undefined) return [];
        const isOrder = code === "ordered-after-stopped";
        const rest = `, and ${state} (constraint ${id})`;
        const wording =
          aim === "promote"
            ? subjectIs(
                subject,
                `promoted only ${isOrder ? `after ${requiredId}` : `where ${requiredId} runs`}${rest}`,
              )
            : {
                text: `${subject} ${isOrder ? `starts only after ${requiredId}` : `runs only where ${requiredId} does`}${rest}`,
              };
        const diagnostic: Diagnostic = {
          code,
          subject,
          constraint: id,
          details: [aim, requiredId],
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
  return {
    ...commandRemedy(`pcs constraint delete ${constraint}`, "parts them"),
    isLastResort: true,
  };
}

/** The nodes without what it must run beside, and those with what it must not run beside. */
export function colocationCauses(
  evidence: Evidence,
  subjects: readonly string[],
  aim: Aim = "start",
): NodeCause[] {
  const { placement } = evidence;
  const [kept, runs, run] =
    aim === "start"
      ? ["kept from", "runs only where", "run"]
      : ["not promoted on", "is promoted only where", "be promoted"];
  const index = placement.memo(indexDependencies, placement)[aim];
  return index
    .colocations(subjects)
    .flatMap(({ id, dependent, primary, primaryRole, score }) =>
      meant(evidence, dependent, subjects).flatMap((subject) =>
        outside(placement, primary, subjects).flatMap((other) => {
          const nodes = nodesOf(evidence, other, primaryRole);
          const isMust = score >= infinity;
          if (nodes.length === 0 || (score >= 0 && !isMust)) return [];
          const all = placement.nodes.map(({ name }) => name);
          const reason = isMust
            ? `it ${runs} ${other} does, on ${listed(nodes)}`
            : `${other} runs there`;
          const remedy = isMust
            ? separationRemedy(id)
            : commandRemedy(
                `pcs constraint delete ${id}`,
                `lets it ${run} beside it`,
              );
          return {
            key: `${subject} ${id} ${other}`,
            nodes: isMust ? all.filter((name) => !nodes.includes(name)) : nodes,
            diagnose: (excluded: readonly string[]): Diagnostic => ({
              code: "colocation",
              nodes: excluded,
              constraint: id,
              details: [aim, other, ...(isMust ? nodes : [])],
              ...subjectIs(
                subject,
                `${kept} ${listed(excluded)}, because ${reason} (constraint ${id})`,
              ),
              remedy: { ...remedy, overridesPlacement: !isCliConstraint(id) },
            }),
          };
        }),
      ),
    );
}

/** Diagnoses the tickets that the subjects need and that are not granted to this cluster, or are in standby. */
export function ticketCauses(
  evidence: Evidence,
  subjects: readonly string[],
  aim: Aim = "start",
): Diagnostic[] {
  return missingTickets(evidence, subjects, aim).map(
    ({ subject, constraint, ticket, clause, remedy }) => ({
      code: "ticket-missing",
      subject,
      constraint,
      details: [aim],
      text: `${subject} needs the ticket ${ticket}${aim === "start" ? "" : " to be promoted"} (constraint ${constraint}), ${clause}`,
      remedy,
    }),
  );
}

/** Diagnoses revoked tickets with `loss-policy=freeze`. Pacemaker neither stops nor changes the affected resources. */
export function diagnoseFreezingTickets(
  evidence: Configured,
  subjects: readonly string[],
): Diagnostic[] {
  return missingTickets(evidence, subjects)
    .filter(
      ({ isGranted, lossPolicy }) => !isGranted && lossPolicy === "freeze",
    )
    .map(({ subject, constraint, ticket, clause, remedy }) => ({
      code: "ticket-freeze",
      constraint,
      ...subjectIs(
        subject,
        `left as it is (loss-policy=freeze of the constraint ${constraint}) without the ticket ${ticket}, ${clause}`,
      ),
      remedy,
    }));
}

/** Returns the result of `diagnoseFreezingTickets` as lines for an error message. */
export function freezingTickets(
  evidence: Configured,
  subjects: readonly string[],
): string[] {
  return diagnoseFreezingTickets(evidence, subjects).map(formatDiagnostic);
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

function missingTickets(
  { placement }: Pick<Configured, "placement">,
  subjects: readonly string[],
  aim: Aim = "start",
): MissingTicket[] {
  return constraintsOn(placement, "rsc_ticket", subjects).flatMap(
    ({ constraint, members }) => {
      const { id = "", ticket = "", rsc } = constraint.attributes;
      const lossPolicy = constraint.attributes["loss-policy"];
      // Without a ticket that only promotion needs, Pacemaker starts nothing either where the policy is to stop.
      const isHeld = (role: string | undefined): boolean =>
        isAbout(aim, role) || (aim === "start" && lossPolicy === "stop");
      const named = [
        ...(isHeld(constraint.attributes["rsc-role"]) ? [rsc] : []),
        ...members(subjects)
          .filter(({ role }) => isHeld(role))
          .map((one) => one.id),
      ].flatMap((one) => meant({ placement }, one, subjects));
      const state = placement.tickets.get(ticket);
      const isGranted = state?.granted === true;
      if (isGranted && !state.standby) return [];
      const clause = isGranted
        ? "which is in standby"
        : "which this cluster has not been granted";
      const remedy = isGranted
        ? commandRemedy(`crm_ticket --ticket ${ticket} --activate`)
        : inlineRemedy(
            [
              `booth grant ${ticket}`,
              `crm_ticket --ticket ${ticket} --grant --force`,
            ],
            (booth, force) =>
              `: ${booth} brings it here; without booth, revoke it at the site that has it, and only then ${force}`,
          );
      const missing = {
        constraint: id,
        ticket,
        isGranted,
        lossPolicy,
        clause,
        remedy,
      };
      return [...new Set(named)].map((subject) => ({ subject, ...missing }));
    },
  );
}

/** How it is not there, in words; undefined where it is. */
function lacking(
  evidence: Evidence,
  id: string,
  role: string | undefined,
): string | undefined {
  const part = stoppedPart(evidence, id);
  if (part)
    return part.id === id
      ? `that is ${part.role}`
      : `${part.id} in it is ${part.role}`;
  return isPromotion(role) && nodesOf(evidence, id, role).length === 0
    ? "that is promoted nowhere"
    : undefined;
}

function isPromotion(role: string | undefined): boolean {
  return /^(promoted?|master)$/i.test(role ?? "");
}

function isAbout(aim: Aim, role: string | undefined): boolean {
  return isPromotion(role) === (aim === "promote");
}

/** What an id means, without the subjects themselves: a group is no reason for its own members. */
function outside(
  placement: Placement,
  reference: string,
  subjects: readonly string[],
): string[] {
  return resolve(placement, reference).filter((id) => !subjects.includes(id));
}

/** The colocation constraints that bear on a start, or on a promotion; sets taken apart. */
export function colocations(
  placement: Placement,
  aim: Aim = "start",
): Colocation[] {
  return placement.constraints
    .filter(({ name }) => name === "rsc_colocation")
    .flatMap((constraint) => {
      const { id = "", rsc, "with-rsc": primary } = constraint.attributes;
      const role = constraint.attributes["with-rsc-role"];
      const score = parseScore(constraint.attributes.score ?? "INFINITY");
      if (rsc !== undefined && primary !== undefined)
        return isAbout(aim, constraint.attributes["rsc-role"])
          ? [
              {
                id,
                dependent: rsc,
                primary,
                score,
                ...(role === undefined ? {} : { primaryRole: role }),
              },
            ]
          : [];
      return colocationsInSets(placement, constraint, id, score, aim);
    });
}

/** In a set, each goes with the one before it; a set goes with the set after it. */
function colocationsInSets(
  placement: Placement,
  constraint: XmlElement,
  id: string,
  score: number,
  aim: Aim,
): Colocation[] {
  const sets = setsOf(placement, constraint);
  const pair = (dependent: SetMember, primary: SetMember): Colocation[] =>
    isAbout(aim, dependent.role)
      ? [
          {
            id,
            score,
            dependent: dependent.id,
            primary: primary.id,
            ...(primary.role === undefined
              ? {}
              : { primaryRole: primary.role }),
          },
        ]
      : [];
  const within = sets
    .filter(isSequential)
    .map(membersOf)
    .flatMap((members) =>
      members.slice(1).flatMap((one, at) => pair(one, members[at]!)),
    );
  const between = sets.slice(1).flatMap((next, at) => {
    const before = sets[at]!;
    const [first, last] = [membersOf(before), membersOf(next)];
    const dependents = isSequential(before) ? first.slice(0, 1) : first;
    const primaries = isSequential(next) ? last.slice(-1) : last;
    return dependents.flatMap((one) =>
      primaries.flatMap((other) => pair(one, other)),
    );
  });
  return [...within, ...between];
}

function isSequential({ attributes }: XmlElement): boolean {
  return !isFalse(attributes.sequential);
}

export interface Order {
  readonly id: string;
  readonly first: string;
  readonly then: string;
  /** "promote", where it must be promoted first. */
  readonly role?: string;
}

/** The orders that a start, or a promotion, has to wait for. */
export function orders(placement: Placement, aim: Aim = "start"): Order[] {
  return placement.constraints
    .filter(({ name }) => name === "rsc_order")
    .flatMap((constraint) => {
      const { id = "", kind, score, first, then } = constraint.attributes;
      const action = constraint.attributes["first-action"] ?? "start";
      const next = constraint.attributes["then-action"] ?? action;
      const isMandatory =
        kind === undefined
          ? score === undefined || parseScore(score) > 0
          : kind === "Mandatory";
      if (!isMandatory) return [];
      if (first !== undefined && then !== undefined)
        return /^(start|promote)$/.test(action) && next === aim
          ? [{ id, first, then, ...roleOf(action) }]
          : [];
      return ordersInSets(placement, constraint, id, aim);
    });
}

function ordersInSets(
  placement: Placement,
  constraint: XmlElement,
  id: string,
  aim: Aim,
): Order[] {
  const sets = setsOf(placement, constraint).filter(({ attributes }) =>
    /^(start|promote)$/.test(attributes.action ?? "start"),
  );
  const isAimed = ({ attributes }: XmlElement): boolean =>
    (attributes.action ?? "start") === aim;
  const within = sets.filter(isSequential).flatMap((set) => {
    const members = isAimed(set) ? membersOf(set) : [];
    return members.slice(1).map((one, at) => ({
      id,
      first: members[at]!.id,
      then: one.id,
      ...roleOf(set.attributes.action),
    }));
  });
  const between = sets.slice(1).flatMap((set, at) => {
    const before = sets[at]!;
    // One of a set that does not require all may do.
    if (isFalse(before.attributes["require-all"]) || !isAimed(set)) return [];
    const firsts = membersOf(before);
    const thens = membersOf(set);
    return (isSequential(before) ? firsts.slice(-1) : firsts).flatMap((one) =>
      (isSequential(set) ? thens.slice(0, 1) : thens).map((other) => ({
        id,
        first: one.id,
        then: other.id,
        ...roleOf(before.attributes.action),
      })),
    );
  });
  return [...within, ...between];
}

function roleOf(action: string | undefined): { role?: string } {
  return action === "promote" ? { role: action } : {};
}
