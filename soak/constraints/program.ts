/** A program with constraints, as plain data. The soak checks the cluster against it, without the provider's code. */

export interface Primitive {
  /** The Pulumi name. */
  readonly name: string;
  /** The id in the CIB. */
  id: string;
  agent: string;
}

/** A group or a clone. */
export interface Wrapper {
  readonly name: string;
  id: string;
}

/** What a constraint can name: a primitive, a group, or a clone of either. */
export interface Service {
  readonly name: string;
  /** One primitive, or the members of the group in their order. */
  primitives: Primitive[];
  readonly group?: Wrapper;
  readonly clone?: Wrapper & { readonly promotable: boolean };
  readonly stickiness: number;
}

interface Common {
  readonly name: string;
  /** The names of the services. In a colocation or an order, each depends on the one before it. */
  readonly services: readonly string[];
  /** How it is declared: as an input of its last service, by its class, or by its class with `sets`. */
  readonly form: "input" | "class" | "sets";
}

export interface Location extends Common {
  readonly kind: "location";
  readonly score: string;
  /** The nodes that it applies to. Without a rule, there is exactly one. */
  readonly nodes: readonly string[];
  readonly rule?: string;
  readonly role?: "Promoted";
}

export interface Colocation extends Common {
  readonly kind: "colocation";
  readonly score: string;
  /** The role of the dependent service. */
  readonly role?: "Promoted";
  /** The role of the service that it depends on. */
  readonly withRole?: "Promoted";
}

export interface Order extends Common {
  readonly kind: "order";
  readonly firstAction: "start" | "promote";
  readonly isOptional: boolean;
  /** If set, the last service waits for all or for any of the others, and these do not wait for each other. */
  readonly waitsFor?: "all" | "any";
}

export interface Ticket extends Common {
  readonly kind: "ticket";
  readonly ticket: string;
  readonly role?: "Promoted";
}

export type Constraint = Location | Colocation | Order | Ticket;

export interface Program {
  /** A service depends only on services before it. */
  services: Service[];
  constraints: Constraint[];
}

export const emptyProgram = (): Program => ({ services: [], constraints: [] });

/** Matches the id of every resource and constraint of these programs. */
export const generatedId = /(^|-)p_/;

export function serviceNamed(program: Program, name: string): Service {
  const found = program.services.find((service) => service.name === name);
  if (!found) throw new Error(`The program has no service ${name}.`);
  return found;
}

/** The service that has a primitive with this id. */
export function serviceWith(program: Program, id: string): Service | undefined {
  return program.services.find(({ primitives }) => primitives.some((primitive) => primitive.id === id));
}

/** The object of a service that constraints name. */
export function outermost({ clone, group, primitives }: Service): Wrapper {
  return clone ?? group ?? primitives[0]!;
}

export function primitivesOf({ services }: Program): Primitive[] {
  return services.flatMap(({ primitives }) => primitives);
}

/** The names of the services that a service depends on through a colocation or an order. */
export function dependenciesIn(constraint: Colocation | Order, service: string): string[] {
  const { services } = constraint;
  const index = services.indexOf(service);
  if (index < 1) return [];
  if (constraint.kind === "colocation" || constraint.waitsFor === undefined) return [services[index - 1]!];
  return index === services.length - 1 ? services.slice(0, -1) : [];
}

/** The id in the CIB. The constraint of an input has the id that pcs would give it. */
export function constraintId(program: Program, constraint: Constraint): string {
  if (constraint.form !== "input" || constraint.kind === "ticket") return constraint.name;
  const [first, second] = constraint.services.map((name) => outermost(serviceNamed(program, name)).id);
  if (constraint.kind === "location") return `location-${first}-${constraint.nodes[0]}-${constraint.score}`;
  return constraint.kind === "colocation"
    ? `colocation-${second}-${first}-${constraint.score}`
    : `order-${first}-${second}-${constraint.isOptional ? "Optional" : "mandatory"}`;
}
