/** Plans the creation and update of a primitive, and reads its attributes back for a refresh. */
import { refusedChange } from "../../common/errors";
import type { Cib, Primitive } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { movingMark, stagedMark } from "../model/markNames";
import { assertNotInCloneOrBundle } from "../model/unsupported";
import { respelledOptions, sameOption, sameText, sameValue, readDeclared, type ValueComparison } from "../model/values";
import { setAttributes, setMarks } from "../model/cibEdits";
import { clearMeta, createPrimitive, setUtilization, withSecrets, type PcsCommand } from "../pcs/commands";
import { servingMeta } from "../marks/serving";
import { isFalse } from "../model/placement";
import { formatWaitingMark } from "../marks/waiting";
import { children, type XmlElement } from "../model/xml";
import { planOperations, operationDifferences, operationsToCreate, type Operations } from "./operations";
import {
  hasStagedMark,
  hasUnfinishedMark,
  heldStoppedMeta,
  releaseHeldStoppedCommands,
  idsWaitingOnlyFor,
} from "../marks/staged";
import { assertIdUnused, assertNoDifferences } from "./refusals";

/** A primitive as a program declares it. */
export interface DeclaredPrimitive {
  readonly id: string;
  /** The acceptable resource agents, as pcs spells them. A new primitive is created with the first. */
  readonly agents: readonly string[];
  readonly options: Readonly<Record<string, string>>;
  /** Options that must not be set in the CIB, because each has a dedicated input that the program omits. */
  readonly absent?: readonly string[];
  /** Whether option values may be secrets, which messages must not show. */
  readonly hidesOptions?: boolean;
  /** The attributes of each operation, such as `interval` and `timeout`, by operation name. */
  readonly operations: Operations;
  readonly meta: Readonly<Record<string, string>>;
  readonly utilization?: Readonly<Record<string, string>>;
  readonly group?: string;
  /** For a primitive outside a group: the ids of the objects, such as constraints, that must exist before it starts. */
  readonly awaits?: readonly string[];
  /** The id of the clone that the program declares for this primitive, if any. */
  readonly clone?: string;
  /** The node on which a new primitive runs already. It is created unmanaged, so that it goes on running there. */
  readonly servingNode?: string | undefined;
}

/** The previous declaration of a primitive. It determines which attributes an update may remove. */
export interface PreviousPrimitive extends Pick<
  DeclaredPrimitive,
  "options" | "meta" | "group" | "clone" | "utilization"
> {
  readonly operations?: Operations;
  /** Whether the primitive may be moved out of any group, and not only out of `group`. Set on adoption. */
  readonly anyGroup?: boolean;
  /** Whether the options that `optionsKeepingCibSpelling` returns are left as the CIB spells them. */
  readonly keepsSpellings?: boolean;
}

/** The previous declaration to pass when adopting a primitive: nothing was declared, but differences are updated. */
export const adoptedPrimitiveBaseline: PreviousPrimitive = { options: {}, meta: {}, anyGroup: true };

/**
 * Returns the commands that create or update the primitive. Attributes that were never declared are not touched.
 *
 * @param previous the previous declaration, or undefined if the primitive is newly declared. In that case an existing
 *   primitive is adopted only if it matches.
 * @throws PacemakerError (conflict) if the id is in use, an existing primitive differs, or a group member was deleted
 *   outside Pulumi
 */
export function planPrimitive(cib: Cib, declared: DeclaredPrimitive, previous?: PreviousPrimitive): PcsCommand[] {
  const { id } = declared;
  const existing = cib.primitives.get(id);
  if (!existing) {
    assertIdUnused(cib, id);
    if (declared.group !== undefined && previous?.group === declared.group)
      throw refusedChange(
        `${id} was deleted by someone else. Run "pulumi up --refresh" to recreate it; its group then starts it in ` +
          `the correct order.`,
      );
    assertGroupUsable(cib, declared);
    return planCreation(declared);
  }
  assertNotInCloneOrBundle(
    existing,
    [declared.clone, previous?.clone].filter((cloneId) => cloneId !== undefined),
  );
  const isSameAgent = declared.agents.includes(existing.agent);
  const conflicts = [
    ...(isSameAgent ? [] : [`its agent is ${existing.agent}, but the program declares ${declared.agents[0]}`]),
    ...(previous ? [] : primitiveDifferences(existing, declared)),
  ];
  assertNoDifferences(id, conflicts, !previous && (isSameAgent || isUnitChange(existing, declared)));
  return [...planUpdate(cib, existing, declared, previous), ...planMembershipMarks(cib, existing, declared, previous)];
}

/**
 * Throws if the declared group is inside a clone or bundle, or if another element has its id. Checking this early
 * avoids creating a member, or stopping anything for it, when its group is certain to fail.
 */
function assertGroupUsable(cib: Cib, { id, group }: DeclaredPrimitive): void {
  if (group === undefined) return;
  const existingGroup = cib.groups.get(group);
  assertNotInCloneOrBundle(existingGroup);
  const elementWithId = cib.ids.get(group);
  if (!existingGroup && elementWithId !== undefined)
    throw refusedChange(
      `${id}: the cluster's configuration already uses the id of its group, ${group}, for a <${elementWithId}>: choose another id ` +
        `for the group.`,
    );
}

