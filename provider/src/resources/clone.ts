import type { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import {
  cleanUpFailures,
  tryEverywhere,
  freeLeftAlone,
} from "../operations/member";
import { abandon, reclaim } from "../operations/abandonedGroup";
import { warn } from "../common/reporter";
import { leaveDisabled } from "../operations/leaveGroup";
import { keepRole, noteBereft, noteDisabled } from "../operations/restore";
import { holdDependents } from "../operations/holdDependents";
import { warnOfReferences } from "../operations/references";
import { sayingWhatStays, stopResources } from "../operations/stop";
import { untilItsTurn } from "../operations/deleteOrder";
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import type { ClusterStatus } from "../model/status";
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
import {
  isPartOnly,
  leavesCloneContentOut,
  previewWasSeen,
} from "../pulumi/engine";
import { PacemakerError } from "../common/errors";
import { contentOf, type Cib } from "../model/cib";
import { isDisabled, isStaged, unstage } from "../model/staging";
import { waitingOn } from "../model/waitingMark";
import { setAttributes } from "../model/cibEdits";
import type { PcsCommand } from "../pcs/commands";
import {
  planClone,
  planNoClone,
  refuseClone,
  type DeclaredClone,
} from "../plan/clone";
import { readAttributes } from "../plan/primitive";
import type { CloneArgs, CloneOutputs } from "../sdk/clone";
import { gateSchema, objectSchema } from "../lifecycle/commonSchema";
import { define, inputsOf } from "../lifecycle/define";
import { asStrings, attributes, flag, id } from "../lifecycle/schema";
import { keptOf } from "../lifecycle/ignoredInputs";
import {
  awaits,
  isAwaited,
  isDeclared,
  isOwnOn,
  noteArrived,
} from "../manifest/manifest";
import {
  isMadeAnew,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../lifecycle/replacements";
import { thereSeconds, untilThere } from "../operations/dependencies";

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

/** How things stood before one was made or changed. */
const seen = new WeakMap<object, ClusterStatus>();

export const clone = define<Known>()({
  name: "clone",
  schema,

  async examine(inputs, previous) {
    const cluster = clusterOf(inputs.connection);
    const { cib: seen } = await observeShared(cluster);
    const known = sameObject(inputs, previous);
    const cib = withoutReplaced(seen, inputs, previous);
    refuseClone(
      cib,
      declared(inputs),
      last(inputs, known) !== undefined,
      !cib.ids.has(inputs.resource),
    );
    const isNew = !known && !seen.clones.has(inputs.resourceId);
    // Of a new one, Pulumi asks nothing else in preview.
    if (
      isNew &&
      contentOf(cib, inputs.resource).length > 0 &&
      !previewWasSeen()
    )
      await foretellChange(cluster, inputs, last(inputs, undefined));
  },

  async apply(inputs, previous) {
    const { resourceId, resource } = inputs;
    const cluster = clusterOf(inputs.connection);
    const { status } = await contentExists(cluster, inputs);
    seen.set(inputs, status);
    const plan: Plan = ({ cib }, coming) => [
      ...planClone(
        cib,
        declared(inputs),
        last(inputs, previous),
        awaits(cluster, cib, [resourceId, resource], coming),
        isOwnOn(cluster, resource),
      ),
      ...keepRole(cluster, cib, resourceId, replacedId(inputs), coming),
    ];
    const { cib: before } = await transact(cluster, resourceId, plan, {
      makes: resourceId,
    });
    // Of what another process makes at the same moment, such as a constraint on it, neither has seen the other.
    await transact(cluster, `start what waits for ${resourceId}`, plan);
    noteArrived(cluster, resourceId);
    const { cib } = await observeRecent(cluster);
    await reclaim(cluster, cib.clones.get(resourceId));
    const content = contentOf(cib, resource);
    await cleanUpFailures(cluster, status, content);
    // What is only taken over stays as it is.
    if (previous) await tryEverywhere(cluster, status, content);
    await freeLeftAlone(cluster, status, content);
    const waits = content.some((one) => isStaged(cib.primitives.get(one)!));
    return {
      existed: before.clones.has(resourceId),
      isStaged: waits,
      outputs: {
        // A run with targets may not have asked about it.
        contentIsDeclared:
          isDeclared(cluster, resource) ||
          (isPartOnly() && previous?.contentIsDeclared === true),
        ...(waits ? { nodes: [], promotedNodes: [] } : {}),
      },
    };
  },

  async foretell(inputs, previous, isReplacement) {
    const cluster = clusterOf(inputs.connection);
    if (!isReplacement)
      return foretellChange(cluster, inputs, declared(previous));
    // Pacemaker would see no difference between the two, but one goes before the other comes.
    warn(
      inputs.resourceId,
      `takes the place of the clone ${previous.resourceId}: ${previous.resource} stops on every node, and starts again in the ` +
        `new one.`,
    );
  },

  isWaitedFor: ({ connection, resourceId }) =>
    isAwaited(clusterOf(connection), resourceId),

  async settle(inputs) {
    const { connection, resourceId } = inputs;
    return cloneSettles(clusterOf(connection), resourceId, seen.get(inputs));
  },

  placed: () => [],

  async read(state) {
    const cluster = clusterOf(state.connection);
    const { cib, status } = await observeShared(cluster);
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
      ...instancesOf(status, contentOf(cib, found.content)),
      // A run that was to take it away may have ended in between.
      ...(waitingOn(cib, state.resourceId).length > 0
        ? { incomplete: true }
        : {}),
    };
  },

  async remove(state, undoes) {
    const cluster = clusterOf(state.connection);
    const { resourceId } = state;
    await untilItsTurn(cluster, resourceId);
    const { cib: seen } = await observeRecent(cluster);
    const found = seen.clones.get(resourceId);
    if (!found) return;
    const fate = contentFate(cluster, state);
    if (fate === "may stay" && !undoes && !isDisabled(found))
      return abandon(cluster, resourceId, resourceId, {
        staying: [found.content],
        uncertain: [],
      });
    const isOwn = isOwnOn(cluster, state.resource);
    const references = seen.references.filter(({ id }) => !isOwn(id));
    warnOfReferences(cluster, { ...seen, references }, resourceId);
    // Then what it was of stays stopped: the operator has not enabled that.
    const wasDisabled = isDisabled(found);
    if (wasDisabled) noteDisabled(cluster, resourceId);
    const content = (cib: Cib) =>
      contentOf(cib, cib.clones.get(resourceId)?.content ?? "");
    // What is one resource on many nodes must not become one of them by chance.
    await sayingWhatStays(cluster, content(seen), async () => {
      await stopResources(cluster, resourceId, content, resourceId);
      // What goes too stays stopped until then, and what is not the program's is left as pcs would leave it.
      const staying = (cib: Cib) => (fate === "waits" ? [] : content(cib));
      const { cib } = await transact(
        cluster,
        `delete ${resourceId}`,
        (observation, coming) => {
          const { cib: now } = observation;
          noteBereft(cluster, now, resourceId);
          return [
            ...holdDependents(cluster, observation, resourceId, coming),
            ...planNoClone(now, resourceId, isOwn),
            // In this transaction already: a run that ends here leaves nobody who would start it.
            ...planStaying(now, state.resource, staying(now), wasDisabled),
          ];
        },
      );
      const stays = staying(cib);
      if (stays.length > 0) await startedOn(cluster, state.resource, stays);
    });
  },
});

/**
 * What becomes of the resource in a deleted clone. It "waits", stopped, for its own delete or for the next clone; it "runs alone"
 * if it is known to stay without the clone; and it "may stay" if Pulumi retains it or may leave it out of this run.
 */
function contentFate(
  cluster: Cluster,
  state: Inputs & Partial<Known>,
): "waits" | "runs alone" | "may stay" {
  if (isMadeAnew(state)) return "waits";
  if (isDeclared(cluster, state.resource)) return "runs alone";
  if (keptOf(state).retained.length > 0) return "may stay";
  if (
    state.contentIsDeclared !== true ||
    leavesCloneContentOut(state.resourceId)
  )
    return "runs alone";
  return isPartOnly() ? "may stay" : "waits";
}

/** Starts what was stopped for its clone to go, unless an operator had disabled that. */
function planStaying(
  cib: Cib,
  content: string,
  stays: readonly string[],
  wasDisabled: boolean,
): PcsCommand[] {
  const staged = stays.filter((one) => isStaged(cib.primitives.get(one)!));
  if (!wasDisabled) return unstage(staged);
  const group = cib.groups.get(content);
  return group && staged.length > 0
    ? [
        ...setAttributes(cib, group, "meta_attributes", {
          "target-role": "Stopped",
        }),
        ...unstage(staged),
      ]
    : leaveDisabled(cib, staged);
}

function foretellChange(
  cluster: Cluster,
  inputs: Inputs,
  before: Pick<DeclaredClone, "meta"> | undefined,
): Promise<void> {
  return foretell(cluster, {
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
  cluster: Cluster,
  { resource, resourceId }: Inputs,
): Promise<Observation> {
  return untilThere(
    cluster,
    (cib) => (contentOf(cib, resource).length > 0 ? [] : [resource]),
    (missing) =>
      new PacemakerError(
        "conflict",
        `${resourceId}: ${missing} is not in the cluster's configuration, ${thereSeconds} s after the clone was to be ` +
          `made. Give the resource itself (resource: web), so that it is created before it, or fix the id. Nothing was ` +
          `changed.`,
      ),
  );
}
