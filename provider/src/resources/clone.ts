import type { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import {
  cleanUpFailures,
  tryEverywhere,
  freeLeftAlone,
} from "../operations/member";
import { abandon, reclaim } from "../operations/abandonedGroup";
import { leaveDisabled } from "../operations/leaveGroup";
import { keepRole, markDependentsDirty } from "../operations/restore";
import { holdDependents } from "../operations/holdDependents";
import { warnOfReferences } from "../operations/references";
import { sayingWhatStays, stopResources } from "../operations/stop";
import { untilItsTurn } from "../operations/deleteOrder";
import { cloneSettles, instancesOf } from "../cluster/await/clone";
import { startedOn } from "../cluster/await/start";
import { foretell } from "../preview/changePreview";
import {
  observeRecent,
  observeShared,
  type Observation,
} from "../cluster/cibReader";
import type { Plan } from "../cluster/transaction/changes";
import { transact } from "../cluster/transaction/transact";
import { PacemakerError } from "../common/errors";
import { clonedPrimitives, type Cib } from "../model/cib";
import {
  isDisabled,
  hasStagedMark,
  releaseHeldStoppedCommands,
} from "../model/staging";
import { idsWaitingFor } from "../model/waitingMark";
import { setAttributes } from "../model/cibEdits";
import type { PcsCommand } from "../pcs/commands";
import {
  planClone,
  planCloneDeletion,
  assertNoCloneConflict,
  type DeclaredClone,
} from "../plan/clone";
import { readAttributes } from "../plan/primitive";
import type { CloneArgs, CloneOutputs } from "../sdk/clone";
import { gateSchema, objectSchema } from "../lifecycle/commonSchema";
import { define, inputsOf } from "../lifecycle/define";
import { asStrings, attributes, flag, id } from "../lifecycle/schema";
import {
  isMadeAnew,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../lifecycle/replacements";
import { thereSeconds, untilThere } from "../operations/dependencies";
import type { ClusterSession } from "../session/clusterSession";
import { keptOf } from "../lifecycle/keptResources";
import { awaits } from "../operations/startBlockers";
import { isDeclared, isOwnOn } from "../manifest/queries";
import { cloneTraits } from "../manifest/traits";

const schema = inputsOf<CloneArgs<pulumi.Input<string>>>()({
  ...objectSchema,
  ...gateSchema,
  resource: id,
  promotable: flag.optional(),
  unique: flag.optional(),
  meta: attributes({
    promotable: `it is the input "promotable"`,
    "globally-unique": `it is the input "unique"`,
    "target-role": `whether it runs is the operator's to say ("pcs resource disable", "pcs resource enable")`,
  }).optional(),
});

type Inputs = z.output<typeof schema>;

/** In state, besides what it shows. */
interface Known extends CloneOutputs {
  /** Whether the program declared what it is of, when the clone was last made or changed. */
  contentIsDeclared?: boolean;
}

export const clone = define<Known>()({
  name: "clone",
  schema,
  traits: cloneTraits,

  async preflight({ session, inputs, previous }) {
    const { cib: seen } = await observeShared(session);
    const known = sameObject(inputs, previous);
    const cib = withoutReplaced(seen, inputs, previous);
    assertNoCloneConflict(
      cib,
      declared(inputs),
      last(inputs, known) !== undefined,
      !cib.ids.has(inputs.resource),
    );
    const isNew = !known && !seen.clones.has(inputs.resourceId);
    // Of a new one, Pulumi asks nothing else in preview.
    if (
      isNew &&
      clonedPrimitives(cib, inputs.resource).length > 0 &&
      !session.pulumi.previewWasShown()
    )
      await foretellChange(session, inputs, last(inputs, undefined));
  },

  async apply({ session, inputs, previous }) {
    const { resourceId, resource } = inputs;
    const { status } = await contentExists(session, inputs);

    const plan: Plan = ({ cib }, coming) => [
      ...planClone(
        cib,
        declared(inputs),
        last(inputs, previous),
        awaits(session, cib, [resourceId, resource], coming),
        isOwnOn(session.program, resource),
      ),
      ...keepRole(
        session,
        cib,
        resourceId,
        replacedId(session, inputs),
        coming,
      ),
    ];
    const { cib: before } = await transact(session, resourceId, plan, {
      makes: resourceId,
    });
    // Of what another process makes at the same moment, such as a constraint on it, neither has seen the other.
    await transact(session, `start what waits for ${resourceId}`, plan);
    session.journal.reconcile.startBlockers.delete(resourceId);
    const { cib } = await observeRecent(session);
    await reclaim(session, cib.clones.get(resourceId));
    const content = clonedPrimitives(cib, resource);
    await cleanUpFailures(session, status, content);
    // What is only taken over stays as it is.
    if (previous) await tryEverywhere(session, status, content);
    await freeLeftAlone(session, status, content);
    const waits = content.some((one) =>
      hasStagedMark(cib.primitives.get(one)!),
    );
    return {
      existed: before.clones.has(resourceId),
      isStaged: waits,
      statusBefore: status,
      outputs: {
        // A run with targets may not have asked about it.
        contentIsDeclared:
          isDeclared(session.program, resource) ||
          (session.pulumi.isTargeted() && previous?.contentIsDeclared === true),
        ...(waits ? { nodes: [], promotedNodes: [] } : {}),
      },
    };
  },

  async previewChange({ session, inputs, previous, isReplacement }) {
    if (!isReplacement)
      return foretellChange(session, inputs, declared(previous));
    // Pacemaker would see no difference between the two, but one goes before the other comes.
    session.reporter.warn(
      inputs.resourceId,
      `takes the place of the clone ${previous.resourceId}: ${previous.resource} stops on every node, and starts again in the ` +
        `new one.`,
    );
  },

  blocksStart: ({ session, inputs: { resourceId } }) =>
    session.journal.reconcile.startBlockers.has(resourceId),

  async awaitReady({ session, inputs, applied }) {
    const { resourceId } = inputs;
    return cloneSettles(session, resourceId, applied.statusBefore);
  },

  placedResources: () => [],

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const found = cib.clones.get(state.resourceId);
    if (!found) return undefined;
    const wanted = asMeta(state);
    const there = readAttributes(found.meta, wanted) ?? {};
    const flagOf = (given: boolean | undefined, name: string) =>
      given === undefined
        ? undefined
        : name in there
          ? there[name] === String(given)
            ? given
            : !given
          : undefined;
    return {
      ...state,
      resource: found.content,
      promotable: flagOf(state.promotable, "promotable"),
      unique: flagOf(state.unique, "globally-unique"),
      meta: readAttributes(found.meta, state.meta),
      ...instancesOf(status, clonedPrimitives(cib, found.content)),
      // A run that was to take it away may have ended in between.
      ...(idsWaitingFor(cib, state.resourceId).length > 0
        ? { incomplete: true }
        : {}),
    };
  },

  async delete({ session, state, isRollback: undoes }) {
    const { resourceId } = state;
    await untilItsTurn(session, resourceId);
    const { cib: seen } = await observeRecent(session);
    const found = seen.clones.get(resourceId);
    if (!found) return;
    const fate = contentFate(session, state);
    if (fate === "may stay" && !undoes && !isDisabled(found))
      return abandon(session, resourceId, resourceId, {
        staying: [found.content],
        uncertain: [],
      });
    const isOwn = isOwnOn(session.program, state.resource);
    const references = seen.references.filter(({ id }) => !isOwn(id));
    warnOfReferences(session, { ...seen, references }, resourceId);
    // Then what it was of stays stopped: the operator has not enabled that.
    const wasDisabled = isDisabled(found);
    if (wasDisabled) session.journal.removed.disabled.add(resourceId);
    const content = (cib: Cib) =>
      clonedPrimitives(cib, cib.clones.get(resourceId)?.content ?? "");
    // What is one resource on many nodes must not become one of them by chance.
    await sayingWhatStays(session, content(seen), async () => {
      await stopResources(session, resourceId, content, resourceId);
      // What goes too stays stopped until then, and what is not the program's is left as pcs would leave it.
      const staying = (cib: Cib) => (fate === "waits" ? [] : content(cib));
      const { cib } = await transact(
        session,
        `delete ${resourceId}`,
        (observation, coming) => {
          const { cib: now } = observation;
          markDependentsDirty(session, now, resourceId);
          return [
            ...holdDependents(session, observation, resourceId, coming),
            ...planCloneDeletion(now, resourceId, isOwn),
            // In this transaction already: a run that ends here leaves nobody who would start it.
            ...planStaying(now, state.resource, staying(now), wasDisabled),
          ];
        },
      );
      const stays = staying(cib);
      if (stays.length > 0) await startedOn(session, state.resource, stays);
    });
  },
});

/**
 * What becomes of the resource in a deleted clone. It "waits", stopped, for its own delete or for the next clone; it "runs alone"
 * if it is known to stay without the clone; and it "may stay" if Pulumi retains it or may leave it out of this run.
 */
function contentFate(
  session: ClusterSession,
  state: Inputs & Partial<Known>,
): "waits" | "runs alone" | "may stay" {
  if (isMadeAnew(session, state)) return "waits";
  if (isDeclared(session.program, state.resource)) return "runs alone";
  if (keptOf(state).retained.length > 0) return "may stay";
  if (
    state.contentIsDeclared !== true ||
    session.pulumi.excludesCloneContent(state.resourceId)
  )
    return "runs alone";
  return session.pulumi.isTargeted() ? "may stay" : "waits";
}

/** Starts what was stopped for its clone to go, unless an operator had disabled that. */
function planStaying(
  cib: Cib,
  content: string,
  stays: readonly string[],
  wasDisabled: boolean,
): PcsCommand[] {
  const staged = stays.filter((one) => hasStagedMark(cib.primitives.get(one)!));
  if (!wasDisabled) return releaseHeldStoppedCommands(staged);
  const group = cib.groups.get(content);
  return group && staged.length > 0
    ? [
        ...setAttributes(cib, group, "meta_attributes", {
          "target-role": "Stopped",
        }),
        ...releaseHeldStoppedCommands(staged),
      ]
    : leaveDisabled(cib, staged);
}

function foretellChange(
  session: ClusterSession,
  inputs: Inputs,
  before: Pick<DeclaredClone, "meta"> | undefined,
): Promise<void> {
  return foretell(session, {
    what: inputs.resourceId,
    resources: [inputs.resource],
    step: ({ cib }) => ({ commands: planClone(cib, declared(inputs), before) }),
  });
}

function declared(inputs: Inputs): DeclaredClone {
  return {
    id: inputs.resourceId,
    content: inputs.resource,
    meta: asMeta(inputs),
  };
}

function asMeta({ meta, promotable, unique }: Inputs): Record<string, string> {
  return {
    ...asStrings(meta),
    ...(promotable === undefined ? {} : { promotable: String(promotable) }),
    ...(unique === undefined ? {} : { "globally-unique": String(unique) }),
  };
}

function last(
  inputs: Inputs,
  previous: Inputs | undefined,
): Pick<DeclaredClone, "meta"> | undefined {
  return previous
    ? declared(previous)
    : inputs.adopt === "update"
      ? { meta: {} }
      : undefined;
}

function contentExists(
  session: ClusterSession,
  { resource, resourceId }: Inputs,
): Promise<Observation> {
  return untilThere(
    session,
    (cib) => (clonedPrimitives(cib, resource).length > 0 ? [] : [resource]),
    (missing) =>
      new PacemakerError(
        "conflict",
        `${resourceId}: ${missing} is not in the cluster's configuration, ${thereSeconds} s after the clone was to be ` +
          `made. Give the resource itself (resource: web), so that it is created before it, or fix the id. Nothing was ` +
          `changed.`,
      ),
  );
}
