/** The life of every kind that is one primitive of the cluster: the declared one against the one that is there. */
import { isDeepStrictEqual } from "node:util";
import {
  freeLeftAlone,
  madeMember,
  prepareMember,
  tryAgain,
} from "../../operations/member";
import {
  awaitHandover,
  withoutLeaving,
  type Taking,
} from "../../operations/handover";
import { refuseHeldAddress } from "../../operations/heldAddress";
import { withProbedAddressStopped } from "../../operations/probedAddress";
import { takeUpLeftOver } from "../../operations/orphans";
import { removeMember } from "../../operations/abandonedGroup";
import { hasPlace, returnToPlace } from "../../operations/restore";
import { clusterOf, type Cluster } from "../../cluster/nodes/nodeSet";
import { cloneSettles } from "../../cluster/await/clone";
import { startedOn, type Started } from "../../cluster/await/start";
import { memberSettles } from "../../cluster/await/hotStandby";
import { expectLooks } from "../../preview/warmUp";
import type { Plan } from "../../cluster/transaction/changes";
import {
  observeRecent,
  observeShared,
  type Observation,
} from "../../cluster/cibReader";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import {
  planPrimitive,
  planToGo,
  takenOver,
  type Declared,
} from "../../plan/primitive";
import { foretellPrimitive } from "../../preview/resourcePreview";
import type { CommonInputs, Kind } from "../../lifecycle/handlers";
import {
  keepsSpellings,
  recordOptions,
  type OptionsState,
} from "./optionSpellings";
import { ownClone, withAwaited, withClone } from "../../manifest/manifest";
import {
  comesAgain,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { returnToStandby } from "../group/hotStandby";

export interface PrimitiveInputs extends CommonInputs, Taking {
  resourceId: string;
  options?: OptionsState["options"];
  group?: string;
  adopt?: "update";
  /** Where a change of it makes another resource. */
  agent?: string;
}

/** What a kind says of its primitive. */
interface PrimitiveKind<Inputs> {
  readonly declared: (inputs: Inputs) => Declared;
  /**
   * Looks at what else the configuration holds.
   *
   * @param previous what was declared before of the same object
   * @throws PacemakerError where that forbids it.
   */
  readonly refuse?: (
    cib: Cib,
    inputs: Inputs,
    previous: Inputs | undefined,
  ) => void;
  /** Asks the nodes, in preview. */
  readonly look?: (
    cluster: Cluster,
    seen: Observation,
    inputs: Inputs,
  ) => Promise<void>;
  /** Looks whether what has started is as it should be. */
  readonly prove?: (
    cluster: Cluster,
    inputs: Inputs,
    started: Started | undefined,
  ) => Promise<void>;
}

interface Placed {
  activeNode?: string;
  exactOptions?: true;
}

type Life = "examine" | "apply" | "foretell" | "settle" | "placed" | "remove";

export function primitiveLife<Inputs extends PrimitiveInputs>({
  declared,
  refuse = () => undefined,
  look,
  prove,
}: PrimitiveKind<Inputs>): Pick<Kind<Inputs, Placed>, Life> {
  const last = (inputs: Inputs, previous: Inputs | undefined) =>
    previous
      ? { ...declared(previous), keepsSpellings: keepsSpellings(previous) }
      : inputs.adopt === "update"
        ? takenOver
        : undefined;

  return {
    async examine(inputs, previous) {
      const cluster = clusterOf(inputs.connection);
      if (look && !previous) expectLooks(cluster);
      const seen = await observeShared(cluster);
      const known = sameObject(inputs, previous);
      if (previous && !known)
        refuseReplacedInClone(seen.cib, previous.resourceId);
      const cib = withoutReplaced(seen.cib, inputs, previous);
      refuse(withoutLeaving(cluster, cib, inputs), inputs, known);
      planPrimitive(
        cib,
        withClone(cluster, cib, inputs.resourceId, declared(inputs)),
        last(inputs, known),
      );
      await look?.(cluster, seen, inputs);
    },

    async apply(inputs, previous) {
      const cluster = clusterOf(inputs.connection);
      const seen = await awaitHandover(cluster, inputs);
      const { status } = seen;
      const plan: Plan = (observation, coming) => {
        const { cib } = observation;
        refuse(cib, inputs, previous);
        const wanted = withAwaited(
          cluster,
          cib,
          inputs,
          declared(inputs),
          coming,
        );
        const commands = planPrimitive(cib, wanted, last(inputs, previous));
        refuseHeldAddress(observation, wanted, previous && declared(previous));
        return commands;
      };
      // Whatever forbids the change must be known before anything is stopped.
      plan(seen, new Set());
      await prepareMember(cluster, inputs, previous);
      const commit = () =>
        transact(
          cluster,
          inputs.resourceId,
          (now, coming) => [
            ...plan(now, coming),
            ...returnToPlace(
              cluster,
              now.cib,
              inputs,
              coming,
              replacedId(inputs),
            ),
            ...returnToStandby(cluster, now.cib, inputs, coming),
          ],
          { group: inputs.group, makes: inputs.resourceId },
        );
      const { cib: before } = await withProbedAddressStopped(
        cluster,
        seen,
        declared(inputs),
        plan,
        commit,
      );
      await tryAgain(cluster, inputs.resourceId, status);
      await freeLeftAlone(cluster, status, [inputs.resourceId]);
      return {
        ...(await madeMember(cluster, before, inputs)),
        ...recordOptions(
          before.primitives.get(inputs.resourceId),
          inputs,
          previous,
        ),
      };
    },

    async foretell(inputs, previous, isReplacement) {
      // What comes of a member that changes groups shows with these, when the whole program is looked at: here it is as if it stayed.
      const { group } = previous;
      const staying = { ...inputs };
      if (group === undefined) delete staying.group;
      else staying.group = group;
      const hasMoved = group !== inputs.group;
      if (hasMoved && isDeepStrictEqual(declared(staying), declared(previous)))
        return;
      await foretellPrimitive(
        clusterOf(inputs.connection),
        previous.resourceId,
        isReplacement,
        ({ cib, status }) => {
          refuseHeldAddress(
            { cib, status },
            declared(inputs),
            declared(previous),
          );
          const commands = planPrimitive(
            cib,
            withClone(
              clusterOf(inputs.connection),
              cib,
              inputs.resourceId,
              // What somebody has deleted is made anew in its new place.
              declared(
                cib.primitives.has(previous.resourceId) ? staying : inputs,
              ),
            ),
            last(inputs, previous),
          );
          return { commands };
        },
      );
    },

    async settle(inputs) {
      const { resourceId, group } = inputs;
      const cluster = clusterOf(inputs.connection);
      const { cib } = await observeRecent(cluster);
      const cloneIn = (now: Cib) =>
        ownClone(cluster, now.primitives.get(resourceId));
      const clone = cloneIn(cib);
      if (clone !== undefined) {
        await cloneSettles(cluster, clone);
        return {};
      }
      const started =
        group === undefined
          ? // In other languages, its clone may come meanwhile, and waits for the instances itself.
            await startedOn(cluster, resourceId, (now) =>
              cloneIn(now) === undefined ? [resourceId] : [],
            )
          : await memberSettles(cluster, resourceId, group);
      await prove?.(cluster, inputs, started);
      return group === undefined && started ? { activeNode: started.node } : {};
    },

    // A member's node is told by its group alone: it changes with every failover.
    placed: ({ resourceId, group }) =>
      group === undefined ? [resourceId] : [],

    remove: (state, undoes = false) =>
      removeDeclared(
        clusterOf(state.connection),
        declared(state),
        isBackSoon(state, undoes),
      ),
  };
}

/** Whether what stands after a member that goes waits for it, or for something in its place. */
export function isBackSoon(
  state: CommonInputs & { readonly group?: string },
  undoes: boolean,
): boolean {
  return (
    comesAgain(state) ||
    (undoes && hasPlace(clusterOf(state.connection), state))
  );
}

/**
 * Takes a primitive out of the cluster, also one that runs on after somebody has taken it out of the configuration.
 *
 * @param comesAgain whether it, or something in its place, is made next
 */
export async function removeDeclared(
  cluster: Cluster,
  was: Declared,
  comesAgain: boolean,
): Promise<void> {
  const { id, group, clone } = was;
  await takeUpLeftOver(cluster, id, (cib) => planToGo(cib, was));
  await removeMember(cluster, id, group, clone, comesAgain);
}

/** It goes before it comes again, and no clone is of nothing in between: nor does one go first that is replaced as well. */
function refuseReplacedInClone(cib: Cib, id: string): void {
  const parent = cib.primitives.get(id)?.parent;
  if (parent?.kind === "clone")
    throw new PacemakerError(
      "conflict",
      `${id} is in the clone ${parent.id}, and cannot be replaced in it. Take the clone out of the program first, and put it ` +
        `back with the other agent in a second run. Nothing was changed.`,
    );
}
