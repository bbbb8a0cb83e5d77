/** Writes the owner marks of what a stack creates, keeps them up to date with its name, and removes them. */
import { transact } from "../cluster/transaction/transact";
import { ownerOf } from "../marks/owner";
import type { Cib } from "../model/cib";
import { propertySets, unconditionalValues } from "../model/settings";
import { parseBoolean } from "../model/values";
import { removeClusterMarks, writeClusterMarks, type PcsCommand } from "../pcs/commands";
import type { ClusterSession } from "../session/clusterSession";
import { messageOf } from "./boundary";
import { partsOf, readMarkedCib, stackNames } from "./ownedParts";
import type { Applied, ChangeRequest, Inputs, Part, Properties, ResourceType } from "./resourceType";

const writeMarks = (parts: readonly Part[], stack: string): PcsCommand[] =>
  parts.length === 0 ? [] : [writeClusterMarks(Object.fromEntries(parts.map(({ mark }) => [mark, stack])))];

/** An ACL may let a user create resources, and forbid the marks. They must then not take the change down with them. */
const hasAcls = (cib: Cib): boolean =>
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
  // A group that changes its standby mode exists before the change only as its previous inputs describe it.
  const absentParts = (cib: Cib): Part[] => {
    const existing = (previous ? partsOf(type, cib, previous) : []).filter(({ exists }) => exists);
    return partsOf(type, cib, inputs).filter(
      ({ exists, mark }) => !exists && !existing.some((one) => one.mark === mark),
    );
  };
  const isSeparate = before.memo(hasAcls, before);
  const planMarks = isSeparate ? undefined : (cib: Cib): PcsCommand[] => writeMarks(absentParts(cib), stack);
  const applied = await type.apply({ ...request, planMarks });
  const isCreated = !previous && !applied.existed;
  const remaining = [
    ...(isSeparate ? absentParts(before) : []),
    ...(isCreated ? partsOf(type, before, inputs).filter(({ exists }) => exists) : []),
  ];
  await changeMarks(session, inputs, remaining, (cib) =>
    // Another stack may have created and marked the object in the meantime.
    writeMarks(
      remaining.filter(({ mark }) => ownerOf(cib, mark) === ownerOf(before, mark)),
      stack,
    ),
  );
  if (previous) await releaseMarks(session, type, previous, inputs);
  return applied;
}

/**
 * Removes this stack's marks from the parts that a resource no longer declares. What stays in the cluster has no owner.
 *
 * @param next the inputs after an update
 */
export async function releaseMarks(
  session: ClusterSession,
  type: ResourceType,
  state: Inputs,
  next?: Inputs,
): Promise<void> {
  // Only settings come and go with an update.
  if (next && !type.declaredSettings) return;
  const names = stackNames(session, type, state);
  const cib = names.length > 0 ? await readMarkedCib(session, type) : undefined;
  if (!cib) return;
  const stillDeclared = new Set([
    ...(next ? partsOf(type, cib, next).map(({ name }) => name) : []),
    ...session.program.claimedElsewhere(`${type.name} ${state.resourceId}`),
  ]);
  const parts = partsOf(type, cib, state).filter(({ name }) => !stillDeclared.has(name));
  await changeMarks(session, state, markedBy(cib, parts, names), (current) => {
    const marks = markedBy(current, parts, names).map(({ mark }) => mark);
    return marks.length === 0 ? [] : [removeClusterMarks(marks)];
  });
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
    writeMarks(markedBy(cib, partsOf(type, cib, state), [String(state.__stack)]), session.deployment.stack!),
  );
}

function markedBy(cib: Cib, parts: readonly Part[], names: readonly string[]): Part[] {
  return parts.filter(({ mark }) => names.some((name) => name === ownerOf(cib, mark)));
}

/** Changes the marks of parts that have been created or deleted. That change stands, so a failure is only a warning. */
async function changeMarks(
  session: ClusterSession,
  { resourceId }: Inputs,
  parts: readonly Part[],
  plan: (cib: Cib) => PcsCommand[],
): Promise<void> {
  if (parts.length === 0) return;
  await transact(session, `mark ${resourceId}`, ({ cib }) => plan(cib)).catch((error: unknown) =>
    session.reporter.warn(resourceId, `its owner mark could not be changed: ${messageOf(error)}`),
  );
}
