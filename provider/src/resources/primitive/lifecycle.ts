/**
 * The handlers that FloatingIp, Primitive and StonithDevice share. Each of these types manages one primitive in the
 * CIB.
 */
import { isDeepStrictEqual } from "node:util";
import { observeRecent, observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { Plan } from "../../pacemaker/transaction/plan";
import type { CommonInputs } from "../../engine/manifest/inputs";
import { cleanUpBlocked, recordAppliedMember, prepareMember, cleanUpAfterChange } from "../../engine/changes/member";
import { awaitHandover, withoutReleasingResources, type HandoverRequest } from "../../engine/changes/handover";
import { assertAddressChangeable } from "../../engine/changes/heldAddress";
import { withProbedAddressStopped } from "../../engine/changes/probedAddress";
import { completeTakeover } from "../../engine/changes/takeover";
import { restoreOrphan } from "../../engine/changes/orphans";
import { removeMember } from "../../engine/changes/marks/abandonedGroup";
import { restorePrimitiveCommands } from "../../engine/changes/marks/restore";
import { waitForClone } from "../../engine/waits/clone";
import { waitForStart, type StartedResources } from "../../engine/waits/start";
import { waitForMember } from "../../engine/waits/hotStandby";
import { warmUpConnections } from "../../engine/preview/warmUp";
import { transact } from "../../pacemaker/transaction/transact";
import { refusedChange } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import {
  planPrimitive,
  planRecreateForDeletion,
  adoptedPrimitiveBaseline,
  type DeclaredPrimitive,
} from "../../pacemaker/plan/primitive";
import { previewPrimitiveChange } from "../../engine/preview/resourcePreview";
import { keepsSpellings, recordExactOptions, type OptionsState } from "./optionSpellings";
import {
  isReplacedInSameGroup,
  replacedId,
  previousIfSameObject,
  withoutReplaced,
} from "../../engine/lifecycle/replacements";
import { restoreHotStandbyCommands } from "../group/hotStandby";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Applied, ChangeRequest, Request, ResourceType, FamilyMembers } from "../../engine/lifecycle/resourceType";
import { ownClone, withClone } from "../../engine/manifest/queries";
import { withStartBlockers } from "../../engine/changes/marks/startBlockers";
import { primitiveTraits } from "../../pacemaker/model/traits";
import { isPackageFile } from "../../pacemaker/model/files";
import { agentPaths } from "./agentPaths";

export interface PrimitiveInputs extends CommonInputs, HandoverRequest {
  resourceId: string;
  options?: OptionsState["options"];
  group?: string;
  adopt?: "update";
  /** Only for types whose agent is an input. Changing it replaces the resource. */
  agent?: string;
}

/** The parts of the lifecycle that differ between resource types. */
interface PrimitiveHooks<Inputs> {
  /** Converts the inputs to the primitive that they declare. */
  readonly toDeclaredPrimitive: (inputs: Inputs) => DeclaredPrimitive;
  /**
   * Checks the inputs against the other objects in the CIB.
   *
   * @param previous the stored inputs, or undefined if the resource is new or is being replaced
   * @throws PacemakerError if another object conflicts with the inputs.
   */
  readonly assertNoConflict?: (cib: Cib, inputs: Inputs, previous: Inputs | undefined) => void;
  /** The part of the preflight check that queries the nodes. */
  readonly checkOnNodes?: (session: ClusterSession, observation: Observation, inputs: Inputs) => Promise<void>;
  /** Returns the node on which a new resource runs already, and is taken over without a stop. */
  readonly findServingNode?: (session: ClusterSession, cib: Cib, inputs: Inputs) => Promise<string | undefined>;
  /** Returns further commands for the transaction that creates or updates the primitive. */
  readonly planBeside?: (cib: Cib, inputs: Inputs, previous: Inputs | undefined) => PcsCommand[];
  /** Checks that the resource works after it has started. */
  readonly checkHealth?: (
    session: ClusterSession,
    inputs: Inputs,
    started: StartedResources | undefined,
  ) => Promise<void>;
}

interface SharedOutputs {
  activeNode?: string;
  exactOptions?: true;
}

