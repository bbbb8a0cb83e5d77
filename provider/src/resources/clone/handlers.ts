/** The Clone resource type, which runs a primitive or a group (its "content") on several nodes. */
import type { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import { observeRecent, observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { Plan } from "../../pacemaker/transaction/plan";
import { cleanUpFailures, cleanUpFailedInstances, cleanUpBlocked } from "../../engine/changes/member";
import { abandonContainer, reclaimContainer } from "../../engine/changes/marks/abandonedGroup";
import { convertToDisabledCommands } from "../../engine/changes/leaveGroup";
import { restoreContainerCommands, markDependentsDirty } from "../../engine/changes/marks/restore";
import { holdDependents } from "../../engine/changes/marks/holdDependents";
import { warnAboutLostReferences } from "../../engine/changes/references";
import { withStoppedResourcesInError, stopResources, waitForDependentDeletes } from "../../engine/changes/stop";
import { waitForClone, findCloneInstances, findMisconfiguredProbes } from "../../engine/waits/clone";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { waitForStart } from "../../engine/waits/start";
import { previewChange } from "../../engine/preview/changePreview";
import { transact } from "../../pacemaker/transaction/transact";
import { refusedChange } from "../../common/errors";
import { clonedPrimitives, type Cib } from "../../pacemaker/model/cib";
import { isDisabled, hasStagedMark, releaseHeldStoppedCommands } from "../../pacemaker/marks/staged";
import { idsWaitingFor } from "../../pacemaker/marks/waiting";
import { setAttributes } from "../../pacemaker/model/cibEdits";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import { planClone, planCloneDeletion, assertNoCloneConflict, type DeclaredClone } from "../../pacemaker/plan/clone";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { CloneArgs, CloneOutputs } from "./clone";
import { maxDisruptionSchema, objectSchema } from "../commonSchema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { asStrings, attributes, flag, id } from "../../engine/lifecycle/schema";
import {
  isBeingReplaced,
  replacedId,
  previousIfSameObject,
  withoutReplaced,
} from "../../engine/lifecycle/replacements";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../engine/changes/dependencies";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { keptResourcesOf } from "../../engine/lifecycle/keptResources";
import { recordStartBlockers } from "../../engine/changes/marks/startBlockers";
import { isOwnOn } from "../../engine/manifest/queries";
import { cloneTraits } from "../../pacemaker/model/traits";

const schema = inputsOf<CloneArgs<pulumi.Input<string>>>()({
  ...objectSchema,
  ...maxDisruptionSchema,
  resource: id,
  promotable: flag.optional(),
  unique: flag.optional(),
  meta: attributes({
    promotable: `use the input "promotable"`,
    "globally-unique": `use the input "unique"`,
    "target-role": `an operator decides whether the clone runs ("pcs resource disable", "pcs resource enable")`,
  }).optional(),
});

type Inputs = z.output<typeof schema>;

/** The outputs, and the state fields that are not public. */
interface CloneState extends CloneOutputs {
  /** Whether the program declared the cloned resource when the clone was last created or updated. */
  contentIsDeclared?: boolean;
}

export const clone = define<CloneState>()({
  name: "clone",
  schema,
  traits: cloneTraits,

  async preflight({ session, inputs, previous }) {
    const { cib: currentCib } = await observeShared(session);
    const previousOfSameObject = previousIfSameObject(inputs, previous);
    const cib = withoutReplaced(currentCib, inputs, previous);
    assertNoCloneConflict(
      cib,
      toDeclaredClone(inputs),
      baselineOf(inputs, previousOfSameObject) !== undefined,
      !cib.ids.has(inputs.resource),
    );
    const isNew = !previousOfSameObject && !currentCib.clones.has(inputs.resourceId);
    // Pulumi calls only `check` when it previews a new resource, so the effect of a new clone is previewed here.
    if (isNew && clonedPrimitives(cib, inputs.resource).length > 0 && !session.pulumi.previewWasShown())
      await previewCloneChange(session, inputs, baselineOf(inputs, undefined));
  },

  async apply({ session, inputs, previous, planMarks }) {
    const { resourceId, resource } = inputs;
    const { status } = await waitForContent(session, inputs);

    const plan: Plan = ({ cib }, createdInBatch) => [
      ...planClone(
        cib,
        toDeclaredClone(inputs),
        baselineOf(inputs, previous),
        recordStartBlockers(session, cib, [resourceId, resource], createdInBatch),
        isOwnOn(session.program, resource),
      ),
      ...restoreContainerCommands(session, cib, resourceId, replacedId(session, inputs), createdInBatch),
    ];
    const { cib: before } = await transact(session, resourceId, plan, { makes: resourceId, planMarks });
    // Plan again: another process may have created a related object, such as a constraint on the clone, at the same
    // time. Neither transaction would then have seen the other and started the content.
    await transact(session, `start the resources waiting for ${resourceId}`, plan);
    session.journal.startBlockers.recordWritten(resourceId);
    const { cib, status: statusAfter } = await observeRecent(session);
    await reclaimContainer(session, cib.clones.get(resourceId));
    const content = clonedPrimitives(cib, resource);
    await cleanUpFailures(session, status, content);
    // Clean up probes that failed before the clone existed, or Pacemaker would not start it on any node.
    if (!before.clones.has(resourceId))
      for (const id of findMisconfiguredProbes(statusAfter, content)) await cleanUpResource(session, id);
    // Only an update retries failed instances. Adopting a clone leaves them as they are.
    if (previous) await cleanUpFailedInstances(session, status, content);
    await cleanUpBlocked(session, status, content);
    const isStaged = content.some((primitiveId) => hasStagedMark(cib.primitives.get(primitiveId)!));
    return {
      existed: before.clones.has(resourceId),
      isStaged,
      statusBefore: status,
      outputs: {
        // In a targeted run, Pulumi may not have checked the cloned resource, so the stored value is kept.
        contentIsDeclared:
          session.program.isDeclared(resource) || (session.pulumi.isTargeted() && previous?.contentIsDeclared === true),
        ...(isStaged ? { nodes: [], promotedNodes: [] } : {}),
      },
    };
  },

  async previewChange({ session, inputs, previous, isReplacement }) {
    if (!isReplacement) return previewCloneChange(session, inputs, toDeclaredClone(previous));
    // A simulation would show no difference, but Pulumi deletes the old clone before it creates the new clone.
    session.reporter.warn(
      inputs.resourceId,
      `replaces the clone ${previous.resourceId}: ${previous.resource} stops on every node, and starts again in the ` +
        `new one.`,
    );
  },

  blocksStart: ({ session, inputs: { resourceId } }) => session.journal.startBlockers.blocksStart(resourceId),

  async awaitReady({ session, inputs, applied }) {
    const { resourceId } = inputs;
    return waitForClone(session, resourceId, applied.statusBefore);
  },

  placedResources: () => [],

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const configured = cib.clones.get(state.resourceId);
    if (!configured) return undefined;
    const wanted = metaAttributesOf(state);
    const configuredMeta = readAttributes(configured.meta, wanted) ?? {};
    const readFlag = (declaredValue: boolean | undefined, name: string) =>
      declaredValue === undefined
        ? undefined
        : name in configuredMeta
          ? configuredMeta[name] === String(declaredValue)
            ? declaredValue
            : !declaredValue
          : undefined;
    return {
      ...state,
      resource: configured.content,
      promotable: readFlag(state.promotable, "promotable"),
      unique: readFlag(state.unique, "globally-unique"),
      meta: readAttributes(configured.meta, state.meta),
      ...findCloneInstances(status, clonedPrimitives(cib, configured.content)),
      // An interrupted delete may have left the content stopped and waiting for this clone.
      ...(idsWaitingFor(cib, state.resourceId).length > 0 ? { incomplete: true } : {}),
    };
  },

  async delete({ session, state, isRollback }) {
    const { resourceId } = state;
    await waitForDependentDeletes(session, resourceId);
    const { cib: initialCib } = await observeRecent(session);
    const configured = initialCib.clones.get(resourceId);
    if (!configured) return;
    const fate = contentFate(session, state);
    if (fate === "may stay" && !isRollback && !isDisabled(configured))
      return abandonContainer(session, resourceId, resourceId, { staying: [configured.content], uncertain: [] });
    const isOwn = isOwnOn(session.program, state.resource);
    const references = initialCib.references.filter(({ id }) => !isOwn(id));
    warnAboutLostReferences(session, { ...initialCib, references }, resourceId);
    // If an operator has disabled the clone, its content stays stopped after the delete.
    const wasDisabled = isDisabled(configured);
    if (wasDisabled) session.journal.removed.recordDisabled(resourceId);
    const content = (cib: Cib) => clonedPrimitives(cib, cib.clones.get(resourceId)?.content ?? "");
    // Stop all instances first. Otherwise it would be a matter of chance which instance becomes the uncloned resource.
    await withStoppedResourcesInError(session, content(initialCib), async () => {
      await stopResources(session, resourceId, content, resourceId);
      // Content that is about to be deleted or cloned again stays stopped. Other content runs alone, as after `pcs
      // resource unclone`.
      const staying = (cib: Cib) => (fate === "waits" ? [] : content(cib));
      const { cib } = await transact(session, `delete ${resourceId}`, (observation, createdInBatch) => {
        const { cib: current } = observation;
        markDependentsDirty(session, current, resourceId);
        return [
          ...holdDependents(session, observation, resourceId, createdInBatch),
          ...planCloneDeletion(current, resourceId, isOwn),
          // Start the content in the same transaction: if the run is interrupted after it, no later run would start
          // it.
          ...planContentRestart(current, state.resource, staying(current), wasDisabled),
        ];
      });
      const remaining = staying(cib);
      if (remaining.length > 0) await waitForStart(session, state.resource, remaining);
    });
  },
});

/**
 * Returns what happens to the cloned resource when its clone is deleted:
 * - "waits": it stays stopped until its own delete, or until the replacement clone exists.
 * - "runs alone": it is known to stay in the cluster without the clone.
 * - "may stay": Pulumi retains it, or may leave it out of this run.
 */
function contentFate(
  session: ClusterSession,
  state: Inputs & Partial<CloneState>,
): "waits" | "runs alone" | "may stay" {
  if (isBeingReplaced(session, state)) return "waits";
  if (session.program.isDeclared(state.resource)) return "runs alone";
  if (keptResourcesOf(state).retained.length > 0) return "may stay";
  if (state.contentIsDeclared !== true || session.pulumi.excludesCloneContent(state.resourceId)) return "runs alone";
  return session.pulumi.isTargeted() ? "may stay" : "waits";
}

/**
 * Returns the commands that start the primitives which were stopped for the clone's delete. If an operator had disabled
 * the clone, the commands leave the content disabled instead.
 */
function planContentRestart(
  cib: Cib,
  content: string,
  remaining: readonly string[],
  wasDisabled: boolean,
): PcsCommand[] {
  const staged = remaining.filter((primitiveId) => hasStagedMark(cib.primitives.get(primitiveId)!));
  if (!wasDisabled) return releaseHeldStoppedCommands(staged);
  const group = cib.groups.get(content);
  return group && staged.length > 0
    ? [
        ...setAttributes(cib, group, "meta_attributes", { "target-role": "Stopped" }),
        ...releaseHeldStoppedCommands(staged),
      ]
    : convertToDisabledCommands(cib, staged);
}

function previewCloneChange(
  session: ClusterSession,
  inputs: Inputs,
  before: Pick<DeclaredClone, "meta"> | undefined,
): Promise<void> {
  return previewChange(session, {
    what: inputs.resourceId,
    resources: [inputs.resource],
    step: ({ cib }) => ({ commands: planClone(cib, toDeclaredClone(inputs), before) }),
  });
}

function toDeclaredClone(inputs: Inputs): DeclaredClone {
  return { id: inputs.resourceId, content: inputs.resource, meta: metaAttributesOf(inputs) };
}

function metaAttributesOf({ meta, promotable, unique }: Inputs): Record<string, string> {
  return {
    ...asStrings(meta),
    ...(promotable === undefined ? {} : { promotable: String(promotable) }),
    ...(unique === undefined ? {} : { "globally-unique": String(unique) }),
  };
}

/** Returns the previous declaration. For a new clone, it is empty with `adopt: "update"`, and otherwise undefined. */
function baselineOf(inputs: Inputs, previous: Inputs | undefined): Pick<DeclaredClone, "meta"> | undefined {
  return previous ? toDeclaredClone(previous) : inputs.adopt === "update" ? { meta: {} } : undefined;
}

/** Waits until the cloned resource is in the CIB. Pulumi may be creating it concurrently. */
function waitForContent(session: ClusterSession, { resource, resourceId }: Inputs): Promise<Observation> {
  return waitForDependencies(
    session,
    (cib) => (clonedPrimitives(cib, resource).length > 0 ? [] : [resource]),
    (missing) =>
      refusedChange(
        `${resourceId}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds(session)} s to create the ` +
          `clone. Pass the resource itself (resource: web), so that it is created first, or fix the id.`,
      ),
  );
}
