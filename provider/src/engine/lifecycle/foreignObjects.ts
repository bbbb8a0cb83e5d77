/** A stack may adopt what another stack has created. It neither changes nor deletes that, until it is handed over. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { indent } from "../../common/reporter";
import type { Inputs, Properties } from "../manifest/inputs";
import { handOverCommand, isMarkedBy, markedIds, objectMark } from "../../pacemaker/marks/owner";
import { findContainerAndDependents } from "../changes/marks/abandonedGroup";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterSession } from "../session/clusterSession";
import { isUnfinished } from "./changedInputs";
import {
  declaredContents,
  foreignAmong,
  partsOf,
  readMarkedCib,
  stackNames,
  waitingResources,
  applyAndMark,
  type ForeignPart,
} from "./ownerMarks";
import { predecessorOf } from "./replacements";
import type { Applied, ChangeRequest, ResourceType } from "./resourceType";

type Change = ChangeRequest<Inputs, Inputs | undefined>;

/**
 * Calls the type's `preflight`. For an object of another stack, it checks that the object is as declared.
 *
 * @param request its `previous` must be the state: the stored inputs lack the stack's former name
 */
export async function preflightAsOwner(type: ResourceType, request: Change): Promise<void> {
  const { foreign } = await reviewOwners(type, request);
  if (!foreign) return type.preflight(request);
  if (!type.outsideCib) await asAdoption(request, foreign, type.preflight);
}

/** Like `preflightAsOwner`, for an update whose inputs have passed the type's `preflight` already. */
export async function assertMayUpdate(type: ResourceType, request: Change): Promise<void> {
  const { foreign } = await reviewOwners(type, request);
  if (foreign && !type.outsideCib) await asAdoption(request, foreign, type.preflight);
}

/** Calls the type's `apply`, and marks what that creates. An object of another stack is only adopted. */
export async function applyAsOwner(type: ResourceType, request: Change): Promise<Applied<Properties>> {
  const { cib, foreign } = await reviewOwners(type, request);
  if (!cib) return type.apply(request);
  const applied = foreign
    ? await asAdoption(request, foreign, (adoption) => type.apply({ ...adoption, planMarks: refuseCommands(adoption) }))
    : await applyAndMark(type, request, cib);
  // A delete of files must know their owner also while Pacemaker is stopped.
  const outputs = type.outsideCib && { outputs: { ...applied.outputs, __otherOwner: foreign?.owner } };
  return { ...applied, ...outputs, isForeign: foreign !== undefined };
}

/**
 * Whether a resource that Pulumi deletes belongs to another stack, and must stay. That is reported. It also records the
 * other objects and settings that stay, because the delete of a group, a constraint or a setting has to respect them.
 */
export async function staysWithOwner(session: ClusterSession, type: ResourceType, state: Inputs): Promise<boolean> {
  const names = stackNames(session, type, state);
  if (names.length === 0) return false;
  const cib = await readMarkedCib(session, type);
  if (!cib) {
    const owner = state.__otherOwner;
    if (typeof owner === "string") session.reporter.warn(state.resourceId, describeLeft(owner));
    return typeof owner === "string";
  }
  const foreign = foreignAmong(cib, partsOf(type, cib, state), names);
  const foreignIds = markedIds(cib).filter((id) => !isMarkedBy(cib, objectMark(id), names));
  session.program.recordForeign([...foreignIds, ...foreign.map(({ name }) => name)]);
  for (const part of foreign.filter(({ exists }) => exists))
    session.reporter.warn(
      state.resourceId,
      `${subjectOf(state, part)}${describeLeft(part.owner)} To delete it from this stack, declare it again. ${describeHandOver(names, part)}`,
    );
  return foreign.length > 0 && !type.declaredSettings;
}

/**
 * A replacement stops the members that follow a resource, until its group has taken it back.
 *
 * @throws PacemakerError (conflict) if the group or one of these members belongs to another stack.
 */
export async function assertMayReplace(session: ClusterSession, type: ResourceType, state: Inputs): Promise<void> {
  const names = stackNames(session, type, state);
  if (names.length === 0 || type.outsideCib || type.hasCibId === false) return;
  const { cib } = await observeShared(session);
  const { container, dependents } = findContainerAndDependents(cib, state.resourceId);
  const ids = [...(container ? [container.id] : []), ...dependents];
  const [part] = foreignAmong(
    cib,
    ids.map((id) => ({ name: id, mark: objectMark(id), exists: true })),
    names,
  );
  if (part)
    throw new PacemakerError(
      "conflict",
      `${state.resourceId}: it was not replaced, because that changes ${part.name}. ${describeRefusal(names, state, part)}`,
    );
}