/** Returns every required handler except `read` for a resource type that manages one primitive. */
export function primitiveLifecycle<Inputs extends PrimitiveInputs>(
  hooks: PrimitiveHooks<Inputs>,
): Pick<ResourceType<Inputs, SharedOutputs>, FamilyMembers> {
  return {
    traits: primitiveTraits,
    preflight: (request) => preflightPrimitive(hooks, request),
    apply: (request) => applyPrimitive(hooks, request),
    previewChange: (request) => previewPrimitive(hooks, request),
    awaitReady: (request) => {
      const { session, inputs } = request;
      // A group completes the takeover of its members.
      return completeTakeover(session, inputs.resourceId, inputs.group === undefined ? [inputs.resourceId] : [], {
        check: async (started) => hooks.checkHealth?.(session, inputs, started),
        awaitReady: () => awaitPrimitiveReady(hooks, request),
      });
    },
    // Only the group reports the node of its members. Otherwise every failover would change each member's state.
    placedResources: ({ resourceId, group }) => (group === undefined ? [resourceId] : []),
    delete: ({ session, state, isRollback }) =>
      deleteDeclaredPrimitive(session, hooks.toDeclaredPrimitive(state), willMemberReturn(session, state, isRollback)),
  };
}

/**
 * Returns the previous declaration, against which the plan finds the attributes to change or remove. It is undefined for
 * a new resource, unless that may update an existing primitive (`adopt: "update"`).
 */
function baselineOf<Inputs extends PrimitiveInputs>(
  toDeclaredPrimitive: PrimitiveHooks<Inputs>["toDeclaredPrimitive"],
  inputs: Inputs,
  previous: Inputs | undefined,
) {
  if (previous) return { ...toDeclaredPrimitive(previous), keepsSpellings: keepsSpellings(previous) };
  return inputs.adopt === "update" ? adoptedPrimitiveBaseline : undefined;
}

async function preflightPrimitive<Inputs extends PrimitiveInputs>(
  { toDeclaredPrimitive, assertNoConflict = () => undefined, checkOnNodes }: PrimitiveHooks<Inputs>,
  { session, inputs, previous }: ChangeRequest<Inputs, Inputs | undefined>,
): Promise<void> {
  if (checkOnNodes && !previous) warmUpConnections(session);
  const observation = await observeShared(session);
  const previousOfSameObject = previousIfSameObject(inputs, previous);
  if (previous && !previousOfSameObject) assertNotReplacedInClone(observation.cib, previous.resourceId);
  const cib = withoutReplaced(observation.cib, inputs, previous);
  assertNoConflict(withoutReleasingResources(session, cib, inputs), inputs, previousOfSameObject);
  planPrimitive(
    cib,
    withClone(session.program, cib, inputs.resourceId, toDeclaredPrimitive(inputs)),
    baselineOf(toDeclaredPrimitive, inputs, previousOfSameObject),
  );
  await checkOnNodes?.(session, observation, inputs);
}

/**
 * In a dry run, the package's own agent may not be installed yet, and pcs would refuse it. The scheduler treats a new
 * resource in the same way with any agent.
 */
function withStandInAgent(cib: Cib, wanted: DeclaredPrimitive): DeclaredPrimitive {
  const needsStandIn = !cib.primitives.has(wanted.id) && wanted.agents.flatMap(agentPaths).some(isPackageFile);
  return needsStandIn ? { ...wanted, agents: ["ocf:pacemaker:Dummy"], options: {} } : wanted;
}

async function applyPrimitive<Inputs extends PrimitiveInputs>(
  { toDeclaredPrimitive, assertNoConflict = () => undefined, findServingNode, planBeside }: PrimitiveHooks<Inputs>,
  { session, inputs, previous, planMarks }: ChangeRequest<Inputs, (Inputs & SharedOutputs) | undefined>,
): Promise<Applied<SharedOutputs>> {
  const observation = await awaitHandover(session, inputs);
  const { status } = observation;
  const declared = {
    ...toDeclaredPrimitive(inputs),
    servingNode: await findServingNode?.(session, observation.cib, inputs),
  };
  const plan: Plan = (current, createdInBatch) => {
    const { cib } = current;
    assertNoConflict(cib, inputs, previous);
    const wanted = withStartBlockers(session, cib, inputs, declared, createdInBatch);
    const commands = planPrimitive(
      cib,
      session.isShadow ? withStandInAgent(cib, wanted) : wanted,
      baselineOf(toDeclaredPrimitive, inputs, previous),
    );
    assertAddressChangeable(current, wanted, previous && toDeclaredPrimitive(previous));
    return commands;
  };
  // Plan once and discard the result, so that a conflict throws before any resource is stopped.
  plan(observation, new Set());
  await prepareMember(session, inputs, previous);
  const commit = () =>
    transact(
      session,
      inputs.resourceId,
      (current, createdInBatch) => [
        ...plan(current, createdInBatch),
        ...(planBeside?.(current.cib, inputs, previous) ?? []),
        ...restorePrimitiveCommands(session, current.cib, inputs, createdInBatch, replacedId(session, inputs)),
        ...restoreHotStandbyCommands(session, current.cib, inputs, createdInBatch),
      ],
      { group: inputs.group, makes: inputs.resourceId, planMarks },
    );
  const { cib: before } = await withProbedAddressStopped(
    session,
    observation,
    toDeclaredPrimitive(inputs),
    plan,
    commit,
  );
  await cleanUpAfterChange(session, inputs.resourceId, status);
  await cleanUpBlocked(session, status, [inputs.resourceId]);
  return {
    ...(await recordAppliedMember(session, before, inputs)),
    ...recordExactOptions(session, before.primitives.get(inputs.resourceId), inputs, previous),
  };
}

