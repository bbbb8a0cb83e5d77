/** Writes the owner marks of what a stack creates, keeps them up to date with its name, and removes them. */
import { transact } from "../../pacemaker/transaction/transact";
import type { Inputs, Properties } from "../manifest/inputs";
import type { Part } from "../manifest/typeFacts";
import { isMarkedBy, markedIds, objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import { parseBoolean } from "../../pacemaker/model/values";
import { removeClusterMarks, writeClusterMarks, type PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../session/clusterSession";
import { messageOf } from "./boundary";
import { partsOf, readMarkedCib, stackNames } from "./ownedParts";
import { isBeingReplaced } from "./replacements";
import type { Applied, ChangeRequest, ResourceType } from "./resourceType";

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
