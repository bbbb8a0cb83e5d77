/**
 * Turns declarations into the statements that a user would write: an SmtpStack replaces its parts, and simple
 * constraints become inputs of the resource that they place.
 */
import { propertyNames } from "../../pacemaker/model/propertyNames";
import { isDeepStrictEqual } from "node:util";
import type { Declaration, Inputs } from "./declaration";
import { withAgentFilesNote } from "./healthCheck";
import { listReferences } from "./references";
import { makeOptionsCompile } from "./typedOptions";
import { indexBy } from "../../pacemaker/model/lookup";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { findSmtpStacks, type AdoptedSmtpStack } from "./stack";

/** One `new` statement of the program. */
export interface Statement {
  /** The name of a class that this package exports. */
  readonly className: string;
  readonly name: string;
  readonly inputs: Inputs;
  /** The declarations that the statement was built from. */
  readonly parts: readonly Declaration[];
  /**
   * Maps the CIB id of each object that the statement creates to its property path on the statement's variable, such as
   * ".group". An empty path means the variable itself.
   */
  readonly objects: Readonly<Record<string, string>>;
  /** Maps the CIB id of each object that an SmtpStack creates but has no property for to the id of the stack's group. */
  readonly innerObjects?: Readonly<Record<string, string>>;
  /** The ids of objects that must be created first, although no input refers to them. */
  readonly dependsOn?: readonly string[];
  /** Whether `agent` is cast to `string`, so that the class accepts any options instead of that agent's typed ones. */
  readonly isAnyAgent?: boolean;
  /** Notes on the parts that the statement leaves out, printed as a comment above it. */
  readonly left: readonly string[];
}

export function buildStatements(declarations: readonly Declaration[]): Statement[] {
  return addStackDependencies(addFenceDeviceDependencies(inlineConstraints(toStatements(declarations))));
}

/**
 * Makes a statement that refers to a clone or a required service of an SmtpStack depend on that stack's group. The stack
 * has no property for these that could be passed as an input, so there is no implicit dependency.
 */
function addStackDependencies(statements: readonly Statement[]): Statement[] {
  const groupsById = new Map(statements.flatMap(({ innerObjects = {} }) => Object.entries(innerObjects)));
  return statements.map((statement) => {
    const stackGroups = listReferences(statement.inputs).flatMap((id) => groupsById.get(id) ?? []);
    return stackGroups.length === 0
      ? statement
      : { ...statement, dependsOn: [...(statement.dependsOn ?? []), ...new Set(stackGroups)] };
  });
}

/** Makes the properties that enable fencing depend on all fence devices, because stonith-enabled requires a device. */
function addFenceDeviceDependencies(statements: readonly Statement[]): Statement[] {
  const devices = statements.filter(({ className }) => className === "StonithDevice").map(({ name }) => name);
  return statements.map((statement) => {
    const { properties } = statement.inputs as { properties?: Inputs };
    return propertyNames("stonith-enabled").some((name) => properties?.[name] === true)
      ? { ...statement, dependsOn: devices }
      : statement;
  });
}

const capitalize = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

/** Resource types that have no CIB object to which another resource could refer. */
const unreferenceableTypes = ["clusterProperties", "nodeAttributes", "stonithLevel"];

function resourceStatement(declaration: Declaration): Statement {
  const { kind, id, left } = declaration;
  const { agent, options } = declaration.inputs as { agent?: string; options?: Inputs };
  const typed = kind === "primitive" && options !== undefined ? makeOptionsCompile(String(agent), options) : undefined;
  const inputs = typed ? { ...declaration.inputs, options: typed.options } : declaration.inputs;
  return {
    className: capitalize(kind),
    name: id,
    inputs,
    left,
    parts: [declaration],
    objects: unreferenceableTypes.includes(kind) ? {} : { [id]: "" },
    isAnyAgent: typed?.isAnyAgent ?? false,
  };
}

/**
 * Converts declarations to statements. The parts of an SmtpStack become one statement, at the position of its group.
 */
function toStatements(declarations: readonly Declaration[]): Statement[] {
  const stacksByPartId = indexBy(findSmtpStacks(declarations), ({ parts }) => parts.map(({ id }) => id));
  return declarations.flatMap((declaration) => {
    const stack = stacksByPartId([declaration.id]).find(({ parts }) => parts.includes(declaration));
    // printProgram finds a statement's section by the identity of its first part, so keep the original object.
    if (!stack) return [{ ...resourceStatement(withAgentFilesNote(declaration)), parts: [declaration] }];
    return declaration === stack.group ? [smtpStackStatement(stack)] : [];
  });
}

function smtpStackStatement({ name, inputs, parts, address, service, group, required }: AdoptedSmtpStack): Statement {
  const requiredIds = required.map(({ id }) => id);
  const cloneIds = [...required, service]
    .filter((part) => part.inputs.standby === "hot")
    .map(({ id }) => hotStandbyCloneId(id));
  return {
    className: "SmtpStack",
    name,
    inputs,
    parts,
    objects: { [address.id]: ".floatingIp", [service.id]: ".service", [group.id]: ".group" },
    innerObjects: Object.fromEntries([...requiredIds, ...cloneIds].map((id) => [id, group.id])),
    left: parts.flatMap(({ id, left }) => left.map((note) => `${id}: ${note}`)),
  };
}

/** The classes that have the inputs `prefers`, `avoids`, `with` and `after`. */
const placeableClasses = ["FloatingIp", "SystemdResource", "Primitive", "ResourceGroup", "Clone"];

