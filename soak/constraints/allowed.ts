/** Whether a program allows a primitive to start, or to be promoted, on a node. */
import {
  constraintId,
  dependenciesIn,
  serviceNamed,
  serviceWith,
  type Colocation,
  type Constraint,
  type Order,
  type Program,
  type Service,
} from "./program";

/** A primitive on a node. */
export interface Instance {
  readonly id: string;
  readonly node: string;
  readonly isPromoted: boolean;
}

export interface Action {
  readonly task: "start" | "promote";
  readonly id: string;
  readonly node: string;
}

/** The state of the cluster at the moment of an action. */
export interface Situation {
  /** What runs or is about to start. A colocation asks no more than that, because it implies no order. */
  readonly placed: readonly Instance[];
  /** What runs, and is not about to stop. */
  readonly running: readonly Instance[];
  /** The tickets that are granted. */
  readonly tickets: readonly string[];
}

/** The reasons why the program forbids the action. There are none if it allows it. */
export function brokenRules(program: Program, action: Action, situation: Situation): string[] {
  const service = serviceWith(program, action.id);
  if (!service) return [`it has no ${action.id}`];
  return [
    ...brokenGroupRules(service, action, situation),
    ...program.constraints.flatMap((constraint) => {
      if (!constraint.services.includes(service.name)) return [];
      const reason = brokenRule(program, constraint, service, action, situation);
      return reason === undefined ? [] : [`${reason} (${constraintId(program, constraint)})`];
    }),
  ];
}

function brokenGroupRules(
  { primitives, clone }: Service,
  { task, id, node }: Action,
  { running }: Situation,
): string[] {
  if (task === "promote") return clone?.promotable ? [] : ["it is not promotable"];
  const previous = primitives[primitives.findIndex((one) => one.id === id) - 1];
  return !previous || running.some((one) => one.id === previous.id && one.node === node)
    ? []
    : [`${previous.id}, the member before it, does not run on ${node}`];
}

function brokenRule(
  program: Program,
  constraint: Constraint,
  service: Service,
  action: Action,
  situation: Situation,
): string | undefined {
  if (constraint.kind === "order")
    return action.task === "start" ? brokenOrder(program, constraint, service, situation) : undefined;
  if (constraint.role === "Promoted" && action.task !== "promote") return undefined;
  switch (constraint.kind) {
    case "location":
      return constraint.score === "-INFINITY" && constraint.nodes.includes(action.node)
        ? `it is banned from ${action.node}`
        : undefined;
    case "ticket":
      return situation.tickets.includes(constraint.ticket)
        ? undefined
        : `the ticket ${constraint.ticket} is not granted`;
    case "colocation":
      return brokenColocation(program, constraint, service, action, situation);
  }
}

function brokenColocation(
  program: Program,
  constraint: Colocation,
  service: Service,
  { node }: Action,
  { placed }: Situation,
): string | undefined {
  const { score, role, withRole } = constraint;
  const [name] = dependenciesIn(constraint, service.name);
  if (name === undefined) return undefined;
  const ids = serviceNamed(program, name).primitives.map(({ id }) => id);
  const nodes = placed
    .filter(({ id, isPromoted }) => ids.includes(id) && (isPromoted || !withRole))
    .map((instance) => instance.node);
  const state = withRole ? "promoted" : "placed";
  if (score === "-INFINITY" && nodes.includes(node)) return `${name} is ${state} on ${node}`;
  // Pacemaker ignores a colocation of the Promoted role while the other resource is placed nowhere.
  if (role === "Promoted" && nodes.length === 0) return undefined;
  return score === "INFINITY" && !nodes.includes(node) ? `${name} is not ${state} on ${node}` : undefined;
}

function brokenOrder(
  program: Program,
  constraint: Order,
  service: Service,
  { running }: Situation,
): string | undefined {
  if (constraint.isOptional) return undefined;
  const needsPromotion = constraint.firstAction === "promote";
  const firsts = dependenciesIn(constraint, service.name);
  const missing = firsts.filter(
    (name) =>
      !serviceNamed(program, name).primitives.every(({ id }) =>
        running.some((one) => one.id === id && (one.isPromoted || !needsPromotion)),
      ),
  );
  const isMet = missing.length === 0 || (constraint.waitsFor === "any" && missing.length < firsts.length);
  return isMet ? undefined : `${missing.join(" and ")} must be ${needsPromotion ? "promoted" : "started"} first`;
}

/** The services that must run once the cluster has settled, if the program is `isPlaceable`. */
export function servicesThatMustRun(program: Program, tickets: readonly string[]): Service[] {
  const started = new Set<string>();
  const promoted = new Set<string>();
  const isMet = (one: Constraint, name: string): boolean => {
    if (one.kind === "location") return true;
    if (one.kind === "ticket") return tickets.includes(one.ticket);
    const isOrder = one.kind === "order";
    if (isOrder ? one.isOptional : one.score !== "INFINITY") return true;
    const needsPromotion = isOrder ? one.firstAction === "promote" : one.withRole === "Promoted";
    return dependenciesIn(one, name).every((other) => (needsPromotion ? promoted : started).has(other));
  };
  for (const { name } of program.services) {
    const unmet = program.constraints.filter((one) => one.services.includes(name) && !isMet(one, name));
    if (unmet.length === 0) promoted.add(name);
    if (unmet.every((one) => one.kind !== "order" && one.role === "Promoted")) started.add(name);
  }
  return program.services.filter(({ name }) => started.has(name));
}