/**
 * Whether the existing and the declared agents are all systemd units, and the primitive uses no template. Only then can
 * the agent be changed in place; any other change of agent needs a new resource.
 */
function isUnitChange(existing: Primitive, declared: DeclaredPrimitive): boolean {
  return (
    existing.template === undefined &&
    [existing.agent, ...declared.agents].every((agent) => agent.startsWith("systemd:"))
  );
}

/**
 * Returns the commands that recreate a primitive, stopped and outside any group. This is for a resource that is gone
 * from the CIB but still running, so that it can be stopped and deleted normally.
 */
export function planRecreateForDeletion(cib: Cib, declared: DeclaredPrimitive): PcsCommand[] {
  assertIdUnused(cib, declared.id);
  return planCreation({ ...declared, group: declared.id });
}

/**
 * Returns the commands that create the primitive. A group member, or a primitive that waits for other objects, is
 * created stopped, with a `pulumi-staged` mark that names what it waits for.
 */
function planCreation(declared: DeclaredPrimitive): PcsCommand[] {
  const { id, group, awaits = [], utilization = {}, servingNode } = declared;
  // What runs already cannot wait for its constraints.
  const stagedMarkValue = group ?? (awaits.length > 0 && !servingNode ? formatWaitingMark(awaits) : undefined);
  return [
    withSecretOptions(
      createPrimitive({
        id,
        agent: declared.agents[0]!,
        options: declared.options,
        operations: operationsToCreate(declared.operations),
        meta: {
          ...declared.meta,
          ...(stagedMarkValue ? heldStoppedMeta(stagedMarkValue) : {}),
          // Pacemaker never stops a resource that the program declares as unmanaged, and the takeover must not end that.
          ...(servingNode && !isFalse(declared.meta["is-managed"]) ? servingMeta(servingNode) : {}),
        },
      }),
      declared,
    ),
    ...setUtilization(id, utilization),
  ];
}

/** Marks the option values in a command as secrets, if the declaration says that they may be secret. */
function withSecretOptions(command: PcsCommand, { hidesOptions, options }: DeclaredPrimitive): PcsCommand {
  return hidesOptions ? withSecrets(command, Object.values(options)) : command;
}

/** Returns one line of text for each difference that prevents adopting the existing primitive as it is. */
function primitiveDifferences(existing: Primitive, declared: DeclaredPrimitive): string[] {
  return [
    ...attributeDifferences(
      existing.options,
      declared.options,
      (...values) => sameOption(existing.agent, ...values),
      declared.hidesOptions,
    ),
    ...(declared.absent ?? [])
      .filter((name) => name in existing.options)
      .map((name) => `its ${name} is ${existing.options[name]}, but the program declares none`),
    ...operationDifferences(existing, declared.operations),
    ...attributeDifferences(existing.meta, declared.meta, sameValue).map((line) => `meta: ${line}`),
    ...attributeDifferences(primitiveUtilization(existing), declared.utilization ?? {}, sameText).map(
      (line) => `utilization: ${line}`,
    ),
    ...(existing.group === undefined || existing.group === declared.group
      ? []
      : [`it is a member of the group ${existing.group}, but the program declares ${declared.group ?? "none"}`]),
  ];
}

function attributeDifferences(
  existing: Readonly<Record<string, string>>,
  declared: Readonly<Record<string, string>>,
  isSame: ValueComparison,
  hidesValues = false,
): string[] {
  return Object.entries(declared)
    .filter(([name, value]) => !isSame(name, existing[name], value))
    .map(([name, value]) => `its ${describeDifference(name, existing[name], value, hidesValues)}`);
}

/**
 * Returns the names of the options that the program has not changed, and that the CIB only spells differently, such as
 * "false" for "no".
 */
export function optionsKeepingCibSpelling(
  existing: Primitive,
  declared: Readonly<Record<string, string>>,
  previous: Readonly<Record<string, string>>,
): string[] {
  return respelledOptions(existing, declared).filter((name) => previous[name] === declared[name]);
}

/**
 * Returns the commands that update the options, operations, meta attributes and utilization of an existing primitive.
 */
function planUpdate(
  cib: Cib,
  existing: Primitive,
  declared: DeclaredPrimitive,
  previous: PreviousPrimitive | undefined,
): PcsCommand[] {
  const keptSpellings = previous?.keepsSpellings
    ? optionsKeepingCibSpelling(existing, declared.options, previous.options)
    : [];
  const options = {
    ...diffAttributes(
      existing.options,
      declared.options,
      previous?.options,
      (name, actual, value) => keptSpellings.includes(name) || sameOption(existing.agent, name, actual, value),
    ),
    ...Object.fromEntries((declared.absent ?? []).filter((name) => name in existing.options).map((name) => [name, ""])),
  };
  const meta = diffAttributes(existing.meta, declared.meta, previous?.meta);
  const utilization = diffAttributes(
    primitiveUtilization(existing),
    declared.utilization ?? {},
    previous?.utilization,
    sameText,
  );
  // A utilization value that is inherited from a template cannot be removed from the primitive.
  const ownUtilization = readUtilization(existing.source?.element);
  return [
    ...setAttributes(cib, existing, "instance_attributes", options).map((command) =>
      withSecretOptions(command, declared),
    ),
    // pcs validates the options on every update, so these commands could print secret options too.
    ...[
      ...planOperations(cib, existing, declared.operations, previous?.operations),
      ...setAttributes(cib, existing, "meta_attributes", meta),
    ].map((command) => (declared.hidesOptions ? withSecrets(command, []) : command)),
    ...setUtilization(
      existing.id,
      Object.fromEntries(Object.entries(utilization).filter(([name, value]) => value !== "" || name in ownUtilization)),
    ),
  ];
}

