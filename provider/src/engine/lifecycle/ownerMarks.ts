/** Finds which stack owns each part of a resource, and writes and removes the owner marks. See pacemaker/marks/owner.ts. */
import { transact } from "../../pacemaker/transaction/transact";
import type { Inputs, Properties } from "../manifest/inputs";
import type { Part } from "../manifest/typeFacts";
import { isMarkedBy, markedIds, objectMark, ownerOf, namedMark } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import { parseBoolean } from "../../pacemaker/model/values";
import { removeClusterMarks, writeClusterMarks, type PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../session/clusterSession";
import { messageOf } from "./boundary";
import { isBeingReplaced } from "./replacements";
import type { Applied, ChangeRequest, ResourceType } from "./resourceType";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { describeResource } from "../manifest/manifest";
import { stagedMark } from "../../pacemaker/model/markNames";

const writeMarks = (parts: readonly Part[], stack: string): PcsCommand[] =>
  parts.length === 0 ? [] : [writeClusterMarks(Object.fromEntries(parts.map(({ mark }) => [mark, stack])))];

/** An ACL may let a user create resources, and forbid the marks. They must then not take the change down with them. */
export const hasAcls = (cib: Cib): boolean =>
  parseBoolean(unconditionalValues(propertySets(cib))["enable-acl"] ?? "") === true;

/**
 * Calls the type's `apply`, and marks the parts that it creates. A mark is written in the transaction that creates its
 * object. The marks of files, and of a constraint that its predecessor's delete has written, follow afterwards.
 *
 * @param before the CIB before the change
 */
export async function applyAndMark(
  type: ResourceType,
  request: ChangeRequest<Inputs, Inputs | undefined>,
  before: Cib,
): Promise<Applied<Properties>> {
  const { session, inputs, previous } = request;
  const { stack } = session.deployment;
  if (stack === undefined || session.isShadow) return type.apply(request);
  const absentParts = (cib: Cib): Part[] => partsOf(type, cib, inputs).filter(({ exists }) => !exists);
  const isSeparate = before.memo(hasAcls, before);
  const planMarks = isSeparate ? undefined : (cib: Cib): PcsCommand[] => writeMarks(absentParts(cib), stack);
  const applied = await type.apply({ ...request, planMarks });
  const isCreated = !previous && !applied.existed;
  const remaining = [
    ...(isSeparate ? absentParts(before) : []),
    ...(isCreated ? partsOf(type, before, inputs).filter(({ exists }) => exists) : []),
  ];
  if (remaining.length > 0)
    await changeMarks(session, inputs, (cib) =>
      // Another stack may have created and marked the object in the meantime.
      writeMarks(
        remaining.filter(({ mark }) => ownerOf(cib, mark) === ownerOf(before, mark)),
        stack,
      ),
    );
  const declared = new Set(partsOf(type, before, inputs).map(({ mark }) => mark));
  if (previous && partsOf(type, before, previous).some(({ mark }) => !declared.has(mark)))
    await releaseMarks(session, type, previous, declared);
  return applied;
}

/**
 * Removes this stack's marks from the parts that a resource no longer declares. What stays in the cluster then has no
 * owner. The marks of objects that are gone, for example because an operator has deleted them, are removed too.
 *
 * @param declared the marks of the parts that the resource still declares after an update
 */
export async function releaseMarks(
  session: ClusterSession,
  type: ResourceType,
  state: Inputs,
  declared: ReadonlySet<string> = new Set(),
): Promise<void> {
  const names = stackNames(session, type, state);
  if (names.length === 0) return;
  const claimed = session.program.claimedElsewhere(`${type.name} ${state.resourceId}`);
  // During a replacement or an update, other objects may be gone for a moment only.
  const isFinal = declared.size === 0 && !isBeingReplaced(session, state);
  const plan = (cib: Cib): PcsCommand[] => {
    const parts = partsOf(type, cib, state).filter(({ name, mark }) => !declared.has(mark) && !claimed.has(name));
    const gone = isFinal ? markedIds(cib).filter((id) => !cib.ids.has(id)) : [];
    const marks = [...parts.map(({ mark }) => mark), ...gone.map(objectMark)].filter((mark) =>
      isMarkedBy(cib, mark, names),
    );
    return marks.length === 0 ? [] : [removeClusterMarks([...new Set(marks)])];
  };
  const cib = await readMarkedCib(session, type).catch(() => undefined);
  if (cib && plan(cib).length > 0) await changeMarks(session, state, plan);
}

/** Whether the state was written under another name of the stack, so that its marks need an update. */
export function hasFormerStackName({ deployment: { stack } }: ClusterSession, state: Properties): boolean {
  return stack !== undefined && state.__stack !== undefined && state.__stack !== stack;
}

/**
 * Writes the stack's present name into the marks that have its former one.
 *
 * @throws PacemakerError if that fails. The state then keeps the former name, by which the stack recognizes its marks.
 */
export async function renameMarks(session: ClusterSession, type: ResourceType, state: Inputs): Promise<void> {
  if (!hasFormerStackName(session, state)) return;
  await transact(session, `rename the owner of ${state.resourceId}`, ({ cib }) =>
    writeMarks(
      partsOf(type, cib, state).filter(({ mark }) => ownerOf(cib, mark) === state.__stack),
      session.deployment.stack!,
    ),
  );
}

/** Changes the marks of parts that have been created or deleted. That change stands, so a failure is only a warning. */
async function changeMarks(
  session: ClusterSession,
  { resourceId }: Inputs,
  plan: (cib: Cib) => PcsCommand[],
): Promise<void> {
  await transact(session, `mark ${resourceId}`, ({ cib }) => plan(cib)).catch((error: unknown) =>
    session.reporter.warn(resourceId, `its owner mark could not be changed: ${messageOf(error)}`),
  );
}

// Finds what a resource has in the cluster, and which stack owns each part. See pacemaker/marks/owner.ts.

/** A part that another stack has created. */
export interface ForeignPart extends Part {
  readonly owner: string;
}

export function partsOf(type: ResourceType, cib: Cib, inputs: Inputs): readonly Part[] {
  const name = inputs.resourceId;
  if (type.declaredSettings) return type.declaredSettings(cib, inputs);
  if (type.outsideCib) return [{ name, mark: namedMark(type.name, name), exists: true }];
  const id = type.markedId?.(inputs) ?? name;
  return [{ name, mark: objectMark(id), exists: cib.ids.has(id) }];
}

/** Returns the resources in a group or a clone that the program declares too. It may also list those of other stacks. */
export function declaredContents({ program }: ClusterSession, type: ResourceType, cib: Cib, inputs: Inputs): Part[] {
  return describeResource(type, inputs)
    .contents.filter((id) => program.isDeclared(id) && cib.ids.has(id))
    .map((id) => ({ name: id, mark: objectMark(id), exists: true }));
}

/** Returns the stopped resources that the create or update of this one would start. */
export function waitingResources(cib: Cib, { resourceId }: Inputs): Part[] {
  return [...cib.primitives.values()]
    .filter(({ meta }) => meta[stagedMark] === resourceId)
    .map(({ id }) => ({ name: id, mark: objectMark(id), exists: true }));
}

/**
 * Returns the names under which this stack may have marked a resource: its present one, and the one in the state. They
 * differ after `pulumi stack rename` and `pulumi state move`. The list is empty outside of a stack, and for a `Cluster`,
 * which has marks of its own on the nodes.
 */
export function stackNames({ deployment }: ClusterSession, type: ResourceType, state: Properties = {}): string[] {
  return type.ownsConnection ? [] : [deployment.stack, state.__stack].filter((name) => typeof name === "string");
}

/** Returns the field of the state that records the stack's name. */
export function stackField({ deployment: { stack } }: ClusterSession, type: ResourceType): { __stack?: string } {
  return type.ownsConnection || stack === undefined ? {} : { __stack: stack };
}

/** Returns the parts whose mark has none of the names. */
export function foreignAmong(cib: Cib, parts: readonly Part[], names: readonly string[]): ForeignPart[] {
  return parts.flatMap((part) => {
    const owner = ownerOf(cib, part.mark);
    return owner === undefined || names.includes(owner) ? [] : [{ ...part, owner }];
  });
}

/** Returns the CIB with the marks. Files can be managed while Pacemaker is stopped, and the result is undefined then. */
export async function readMarkedCib(session: ClusterSession, type: ResourceType): Promise<Cib | undefined> {
  const read = observeShared(session).then(({ cib }) => cib);
  return type.outsideCib ? read.catch(() => undefined) : read;
}
