/** Plans the creation, update and deletion of a clone. */
import { clonedPrimitives, elementNameOf, type Cib } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { releaseHeldStoppedCommands } from "../marks/staged";
import { stagedMark } from "../model/markNames";
import { deleteReferencesCommands, removeFromTagsCommands, uncloneCommands } from "../model/removal";
import { cloneOrBundleProblem } from "../model/unsupported";
import { releaseWaitersCommands, formatWaitingMark } from "../marks/waiting";
import { setAttributes, setMarks } from "../model/cibEdits";
import { sameValue } from "../model/values";
import { indexBy, indexById, type Lookup } from "../model/lookup";
import { mapResourceIds } from "../model/references";
import type { Constraint } from "../model/constraints";
import { child, descendants, renderXml } from "../model/xml";
import { cloneResource, replaceConstraint, setMeta, type PcsCommand } from "../pcs/commands";
import { diffAttributes } from "./primitive";
import { assertNoProblems } from "./refusals";

/** A clone as a program declares it. */
export interface DeclaredClone {
  readonly id: string;
  /** The id of the primitive or group that is cloned. */
  readonly content: string;
  readonly meta: Readonly<Record<string, string>>;
}

/**
 * Returns the commands that create or update the clone, and that start the resources which were held stopped for this
 * clone alone.
 *
 * @param previous the previous declaration, or undefined if the clone is newly declared. In that case an existing clone
 *   is adopted only if it matches.
 * @param startBlockers the ids of the objects, such as constraints, that the program declares for the clone or its
 *   content and that do not exist yet
 * @param isDeclaredConstraint returns whether the program declares a constraint. Those constraints are changed to name
 *   the clone instead of its content; see `cloneIdResolver` in constraint.ts.
 * @throws PacemakerError (conflict) if the id is in use, an existing clone differs, or the content cannot be cloned
 */
export function planClone(
  cib: Cib,
  declared: DeclaredClone,
  previous: Pick<DeclaredClone, "meta"> | undefined,
  startBlockers: readonly string[] = [],
  isDeclaredConstraint: (constraint: string) => boolean = () => false,
): PcsCommand[] {
  const { id, content, meta } = declared;
  const existing = cib.clones.get(id);
  assertNoCloneConflict(cib, declared, previous !== undefined);
  const metaChanges = diffAttributes(existing?.meta ?? {}, meta, previous?.meta);
  const remainingBlockers = startBlockers.filter((blocker) => blocker !== id);
  // Primitives that are held stopped, but not for a group, may still be waiting for an earlier clone of the same
  // content.
  const heldPrimitives = clonedPrimitives(cib, content).filter((primitiveId) => {
    const mark = cib.primitives.get(primitiveId)?.meta[stagedMark];
    return mark !== undefined && !mark.split(",").some((part) => cib.groups.has(part));
  });
  // If constraints are still missing, the content must wait for those instead, because the earlier clone never comes
  // back.
  const markUpdates = heldPrimitives.flatMap((primitiveId) => {
    const primitive = cib.primitives.get(primitiveId)!;
    const awaitedIds = primitive.meta[stagedMark]!.split(",");
    return remainingBlockers.every((missing) => awaitedIds.includes(missing))
      ? []
      : [setMarks(cib, primitive, { [stagedMark]: formatWaitingMark(remainingBlockers) })];
  });
  return [
    ...(existing
      ? setAttributes(cib, existing, "meta_attributes", metaChanges)
      : [cloneResource(content, id), ...(Object.keys(metaChanges).length > 0 ? [setMeta(id, metaChanges)] : [])]),
    // When pcs creates the clone, it updates all constraints to name the clone, except tickets and those with sets.
    ...retargetConstraints(
      cib,
      (constraintId) =>
        isDeclaredConstraint(constraintId) && (existing !== undefined || isNotRenamedByPcs(cib, constraintId)),
      content,
      id,
    ),
    ...releaseWaitersCommands(cib, id),
    ...(remainingBlockers.length === 0 ? releaseHeldStoppedCommands(heldPrimitives) : markUpdates),
  ];
}

/** Whether `pcs resource clone` leaves this constraint naming the content: a ticket constraint, or one with sets. */
function isNotRenamedByPcs({ constraints, memo }: Cib, id: string): boolean {
  const [constraint] = memo(indexById<Constraint>, constraints)([id]);
  return constraint?.kind === "ticket" || !!child(constraint?.element, "resource_set");
}

