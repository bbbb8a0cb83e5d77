/** What a person would write for the declarations: one component in the place of its parts, and constraints beside their resource. */
import { propertyNames } from "../model/propertyNames";
import { isDeepStrictEqual } from "node:util";
import type { Declaration, Inputs } from "./declaration";
import { withAgentLeft } from "./healthCheck";
import { typedOptions } from "./typedOptions";
import { indexBy } from "../model/lookup";
import { cloneOf } from "../model/hotStandby";
import { stacksIn, type Stack } from "./stack";

/** One `new` of the program. */
export interface Statement {
  /** A class of the package. */
  readonly className: string;
  readonly name: string;
  readonly inputs: Inputs;
  /** What it declares. */
  readonly parts: readonly Declaration[];
  /** By id of the cluster: how the object is reached from this one, such as ".group"; "" is this one. */
  readonly objects: Readonly<Record<string, string>>;
  /** What it is to be made after, though no input names that. */
  readonly dependsOn?: readonly string[];
  /** Whether the class is not to know its agent by name: it takes any options then. */
  readonly isAnyAgent?: boolean;
  readonly left: readonly string[];
}

export function statementsOf(
  declarations: readonly Declaration[],
): Statement[] {
  return afterHotStacks(afterDevices(withPlacement(withStacks(declarations))));
}

/** What names the clone of a stack that stands by hot is made after that stack, which has no input to be given for it. */
function afterHotStacks(statements: readonly Statement[]): Statement[] {
  const groups = new Map(
    statements
      .filter(({ inputs }) => inputs.standby === "hot")
      .flatMap(({ objects }) => {
        const idOf = (way: string) =>
          Object.keys(objects).find((id) => objects[id] === way);
        const [service, group] = [idOf(".service"), idOf(".group")];
        return service === undefined || group === undefined
          ? []
          : [[cloneOf(service), group] as const];
      }),
  );
  return statements.map((one) => {
    const { resource, withResource, first, then } = one.inputs;
    const stacks = [resource, withResource, first, then].flatMap(
      (id) => groups.get(String(id)) ?? [],
    );
    return stacks.length === 0
      ? one
      : { ...one, dependsOn: [...(one.dependsOn ?? []), ...new Set(stacks)] };
  });
}

/** Pacemaker takes stonith-enabled only where there is a device. */
function afterDevices(statements: readonly Statement[]): Statement[] {
  const devices = statements
    .filter(({ className }) => className === "StonithDevice")
    .map(({ name }) => name);
  return statements.map((one) => {
    const { properties } = one.inputs as { properties?: Inputs };
    return propertyNames("stonith-enabled").some(
      (name) => properties?.[name] === true,
    )
      ? { ...one, dependsOn: devices }
      : one;
  });
}

const capital = (word: string): string =>
  word.charAt(0).toUpperCase() + word.slice(1);

/** What has no object of its own that others could name. */
const nameless = ["clusterProperties", "nodeAttributes", "stonithLevel"];

function single(one: Declaration): Statement {
  const { kind, id, left } = one;
  const { agent, options } = one.inputs as { agent?: string; options?: Inputs };
  const typed =
    kind === "primitive" && options !== undefined
      ? typedOptions(String(agent), options)
      : undefined;
  const inputs = typed ? { ...one.inputs, options: typed.options } : one.inputs;
  return {
    ...{ className: capital(kind), name: id, inputs, left, parts: [one] },
    objects: nameless.includes(kind) ? {} : { [id]: "" },
    isAnyAgent: typed?.isAnyAgent ?? false,
  };
}

/** Where a group is what an SmtpStack makes, that stands in the place of its parts. */
function withStacks(declarations: readonly Declaration[]): Statement[] {
  const stacksWith = indexBy(stacksIn(declarations), ({ parts }) =>
    parts.map(({ id }) => id),
  );
  return declarations.flatMap((one) => {
    const stack = stacksWith([one.id]).find(({ parts }) => parts.includes(one));
    // programText finds a statement's section by the identity of its first part.
    if (!stack) return [{ ...single(withAgentLeft(one)), parts: [one] }];
    return one === stack.group ? [component(stack)] : [];
  });
}

function component({
  name,
  inputs,
  parts,
  address,
  service,
  group,
}: Stack): Statement {
  return {
    ...{ className: "SmtpStack", name, inputs, parts },
    objects: {
      [address.id]: ".floatingIp",
      [service.id]: ".service",
      [group.id]: ".group",
    },
    left: parts.flatMap(({ id, left }) => left.map((what) => `${id}: ${what}`)),
  };
}

/** The classes that take constraints with the resource itself. */
const placeable = [
  ...["FloatingIp", "SystemdResource", "Primitive", "ResourceGroup", "Clone"],
];

