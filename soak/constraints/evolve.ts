/** How a round changes a program with constraints. Everything here follows from the seed alone. */
import type { Random } from "../../harness/random";
import { randomConstraint, randomPrimitive, randomService, ticketNames } from "./generate";
import { isPlaceable } from "./placeable";
import {
  constraintId,
  emptyProgram,
  outermost,
  serviceNamed,
  type Constraint,
  type Program,
  type Service,
  type Wrapper,
} from "./program";

/** A program, and the tickets that the cluster has while it is applied. */
export interface Deployment {
  readonly program: Program;
  readonly tickets: readonly string[];
  /** How many names have been given out. No name is used twice. */
  readonly serial: number;
}

export interface Change {
  readonly deployment: Deployment;
  /** Each operation with its target, such as "replace-agent p_3". */
  readonly operations: readonly string[];
}

/** A program while it is changed. */
interface Editor {
  program: Program;
  serial: number;
  readonly nodes: readonly string[];
  readonly random: Random;
}

const fewestServices = 2;
const mostServices = 5;

/** A new program. `serial` is that of the program before it. */
export function randomDeployment(nodes: readonly string[], random: Random, serial = 0): Deployment {
  const editor = { program: emptyProgram(), serial, nodes, random };
  for (let count = random.between(3, 4); count > 0; count -= 1) attempt(editor, "add-service");
  const tickets = someTickets(random);
  return { program: editor.program, serial: editor.serial, tickets };
}

/** One to three operations on the program. A ticket may be granted or revoked before they are applied. */
export function evolve(before: Deployment, nodes: readonly string[], random: Random): Change {
  const editor = { ...before, nodes, random };
  const operations: string[] = [];
  while (operations.length === 0) {
    const wanted = Array.from({ length: random.pick([1, 1, 2, 3]) }, () => random.pick(weighted));
    // Pulumi deletes last. Editing in the same order keeps the program placeable while old and new constraints coexist.
    for (const operation of Object.keys(edits) as Operation[]) {
      const target = wanted.includes(operation) && attempt(editor, operation);
      if (target) operations.push(`${operation} ${target}`);
    }
  }
  const { program, serial } = editor;
  const tickets = random.chance(0.4) ? someTickets(random) : before.tickets;
  return { deployment: { program, serial, tickets }, operations };
}

export const someTickets = (random: Random): string[] => ticketNames.filter(() => random.chance(0.5));

/** Makes the edit if the result is placeable, and returns its target. */
function attempt(editor: Editor, operation: Operation): string | undefined {
  const { program } = editor;
  editor.program = structuredClone(program);
  const target = edits[operation](editor);
  if (target !== undefined && isPlaceable(editor.program, editor.nodes)) return target;
  editor.program = program;
  return undefined;
}

const newName = (editor: Editor, prefix = ""): string => `p_${prefix}${(editor.serial += 1)}`;

/** Adds a random constraint on the service if the program stays placeable. */
function constrain(editor: Editor, service: Service): Constraint | undefined {
  const { program, nodes, random } = editor;
  const name = newName(editor, "c");
  const added = randomConstraint(program, service, { name, nodes, random });
  if (!added) return undefined;
  const constraints = [...program.constraints, added];
  if (!isPlaceable({ ...program, constraints }, nodes)) return undefined;
  program.constraints = constraints;
  return added;
}

function changeId(editor: Editor, object: Wrapper): void {
  object.id = `${object.name}-${(editor.serial += 1)}`;
}

/** A random service. One that others depend on is more likely, because its replacement affects them. */
function serviceToReplace({ program, random }: Editor): Service {
  const needed = program.constraints.flatMap(({ kind, services }) => (kind === "ticket" ? [] : services.slice(0, -1)));
  const names = [...program.services.map(({ name }) => name), ...needed, ...needed];
  return serviceNamed(program, random.pick(names));
}

