/** The JavaScript source of a program with constraints. */
import { outermost, serviceNamed, type Constraint, type Order, type Program, type Service } from "./program";

type Inputs = Record<string, unknown>;

/** One statement for each resource. The program expects `pacemaker` and `connection` to be defined. */
export function sourceOf(program: Program): string {
  return [
    ...program.services.flatMap((service) => declarations(program, service)),
    ...program.constraints
      .filter(({ form }) => form !== "input")
      .map((constraint) => statement(classes[constraint.kind], constraint.name, constraintInputs(program, constraint))),
  ].join("");
}

const classes = {
  location: "LocationConstraint",
  colocation: "ColocationConstraint",
  order: "OrderConstraint",
  ticket: "TicketConstraint",
};

/** Marks a string as an expression, which `statement` writes without quotes. */
const expression = (text: string): string => `<<${text}>>`;

function statement(type: string, name: string, inputs: Inputs): string {
  const text = JSON.stringify(inputs)
    .replace(/"<<(.*?)>>"/g, "$1")
    .replace(/"(\w+)":/g, " $1: ");
  return `const ${name} = new pacemaker.${type}("${name}", { connection,${text.slice(1, -1)} });\n`;
}

const referenceTo = (program: Program, service: string): string =>
  expression(outermost(serviceNamed(program, service)).name);

function declarations(program: Program, service: Service): string[] {
  const { primitives, group, clone, stickiness } = service;
  const declare = (type: string, { name, id }: { name: string; id: string }, inputs: Inputs): string =>
    statement(type, name, {
      ...(id === name ? {} : { resourceId: id }),
      ...inputs,
      ...(name === outermost(service).name && {
        ...(stickiness > 0 && { meta: { "resource-stickiness": stickiness } }),
        ...placementInputs(program, service),
      }),
    });
  const statements = primitives.map((primitive) =>
    declare("Primitive", primitive, { agent: primitive.agent, group: group?.id }),
  );
  if (group)
    statements.push(
      declare("ResourceGroup", group, { members: primitives.map(({ name }) => expression(`${name}.resourceId`)) }),
    );
  if (clone)
    statements.push(
      declare("Clone", clone, {
        resource: expression((group ?? primitives[0]!).name),
        promotable: clone.promotable || undefined,
      }),
    );
  return statements;
}

/** The inputs `prefers`, `avoids`, `with` and `after` of a service. */
function placementInputs(program: Program, service: Service): Inputs {
  const inputs: Record<string, Inputs[]> = {};
  const add = (input: string, value: Inputs): void => void (inputs[input] ??= []).push(value);
  for (const one of program.constraints) {
    if (one.form !== "input" || one.services.at(-1) !== service.name) continue;
    const resource = referenceTo(program, one.services[0]!);
    if (one.kind === "location")
      add(one.score.startsWith("-") ? "avoids" : "prefers", { node: one.nodes[0], score: one.score.replace("-", "") });
    else if (one.kind === "colocation") add("with", { resource, score: one.score, role: one.withRole });
    else if (one.kind === "order")
      add("after", {
        resource,
        action: one.firstAction === "promote" ? "promote" : undefined,
        kind: one.isOptional ? "Optional" : undefined,
      });
  }
  return inputs;
}

function constraintInputs(program: Program, one: Constraint): Inputs {
  const resources = one.services.map((name) => referenceTo(program, name));
  const [first, second] = resources;
  const sets = one.form === "sets" && { sets: [{ resources }] };
  switch (one.kind) {
    case "location":
      return {
        resource: first,
        ...(one.rule === undefined ? { node: one.nodes[0] } : { rule: one.rule }),
        score: one.score,
        role: one.role,
      };
    case "colocation":
      return {
        ...(sets || { resource: second, withResource: first }),
        score: one.score,
        resourceRole: one.role,
        withResourceRole: one.withRole,
      };
    case "order":
      return orderInputs(one, resources);
    case "ticket":
      return { ticket: one.ticket, ...(sets || { resource: first, role: one.role }) };
  }
}

function orderInputs(order: Order, resources: readonly string[]): Inputs {
  const { form, waitsFor, firstAction, isOptional } = order;
  const kind = isOptional ? "Optional" : undefined;
  if (form !== "sets") {
    const [first, then] = resources;
    return { first, then, firstAction, thenAction: "start", kind };
  }
  if (waitsFor === undefined) return { sets: [{ resources }], kind };
  const firstSet = { resources: resources.slice(0, -1), sequential: false, requireAll: waitsFor === "all" };
  return { sets: [firstSet, { resources: resources.slice(-1) }], kind };
}