/** One of the inputs `prefers`, `avoids`, `with` and `after`, and the constraint that it makes. */
interface Placement {
  readonly input: string;
  /** The node or the resource that it names. */
  readonly whom: string;
  readonly value: unknown;
  readonly id: string;
  readonly inputs: Inputs;
}

/** What stands under the id that a resource's own input gives it is said with the resource. */
function withPlacement(statements: readonly Statement[]): Statement[] {
  const said = new Set<Statement>();
  const cloned = new Set(
    statements
      .filter(({ className }) => className === "Clone")
      .map(({ inputs }) => inputs.resource),
  );
  const constraintsOn = indexBy(statements, ({ inputs }) =>
    [inputs.resource, inputs.then].filter((id) => typeof id === "string"),
  );
  /** The ids of the objects that the statements before the current one declare. */
  const declared = new Set<string>();
  const withConstraints = (one: Statement): Statement => {
    if (!placeable.includes(one.className) || "group" in one.inputs) return one;
    if (cloned.has(one.name)) return one;
    const inputs: Record<string, unknown[]> = {};
    /** Pulumi calls each constraint by its input and whom it names: a second one of these is a statement of its own. */
    const names = new Set<string>();
    for (const constraint of constraintsOn([one.name])) {
      const found = placementOf(one.name, constraint);
      const other = otherOf(found);
      const isKnown = other === undefined || declared.has(other);
      const name = `${found?.input} ${found?.whom}`;
      if (!found || !isKnown || names.has(name)) continue;
      names.add(name);
      said.add(constraint);
      (inputs[found.input] ??= []).push(found.value);
    }
    const given = Object.entries(inputs).map(
      ([name, all]) => [name, all.length === 1 ? all[0] : all] as const,
    );
    return { ...one, inputs: { ...one.inputs, ...Object.fromEntries(given) } };
  };
  const placed = statements.map((one) => {
    const statement = withConstraints(one);
    for (const id of Object.keys(one.objects)) declared.add(id);
    return statement;
  });
  return placed.filter((_, index) => !said.has(statements[index]!));
}

function otherOf(placement: Placement | undefined): string | undefined {
  const { withResource, first } = placement?.inputs ?? {};
  return (withResource ?? first) as string | undefined;
}

function placementOf(
  id: string,
  { className, name, inputs, left }: Statement,
): Placement | undefined {
  const possible = [
    ...(className === "LocationConstraint" ? onNode(id, inputs) : []),
    ...(className === "ColocationConstraint" ? together(id, inputs) : []),
    ...(className === "OrderConstraint" ? after(id, inputs) : []),
  ];
  return left.length > 0
    ? undefined
    : possible.find(
        (one) => one.id === name && isDeepStrictEqual(one.inputs, inputs),
      );
}

function onNode(id: string, { node, score = "INFINITY" }: Inputs): Placement[] {
  const text = String(score);
  const size = text.replace(/^-/, "");
  const input = text === size ? "prefers" : "avoids";
  return [
    {
      ...{ input, whom: String(node) },
      value: size === "INFINITY" ? node : { node, score: Number(size) },
      id: `location-${id}-${String(node)}-${text}`,
      inputs: {
        ...{ resource: id, node },
        ...(text === "INFINITY" ? {} : { score }),
      },
    },
  ];
}

function together(
  id: string,
  { withResource, score = "INFINITY", withResourceRole: role }: Inputs,
): Placement[] {
  const more = {
    ...(score === "INFINITY" ? {} : { score }),
    ...(role === undefined ? {} : { role }),
  };
  return [
    {
      ...{ input: "with", whom: String(withResource) },
      value: valueOf(withResource, more),
      id: `colocation-${id}-${String(withResource)}-${String(score)}`,
      inputs: {
        ...{ resource: id, withResource },
        ...(score === "INFINITY" ? {} : { score }),
        ...(role === undefined ? {} : { withResourceRole: role }),
      },
    },
  ];
}

function after(
  id: string,
  { first, firstAction: action, kind }: Inputs,
): Placement[] {
  const more = {
    ...(action === undefined ? {} : { action }),
    ...(kind === undefined ? {} : { kind }),
  };
  return [
    {
      ...{ input: "after", whom: String(first) },
      value: valueOf(first, more),
      id: `order-${String(first)}-${id}-${String(kind ?? "mandatory")}`,
      inputs: {
        ...{ first, then: id },
        ...(action === undefined
          ? {}
          : { firstAction: action, thenAction: "start" }),
        ...(kind === undefined ? {} : { kind }),
      },
    },
  ];
}

function valueOf(resource: unknown, more: object): unknown {
  return Object.keys(more).length === 0 ? resource : { resource, ...more };
}