const edits = {
  "add-service"(editor: Editor): string | undefined {
    const { program, random } = editor;
    if (program.services.length >= mostServices) return undefined;
    const service = randomService(newName(editor), random);
    program.services.push(service);
    for (let count = random.between(2, 3); count > 0; count -= 1) constrain(editor, service);
    return outermost(service).id;
  },

  "add-member"(editor: Editor): string | undefined {
    const { program, random } = editor;
    // The provider refuses to add a member to a cloned group.
    const groups = program.services.filter(({ group, clone, primitives }) => group && !clone && primitives.length < 3);
    if (groups.length === 0) return undefined;
    const { primitives } = random.pick(groups);
    const member = randomPrimitive(newName(editor), "Dummy", random);
    primitives.splice(random.between(0, primitives.length), 0, member);
    return member.id;
  },

  "add-constraint"(editor: Editor): string | undefined {
    const { program, random } = editor;
    const added = constrain(editor, random.pick(program.services));
    return added && constraintId(program, added);
  },

  "change-constraint"({ program, nodes, random }: Editor): string | undefined {
    const own = program.constraints.filter(({ form }) => form === "class");
    if (own.length === 0) return undefined;
    const old = random.pick(own);
    const { name, kind } = old;
    const service = serviceNamed(program, old.services.at(-1)!);
    const draft = { name, nodes, random };
    const changed = randomConstraint(program, service, draft, kind);
    if (!changed || changed.form === "sets") return undefined;
    program.constraints[program.constraints.indexOf(old)] = { ...changed, form: "class" };
    return name;
  },

  "replace-agent"(editor: Editor): string | undefined {
    const { primitives, clone } = serviceToReplace(editor);
    // The provider refuses to replace a resource in a clone.
    if (clone) return undefined;
    const primitive = editor.random.pick(primitives);
    const [, provider, type] = primitive.agent.split(":");
    primitive.agent = `ocf:${provider === "pacemaker" ? "heartbeat" : "pacemaker"}:${type}`;
    return primitive.id;
  },

  "replace-id"(editor: Editor): string {
    const { random } = editor;
    const { primitives, group, clone } = serviceToReplace(editor);
    // The provider refuses to replace a resource in a clone, so the clone itself is replaced.
    const object = clone ?? random.pick([random.pick(primitives), ...(group ? [group] : [])]);
    const { id } = object;
    changeId(editor, object);
    return id;
  },

  "delete-constraint"({ program, random }: Editor): string | undefined {
    if (program.constraints.length === 0) return undefined;
    const deleted = random.pick(program.constraints);
    program.constraints = program.constraints.filter((one) => one !== deleted);
    return constraintId(program, deleted);
  },

  "delete-member"({ program, random }: Editor): string | undefined {
    const groups = program.services.filter((one) => one.primitives.length > 1);
    if (groups.length === 0) return undefined;
    const { primitives } = random.pick(groups);
    return primitives.splice(random.between(0, primitives.length - 1), 1)[0]!.id;
  },

  "delete-service"({ program, random }: Editor): string | undefined {
    const spare = program.services.length - fewestServices;
    if (spare < 1) return undefined;
    const deleted = random.shuffle(program.services).slice(0, Math.min(spare, random.pick([1, 1, 2])));
    program.services = program.services.filter((one) => !deleted.includes(one));
    program.constraints = program.constraints.filter(({ services }) =>
      deleted.every(({ name }) => !services.includes(name)),
    );
    return deleted.map((one) => outermost(one).id).join(" and ");
  },
};

type Operation = keyof typeof edits;

const weighted: readonly Operation[] = [
  ...(Object.keys(edits) as Operation[]),
  "add-service",
  "add-service",
  "add-service",
  "add-constraint",
  "replace-agent",
  "replace-agent",
  "replace-id",
  "delete-service",
  "delete-service",
  "delete-constraint",
];

/** Whether the operations create and change nothing. To delete a member is to change its group. */
export const onlyDeletes = (operations: readonly string[]): boolean =>
  operations.every((one) => /^(destroy|delete-(service|constraint))/.test(one));
