/** Random services and constraints. */
import type { Random } from "../../harness/random";
import type { Constraint, Primitive, Program, Service } from "./program";

export const ticketNames = ["east", "west"] as const;

/** Returns the names of the lab's first `count` nodes. */
export const nodeNames = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => `node-${String(index + 1).padStart(2, "0")}`);

export function randomPrimitive(name: string, type: "Dummy" | "Stateful", random: Random): Primitive {
  const provider = random.pick(["pacemaker", "pacemaker", "heartbeat"]);
  return { name, id: name, agent: `ocf:${provider}:${type}` };
}

export function randomService(name: string, random: Random): Service {
  const shape = random.pick([
    "primitive",
    "primitive",
    "primitive",
    "primitive",
    "primitive",
    "group",
    "group",
    "clone",
    "promotable",
    "promotable",
    "group clone",
  ]);
  const wrapper = (suffix: string) => ({ name: `${name}_${suffix}`, id: `${name}_${suffix}` });
  const promotable = shape === "promotable";
  const isGroup = shape.startsWith("group");
  return {
    name,
    primitives: (isGroup ? [`${name}_1`, `${name}_2`] : [name]).map((one) =>
      randomPrimitive(one, promotable ? "Stateful" : "Dummy", random),
    ),
    ...(isGroup && { group: wrapper("group") }),
    ...((promotable || shape.endsWith("clone")) && { clone: { ...wrapper("clone"), promotable } }),
    stickiness: random.pick([0, 1, 1]),
  };
}

/** What a new constraint is made from. */
interface Draft {
  readonly name: string;
  /** The service that it constrains. */
  readonly service: Service;
  /** The services that this one may depend on, in the program's order. */
  readonly earlier: readonly Service[];
  readonly nodes: readonly string[];
  readonly random: Random;
}

/** A constraint on a service. It is undefined if the kind needs more services than come before this one. */
export function randomConstraint(
  program: Program,
  service: Service,
  draft: Pick<Draft, "name" | "nodes" | "random">,
  kind: Constraint["kind"] = draft.random.pick([
    "location",
    "location",
    "location",
    "ticket",
    "colocation",
    "colocation",
    "colocation",
    "order",
    "order",
    "order",
  ]),
): Constraint | undefined {
  const earlier = program.services.slice(0, program.services.indexOf(service));
  return generators[kind]({ ...draft, service, earlier });
}

const promotedRole = (service: Service, random: Random, chance: number) =>
  service.clone?.promotable && random.chance(chance) ? ("Promoted" as const) : undefined;

/** Up to `count` of the earlier services, and then the service itself. */
function chain({ service, earlier, random }: Draft, count: number): Service[] {
  const chosen = random.shuffle(earlier).slice(0, count);
  return [...earlier.filter((one) => chosen.includes(one)), service];
}

const namesOf = (services: readonly Service[]): string[] => services.map(({ name }) => name);

function location({ name, service, nodes, random }: Draft): Constraint {
  const node = random.pick(nodes);
  const role = promotedRole(service, random, 0.5);
  const common = { kind: "location" as const, name, services: [service.name], ...(role && { role }) };
  if (random.chance(0.65))
    return {
      ...common,
      form: role || random.chance(0.4) ? "class" : "input",
      nodes: [node],
      score: random.pick(["-INFINITY", "-INFINITY", "-50", "50", "INFINITY"]),
    };
  const others = nodes.filter((one) => one !== node);
  const rule = random.pick([
    { rule: `#uname eq ${node}`, nodes: [node] },
    { rule: `#uname ne ${node}`, nodes: others },
    { rule: `#uname ne ${node} and date gt 2001-01-01`, nodes: others },
    { rule: `#uname eq ${node} or date lt 2001-01-01`, nodes: [node] },
    { rule: `#uname eq ${node} and defined rack`, nodes: [] },
  ]);
  const score = random.pick(["-INFINITY", "-INFINITY", "50"]);
  return { ...common, ...rule, form: "class", score };
}

function colocation(draft: Draft): Constraint | undefined {
  const { name, service, earlier, random } = draft;
  if (earlier.length === 0) return undefined;
  const common = { kind: "colocation" as const, name };
  if (random.chance(0.2)) {
    const services = namesOf(chain(draft, 2));
    return { ...common, form: "sets", services, score: "INFINITY" };
  }
  const pair = chain(draft, 1);
  const role = promotedRole(service, random, 0.7);
  const withRole = promotedRole(pair[0]!, random, 0.8);
  return {
    ...common,
    form: role || random.chance(0.4) ? "class" : "input",
    services: namesOf(pair),
    score: random.pick(["INFINITY", "INFINITY", "INFINITY", "INFINITY", "-INFINITY", "-INFINITY", "100"]),
    ...(role && { role }),
    ...(withRole && { withRole }),
  };
}

function order(draft: Draft): Constraint | undefined {
  const { name, earlier, random } = draft;
  if (earlier.length === 0) return undefined;
  const isOptional = random.chance(0.1);
  const common = { kind: "order" as const, name, isOptional };
  if (random.chance(0.25)) {
    const services = namesOf(chain(draft, 2));
    const waitsFor = random.pick([undefined, "all", "any"] as const);
    return {
      ...common,
      form: "sets",
      services,
      firstAction: "start",
      ...(waitsFor && services.length > 2 && { waitsFor }),
    };
  }
  const pair = chain(draft, 1);
  return {
    ...common,
    form: random.chance(0.4) ? "class" : "input",
    services: namesOf(pair),
    firstAction: promotedRole(pair[0]!, random, 0.8) ? "promote" : "start",
  };
}

function ticket(draft: Draft): Constraint {
  const { name, service, random } = draft;
  const common = { kind: "ticket" as const, name, ticket: random.pick(ticketNames) };
  if (random.chance(0.2)) return { ...common, form: "sets", services: namesOf(chain(draft, 1)) };
  const role = promotedRole(service, random, 0.6);
  return { ...common, form: "class", services: [service.name], ...(role && { role }) };
}

const generators = { location, colocation, order, ticket };