async function previewPrimitive<Inputs extends PrimitiveInputs>(
  { toDeclaredPrimitive }: PrimitiveHooks<Inputs>,
  {
    session,
    inputs,
    previous,
    isReplacement,
  }: ChangeRequest<Inputs, Inputs & SharedOutputs> & { isReplacement: boolean },
): Promise<void> {
  // Preview the change as if the resource stayed in its old group. The effect of a move between groups appears in
  // the preview of the whole program.
  const { group } = previous;
  const inputsInOldGroup = { ...inputs };
  if (group === undefined) delete inputsInOldGroup.group;
  else inputsInOldGroup.group = group;
  const hasMoved = group !== inputs.group;
  if (hasMoved && isDeepStrictEqual(toDeclaredPrimitive(inputsInOldGroup), toDeclaredPrimitive(previous))) return;
  await previewPrimitiveChange(session, previous.resourceId, isReplacement, ({ cib, status }) => {
    assertAddressChangeable({ cib, status }, toDeclaredPrimitive(inputs), toDeclaredPrimitive(previous));
    const commands = planPrimitive(
      cib,
      withClone(
        session.program,
        cib,
        inputs.resourceId,
        toDeclaredPrimitive(cib.primitives.has(previous.resourceId) ? inputsInOldGroup : inputs),
      ),
      baselineOf(toDeclaredPrimitive, inputs, previous),
    );
    return { commands };
  });
}

async function awaitPrimitiveReady<Inputs extends PrimitiveInputs>(
  { checkHealth }: PrimitiveHooks<Inputs>,
  { session, inputs }: Request<Inputs>,
): Promise<SharedOutputs> {
  const { resourceId, group } = inputs;
  const { cib } = await observeRecent(session);
  const ownCloneIn = (currentCib: Cib) => ownClone(session.program, currentCib.primitives.get(resourceId));
  const clone = ownCloneIn(cib);
  if (clone !== undefined) {
    await waitForClone(session, clone);
    return {};
  }
  const started =
    group === undefined
      ? // In a program in another language, a Clone may take the resource over during the wait. The Clone then waits for the instances itself.
        await waitForStart(session, resourceId, (currentCib) =>
          ownCloneIn(currentCib) === undefined ? [resourceId] : [],
        )
      : await waitForMember(session, resourceId, group);
  await checkHealth?.(session, inputs, started);
  return group === undefined && started ? { activeNode: started.node } : {};
}

/**
 * Whether a group member that is being deleted will be created again or replaced, so that the members after it must
 * wait for that.
 */
export function willMemberReturn(
  session: ClusterSession,
  state: CommonInputs & { readonly group?: string },
  isRollback: boolean,
): boolean {
  return isReplacedInSameGroup(session, state) || (isRollback && session.journal.groups.hasPosition(state));
}

/**
 * Deletes a primitive from the cluster. It also stops an orphan: a primitive that still runs after it was removed from
 * the CIB.
 *
 * @param isReplaced whether the primitive, or a replacement for it, is created next
 */
export async function deleteDeclaredPrimitive(
  session: ClusterSession,
  primitive: DeclaredPrimitive,
  isReplaced: boolean,
): Promise<void> {
  const { id, group, clone } = primitive;
  await restoreOrphan(session, id, (cib) => planRecreateForDeletion(cib, primitive));
  await removeMember(session, id, group, clone, isReplaced);
}

/**
 * Throws if the primitive is in a clone. A replacement deletes the primitive first, and a clone cannot be empty. Pulumi
 * does not delete the clone first either, even if the clone is replaced too.
 */
function assertNotReplacedInClone(cib: Cib, id: string): void {
  const parent = cib.primitives.get(id)?.parent;
  if (parent?.kind === "clone")
    throw refusedChange(
      `${id} is in the clone ${parent.id}, and cannot be replaced while it is cloned. Remove the clone from the program first, then add it ` +
        `back with the new agent in a second run.`,
    );
}