/** Returns the primitive's utilization, including values that it inherits from its template. */
export function primitiveUtilization({ source }: Primitive): Record<string, string> {
  return { ...readUtilization(source?.template), ...readUtilization(source?.element) };
}

function readUtilization(element: XmlElement | undefined): Record<string, string> {
  return Object.fromEntries(
    children(element, "utilization")
      .flatMap((set) => children(set, "nvpair"))
      .map(({ attributes }) => [attributes.name ?? "", attributes.value ?? ""]),
  );
}

/**
 * Returns the commands that update the primitive's marks for its declared `group`. If the group has changed, the
 * primitive only gets the `pulumi-moves-to` mark. The old group releases it or the new group takes it later, so that it
 * moves in order with the other members. If the group is unchanged, leftover marks are cleared, which starts a resource
 * that no longer needs to wait.
 */
function planMembershipMarks(
  cib: Cib,
  existing: Primitive,
  declared: DeclaredPrimitive,
  previous: PreviousPrimitive | undefined,
): PcsCommand[] {
  const { id, group, awaits = [] } = declared;
  const currentMoveTarget = existing.meta[movingMark];
  if (existing.group === group) {
    const idsToStart = new Set([
      // Resources that were stopped for a change of this primitive, and that an interrupted run left stopped.
      ...idsWaitingOnlyFor(cib, id),
      ...(group === undefined && hasStagedMark(existing) && awaits.length === 0 ? [id] : []),
    ]);
    // A primitive that has left its group stays stopped until the constraints or the clone declared for it exist.
    const stagedMarkValue = formatWaitingMark(awaits);
    const needsNewStagedMark =
      group === undefined &&
      hasStagedMark(existing) &&
      !idsToStart.has(id) &&
      existing.meta[stagedMark] !== stagedMarkValue;
    return [
      ...releaseHeldStoppedCommands([...idsToStart]),
      ...(needsNewStagedMark ? [setMarks(cib, existing, { [stagedMark]: stagedMarkValue })] : []),
      ...(currentMoveTarget !== undefined && !idsToStart.has(id) ? [clearMeta([id], [movingMark])] : []),
    ];
  }
  const moveTarget = group ?? id;
  const needsMoveMark =
    existing.group !== undefined &&
    currentMoveTarget !== moveTarget &&
    (existing.group === previous?.group || (previous?.anyGroup === true && group !== undefined));
  return needsMoveMark ? [setMarks(cib, existing, { [movingMark]: moveTarget })] : [];
}

/**
 * Returns the attributes to write: each declared value that differs, and an empty string (meaning "remove") for each
 * name that is still set but no longer declared. Names that were never declared are not included.
 */
export function diffAttributes(
  existing: Readonly<Record<string, string>>,
  declared: Readonly<Record<string, string>>,
  previous: Readonly<Record<string, string>> = {},
  isSame: ValueComparison = sameValue,
): Record<string, string> {
  const changes: Record<string, string> = {};
  for (const [name, value] of Object.entries(declared)) if (!isSame(name, existing[name], value)) changes[name] = value;
  for (const name of Object.keys(previous)) if (!(name in declared) && name in existing) changes[name] = "";
  return changes;
}

/**
 * Returns the actual value of each declared attribute for a refresh. An equivalent value keeps its declared spelling,
 * and an attribute that is not set is omitted.
 */
export function readAttributes(
  existing: Readonly<Record<string, string>>,
  declared: Readonly<Record<string, string | number | boolean>> | undefined,
  isSame: ValueComparison = sameValue,
): Record<string, string | number | boolean> | undefined {
  return declared && readDeclared(declared, (name) => existing[name], isSame);
}

/** Reads the declared meta attributes, and whether the marks among the others show an unfinished change. */
export function readMetaState(
  primitive: Primitive,
  { meta, group }: { meta?: Record<string, string | number | boolean>; group?: string },
): { meta: typeof meta; incomplete?: true } {
  // `incomplete` makes the next "pulumi up" update the primitive. That finishes an interrupted change, or starts an
  // ungrouped primitive that is held stopped for a constraint or clone which the program no longer declares.
  const isIncomplete = hasUnfinishedMark(primitive) || (group === undefined && hasStagedMark(primitive));
  return { meta: readAttributes(primitive.meta, meta), ...(isIncomplete && { incomplete: true }) };
}
