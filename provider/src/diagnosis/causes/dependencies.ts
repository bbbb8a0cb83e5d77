import type { XmlElement } from "../../model/xml";
import { indexBy, type Lookup } from "../../model/lookup";
import { infinity, parseScore } from "../../model/score";
import { isFalse, resolve, type Placement } from "../../model/placement";
import {
  constraintsOn,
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

/** What a constraint holds up: that something runs at all, or only that an instance of it is promoted. */
export type Aim = "start" | "promote";

/** Something that a resource cannot run without. */
export interface Dependency {
  readonly line: string;
  /** What it waits for, to be asked in its turn. */
  readonly on: string;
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

/** Colocations with what runs nowhere, and orders after it: nothing of the subjects can start, or be promoted, before it. */
export function dependencies(
  evidence: Evidence,
  subjects: readonly string[],
  aim: Aim = "start",
): Dependency[] {
  const { placement } = evidence;
  const isStart = aim === "start";
  const index = placement.memo(indexDependencies, placement)[aim];
  const beside = index
    .colocations(subjects)
    .filter(({ score }) => score >= infinity)
    .flatMap(({ id, dependent, primary, primaryRole }) =>
      meant(evidence, dependent, subjects).flatMap((subject) =>
        outside(placement, primary, subjects).flatMap((on) => {
          const lack = lacking(evidence, on, primaryRole);
          if (lack === undefined) return [];
          return {
            on,
            line:
              `${subject} ${isStart ? `runs only where ${on} does` : `is promoted only where ${on} runs`}, and ${lack} ` +
              `(constraint ${id}): "pcs constraint delete ${id}" parts them`,
          };
        }),
      ),
    );
  const after = index.orders(subjects).flatMap(({ id, first, then, role }) =>
    meant(evidence, then, subjects).flatMap((subject) =>
      outside(placement, first, subjects).flatMap((on) => {
        const lack = lacking(evidence, on, role);
        if (lack === undefined) return [];
        return {
          on,
          line:
            `${subject} ${isStart ? "starts" : "is promoted"} only after ${on}, and ${lack} (constraint ${id}): ` +
            `"pcs constraint delete ${id}" parts them`,
        };
      }),
    ),
  );
  return [...beside, ...after];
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
          return {
            key: `${subject} ${id} ${other}`,
            nodes: isMust ? all.filter((name) => !nodes.includes(name)) : nodes,
            text: (names: string) =>
              isMust
                ? `${subject} is ${kept} ${names}, because it ${runs} ${other} does, on ${listed(nodes)} (constraint ${id}): ` +
                  `"pcs constraint delete ${id}" parts them`
                : `${subject} is ${kept} ${names}, because ${other} runs there (constraint ${id}): ` +
                  `"pcs constraint delete ${id}" lets it ${run} beside it`,
          };
        }),
      ),
    );
}

/** Tickets that this cluster does not hold. */
export function ticketCauses(
  evidence: Evidence,
  subjects: readonly string[],
  aim: Aim = "start",
): string[] {
  return missingTickets(evidence, subjects, aim).map(
    ({ subject, id, ticket, why }) =>
      `${subject} needs the ticket ${ticket}${aim === "start" ? "" : " to be promoted"} (constraint ${id}), ${why}`,
  );
}

/** The tickets whose loss has Pacemaker neither stop nor change what runs. */
export function freezingTickets(
  evidence: Configured,
  subjects: readonly string[],
): string[] {
  return missingTickets(evidence, subjects)
    .filter(
      ({ isGranted, lossPolicy }) => !isGranted && lossPolicy === "freeze",
    )
    .map(
      ({ subject, id, ticket, why }) =>
        `${subject} is left as it is (loss-policy=freeze of the constraint ${id}) without the ticket ${ticket}, ${why}`,
    );
}

interface MissingTicket {
  readonly subject: string;
  /** The constraint's. */
  readonly id: string;
  readonly ticket: string;
  readonly isGranted: boolean;
  readonly lossPolicy: string | undefined;
  /** What it lacks, and the command that gives it. */
  readonly why: string;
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
      const why = isGranted
        ? `which is in standby: "crm_ticket --ticket ${ticket} --activate" ends it`
        : `which this cluster has not been granted: "booth grant ${ticket}" brings it here; without booth, revoke it at the site that ` +
          `has it, and only then "crm_ticket --ticket ${ticket} --grant --force"`;
      const missing = { id, ticket, isGranted, lossPolicy, why };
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