/**
 * Returns the commands that delete the clone and keep the primitive or group inside it.
 *
 * @param isDeclaredConstraint returns whether the program still declares a constraint. Such a constraint is changed to
 *   name the content; other constraints on the clone are deleted.
 */
export function planCloneDeletion(
  cib: Cib,
  id: string,
  isDeclaredConstraint: (constraint: string) => boolean = () => false,
): PcsCommand[] {
  const existing = cib.clones.get(id);
  return existing
    ? [
        ...removeFromTagsCommands(cib, id),
        ...retargetConstraints(cib, isDeclaredConstraint, id, existing.content),
        ...deleteReferencesCommands(id),
        ...uncloneCommands(cib, existing),
      ]
    : [];
}

/** Returns the commands that replace the resource id `from` with `to` in the constraints that `isSelected` accepts. */
export function retargetConstraints(
  { constraints, memo }: Pick<Cib, "constraints" | "memo">,
  isSelected: (constraint: string) => boolean,
  from: string,
  to: string,
): PcsCommand[] {
  return memo(
    indexByValue,
    constraints,
  )([from])
    .filter(({ id }) => isSelected(id))
    .flatMap(({ id, element }) => {
      const xml = renderXml(mapResourceIds(element, (name) => (name === from ? to : name)));
      return xml === renderXml(element) ? [] : [replaceConstraint(id, xml)];
    });
}

/** Indexes constraints by the value of every attribute, including those of nested elements. */
function indexByValue(constraints: Cib["constraints"]): Lookup<Cib["constraints"][number]> {
  return indexBy(constraints, ({ element }) =>
    [element, ...descendants(element)].flatMap(({ attributes }) => Object.values(attributes)),
  );
}

/** Pacemaker's defaults for these meta attributes of a clone. */
const cloneMetaDefaults: Readonly<Record<string, string>> = { promotable: "false", "globally-unique": "false" };

/**
 * Checks that the clone can be created or updated as declared.
 *
 * @param isManaged whether the clone was declared before or is being adopted with `adopt: "update"`, so that different
 *   meta attributes are no conflict
 * @param allowMissingContent whether the primitive or group to clone may still be created later in this run
 * @throws PacemakerError (conflict) that lists every problem
 */
export function assertNoCloneConflict(
  cib: Cib,
  { id, content, meta }: DeclaredClone,
  isManaged: boolean,
  allowMissingContent = false,
): void {
  const existing = cib.clones.get(id);
  const elementWithId = cib.ids.get(id);
  const resource = cib.primitives.get(content) ?? cib.groups.get(content);
  const group = cib.primitives.get(content)?.group;
  const hasOtherParent = resource?.parent && resource.parent.id !== id;
  const isFixedByMasterTag = (name: string) =>
    name === "promotable" && existing !== undefined && elementNameOf(existing) === "master";
  const different = Object.entries(meta).filter(
    ([name, value]) => !sameValue(name, existing?.meta[name] ?? cloneMetaDefaults[name], value),
  );
  const problems = [
    ...(!existing && elementWithId !== undefined
      ? [`the cluster's configuration already uses this id for a <${elementWithId}>`]
      : []),
    ...(existing && existing.content !== content
      ? [`the clone ${id} contains ${existing.content}, but the program declares ${content}: choose another resourceId`]
      : []),
    ...(!resource && !allowMissingContent
      ? [`${content} is not a resource or group in the cluster's configuration`]
      : []),
    ...(hasOtherParent ? [cloneOrBundleProblem(resource) ?? ""] : []),
    ...(group !== undefined ? [`${content} is a member of the group ${group}: clone the group instead`] : []),
    ...different
      .filter(([name]) => isFixedByMasterTag(name))
      .map(() => `it is a legacy <master> element, which is always promotable: set promotable to true`),
    ...(existing && !isManaged
      ? different
          .filter(([name]) => !isFixedByMasterTag(name))
          .map(
            ([name, value]) =>
              `its ${describeDifference(name, existing.meta[name], value)} (adopt: "update" changes it)`,
          )
      : []),
    // A promotable or globally unique clone behaves differently, so it is only adopted if the program declares that
    // setting.
    ...(existing && !isManaged
      ? ["promotable", "globally-unique"]
          .filter(
            (name) =>
              !(name in meta) && existing.meta[name] !== undefined && !sameValue(name, existing.meta[name], "false"),
          )
          .map((name) => `its ${name} is ${existing.meta[name]}, but the program declares none`)
      : []),
  ];
  assertNoProblems(`${id} cannot be configured as the declared clone`, problems);
}