/**
 * Finds out whether the resource's object or files belong to another stack, and warns of that for a new resource.
 *
 * @returns no CIB if marks do not apply
 * @throws PacemakerError (conflict) if the change would alter settings, files or contents that another stack owns.
 */
async function reviewOwners(
  type: ResourceType,
  request: Change,
): Promise<{ cib?: Cib; foreign?: ForeignPart | undefined }> {
  const { session, inputs, previous } = request;
  const names = stackNames(session, type, previous ?? predecessorOf(session, inputs));
  const cib = names.length > 0 ? await readMarkedCib(session, type) : undefined;
  if (!cib) return {};
  const hasState = previous?.resourceId === inputs.resourceId;
  const foreignOf = (declared: Inputs): ForeignPart[] =>
    foreignAmong(cib, partsOf(type, cib, declared), names).filter(({ exists }) => exists);
  const former = hasState ? foreignOf(previous) : [];
  // A group that changes its standby mode becomes another object, and gives up the former one.
  const foreign = [...foreignOf(inputs), ...(type.declaredSettings ? [] : former)];
  const altered = await findAlteredPart(type, request, cib, foreign, names);
  if (altered) throw new PacemakerError("conflict", `${inputs.resourceId}: ${describeRefusal(names, inputs, altered)}`);
  if (!hasState && !session.pulumi.previewWasShown())
    for (const part of foreign)
      session.reporter.warn(
        inputs.resourceId,
        `${subjectOf(inputs, part)}belongs to the stack ${part.owner}. This stack can adopt it, but will neither change nor delete it. ` +
          describeHandOver(names, part),
      );
  if (!type.declaredSettings) return { cib, foreign: foreign[0] };
  // An update must not remove a setting that it no longer declares, if that has been handed to another stack.
  session.program.recordForeign(former.map(({ name }) => name));
  return { cib };
}

/** Returns a part of another stack that the change would alter, and that the type's own adoption would not refuse. */
async function findAlteredPart(
  type: ResourceType,
  { session, inputs }: Change,
  cib: Cib,
  foreign: readonly ForeignPart[],
  names: readonly string[],
): Promise<ForeignPart | undefined> {
  if (foreign.length === 0) {
    const waiting = type.traits.constrains ? waitingResources(cib, inputs) : [];
    return foreignAmong(cib, [...declaredContents(session, type, cib, inputs), ...waiting], names).find(
      ({ name, owner }) => owner !== session.program.formerStacks.get(name),
    );
  }
  if (!type.outsideCib) return foreign.find(({ differs }) => differs);
  const current = await type.read({ session: session.withoutMessages(), state: inputs });
  return !current || isUnfinished(type, current) ? foreign[0] : undefined;
}

/** Runs a handler as for a new resource without `adopt`, so that it refuses an object that differs from the inputs. */
async function asAdoption<Result>(
  request: Change,
  part: ForeignPart,
  handler: (adoption: Change) => Promise<Result>,
): Promise<Result> {
  const inputs = { ...request.inputs };
  delete inputs.adopt;
  return handler({ ...request, inputs, previous: undefined }).catch((error: unknown) => {
    if (!(error instanceof PacemakerError) || error.kind !== "conflict") throw error;
    const refusal = describeRefusal([request.session.deployment.stack ?? String(inputs.__stack)], inputs, part);
    throw new PacemakerError("conflict", `${error.message}\n${inputs.resourceId}: ${refusal}`, error.host);
  });
}

/**
 * Returns a `planMarks` that refuses the transaction, which calls it only if it has commands. An object can be as
 * declared and still need one, such as the start of a resource that its owner has left waiting for its group.
 */
const refuseCommands =
  ({ inputs }: Change) =>
  (): never => {
    throw new PacemakerError("conflict", `${inputs.resourceId}: adopting it would change it in the cluster.`);
  };

/** Returns the start of a sentence about a part. It is empty for the resource itself, which the message names already. */
const subjectOf = ({ resourceId }: Inputs, { name }: ForeignPart): string => (name === resourceId ? "" : `${name} `);

const describeLeft = (owner: string): string =>
  `is left as it is in the cluster, because it belongs to the stack ${owner}.`;

function describeRefusal(names: readonly string[], inputs: Inputs, part: ForeignPart): string {
  return (
    `${subjectOf(inputs, part)}belongs to the stack ${part.owner}, so this stack cannot change it, whatever adopt is set to. ` +
    describeHandOver(names, part)
  );
}

function describeHandOver([stack]: readonly string[], { mark }: ForeignPart): string {
  return `To hand it over to this stack, run on a node:\n${indent(handOverCommand(mark, stack!))}`;
}