/** A value of the input `prefers`, `avoids`, `with` or `after`, and the constraint that it would create. */
interface Placement {
  readonly input: string;
  /** The node or resource that the value refers to. */
  readonly target: string;
  readonly value: unknown;
  /** The id of the constraint that the value would create. */
  readonly id: string;
  /** The inputs of that constraint. */
  readonly inputs: Inputs;
}

/**
 * Replaces constraint statements with `prefers`, `avoids`, `with` and `after` inputs on the resource that they place.
 * This is done only if the input would create the same constraint with the same id, and refers to no later statement.
 * Members of a group or clone do not get these inputs.
 */
function inlineConstraints(statements: readonly Statement[]): Statement[] {
  const inlined = new Set<Statement>();
  const clonedIds = new Set(
    statements.filter(({ className }) => className === "Clone").map(({ inputs }) => inputs.resource),
  );
  const constraintsOn = indexBy(statements, ({ inputs }) =>
    [inputs.resource, inputs.then].filter((id) => typeof id === "string"),
  );
  /** The ids of the objects that earlier statements declare. */
  const declaredIds = new Set<string>();
  const addPlacementInputs = (statement: Statement): Statement => {
    if (!placeableClasses.includes(statement.className) || "group" in statement.inputs) return statement;
    if (clonedIds.has(statement.name)) return statement;
    const inputs: Record<string, unknown[]> = {};
    /**
     * The Pulumi name of an inline constraint is built from its input and its target. A second constraint with the same
     * pair would collide, so it stays a separate statement.
     */
    const usedNames = new Set<string>();
    for (const constraint of constraintsOn([statement.name])) {
      const placement = toPlacement(statement.name, constraint);
      const otherId = otherResourceId(placement);
      const isOtherDeclared = otherId === undefined || declaredIds.has(otherId);
      const name = `${placement?.input} ${placement?.target}`;
      if (!placement || !isOtherDeclared || usedNames.has(name)) continue;
      usedNames.add(name);
      inlined.add(constraint);
      (inputs[placement.input] ??= []).push(placement.value);
    }
    const placementInputs = Object.entries(inputs).map(
      ([name, values]) => [name, values.length === 1 ? values[0] : values] as const,
    );
    return { ...statement, inputs: { ...statement.inputs, ...Object.fromEntries(placementInputs) } };
  };
  const placed = statements.map((original) => {
    const statement = addPlacementInputs(original);
    for (const id of Object.keys(original.objects)) declaredIds.add(id);
    return statement;
  });
  return placed.filter((_, index) => !inlined.has(statements[index]!));
}

/** Returns the id of the other resource of a colocation or an order, or undefined for a location. */
function otherResourceId(placement: Placement | undefined): string | undefined {
  const { withResource, first } = placement?.inputs ?? {};
  return (withResource ?? first) as string | undefined;
}

/**
 * Returns the input value on resource `id` that would create exactly this constraint, or undefined if there is none.
 */
function toPlacement(id: string, { className, name, inputs, left }: Statement): Placement | undefined {
  const candidates = [
    ...(className === "LocationConstraint" ? locationPlacements(id, inputs) : []),
    ...(className === "ColocationConstraint" ? colocationPlacements(id, inputs) : []),
    ...(className === "OrderConstraint" ? orderPlacements(id, inputs) : []),
  ];
  return left.length > 0
    ? undefined
    : candidates.find((candidate) => candidate.id === name && isDeepStrictEqual(candidate.inputs, inputs));
}

/** Returns the `prefers` or `avoids` value for a location constraint. A negative score means `avoids`. */
function locationPlacements(id: string, { node, score = "INFINITY" }: Inputs): Placement[] {
  const scoreText = String(score);
  const magnitude = scoreText.replace(/^-/, "");
  const input = scoreText === magnitude ? "prefers" : "avoids";
  return [
    {
      input,
      target: String(node),
      value: magnitude === "INFINITY" ? node : { node, score: Number(magnitude) },
      id: `location-${id}-${String(node)}-${scoreText}`,
      inputs: { resource: id, node, ...(scoreText === "INFINITY" ? {} : { score }) },
    },
  ];
}

/** Returns the `with` value for a colocation constraint. */
function colocationPlacements(
  id: string,
  { withResource, score = "INFINITY", withResourceRole: role }: Inputs,
): Placement[] {
  const options = { ...(score === "INFINITY" ? {} : { score }), ...(role === undefined ? {} : { role }) };
  return [
    {
      input: "with",
      target: String(withResource),
      value: placementValue(withResource, options),
      id: `colocation-${id}-${String(withResource)}-${String(score)}`,
      inputs: {
        resource: id,
        withResource,
        ...(score === "INFINITY" ? {} : { score }),
        ...(role === undefined ? {} : { withResourceRole: role }),
      },
    },
  ];
}

/** Returns the `after` value for an order constraint. */
function orderPlacements(id: string, { first, firstAction: action, kind }: Inputs): Placement[] {
  const options = { ...(action === undefined ? {} : { action }), ...(kind === undefined ? {} : { kind }) };
  return [
    {
      input: "after",
      target: String(first),
      value: placementValue(first, options),
      id: `order-${String(first)}-${id}-${String(kind ?? "mandatory")}`,
      inputs: {
        first,
        then: id,
        ...(action === undefined ? {} : { firstAction: action, thenAction: "start" }),
        ...(kind === undefined ? {} : { kind }),
      },
    },
  ];
}

/** Returns the short form of a `with` or `after` value, just the resource, unless there are options. */
function placementValue(resource: unknown, options: object): unknown {
  return Object.keys(options).length === 0 ? resource : { resource, ...options };
}
