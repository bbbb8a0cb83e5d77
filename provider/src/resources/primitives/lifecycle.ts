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
  planRecreateForDeletion,
  adoptedPrimitiveBaseline,
  type DeclaredPrimitive,
} from "../../plan/primitive";
import { foretellPrimitive } from "../../preview/resourcePreview";
import {
  keepsSpellings,
  recordOptions,
  type OptionsState,
} from "./optionSpellings";
import {
  comesAgain,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { returnToStandby } from "../group/hotStandby";
import type { ClusterSession } from "../../session/clusterSession";
import type { CommonInputs, ResourceType } from "../../lifecycle/resourceType";
import { ownClone, withClone } from "../../manifest/queries";
import { withAwaited } from "../../operations/startBlockers";
import { primitiveTraits } from "../../manifest/traits";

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
  readonly declared: (inputs: Inputs) => DeclaredPrimitive;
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
    session: ClusterSession,
    seen: Observation,
    inputs: Inputs,
  ) => Promise<void>;
  /** Looks whether what has started is as it should be. */
  readonly prove?: (
    session: ClusterSession,
    inputs: Inputs,
    started: Started | undefined,
  ) => Promise<void>;
}

interface Placed {
  activeNode?: string;
  exactOptions?: true;
}

type Life =
  | "preflight"
  | "apply"
  | "previewChange"
  | "awaitReady"
  | "placedResources"
  | "delete"
  | "traits";

export function primitiveLife<Inputs extends PrimitiveInputs>({
  declared,
  refuse = () => undefined,
  look,
  prove,
}: PrimitiveKind<Inputs>): Pick<ResourceType<Inputs, Placed>, Life> {
  const last = (inputs: Inputs, previous: Inputs | undefined) =>
    previous
      ? { ...declared(previous), keepsSpellings: keepsSpellings(previous) }
      : inputs.adopt === "update"
        ? adoptedPrimitiveBaseline
        : undefined;

  return {
    traits: primitiveTraits,

    async preflight({ session, inputs, previous }) {
      if (look && !previous) expectLooks(session);
      const seen = await observeShared(session);
      const known = sameObject(inputs, previous);
      if (previous && !known)
        refuseReplacedInClone(seen.cib, previous.resourceId);
      const cib = withoutReplaced(seen.cib, inputs, previous);
      refuse(withoutLeaving(session, cib, inputs), inputs, known);
      planPrimitive(
        cib,
        withClone(session.program, cib, inputs.resourceId, declared(inputs)),
        last(inputs, known),
      );
      await look?.(session, seen, inputs);
    },

    async apply({ session, inputs, previous }) {
      const seen = await awaitHandover(session, inputs);
      const { status } = seen;
      const plan: Plan = (observation, coming) => {
        const { cib } = observation;
        refuse(cib, inputs, previous);
        const wanted = withAwaited(
          session,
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
      await prepareMember(session, inputs, previous);
      const commit = () =>
        transact(
          session,
          inputs.resourceId,
          (now, coming) => [
            ...plan(now, coming),
            ...returnToPlace(
              session,
              now.cib,
              inputs,
              coming,
              replacedId(session, inputs),
            ),
            ...returnToStandby(session, now.cib, inputs, coming),
          ],
          { group: inputs.group, makes: inputs.resourceId },
        );
      const { cib: before } = await withProbedAddressStopped(
        session,
        seen,
        declared(inputs),
        plan,
        commit,
      );
      await tryAgain(session, inputs.resourceId, status);
      await freeLeftAlone(session, status, [inputs.resourceId]);
      return {
        ...(await madeMember(session, before, inputs)),
        ...recordOptions(
          session,
          before.primitives.get(inputs.resourceId),
          inputs,
          previous,
        ),
      };
    },

    async previewChange({ session, inputs, previous, isReplacement }) {
      // What comes of a member that changes groups shows with these, when the whole program is looked at: here it is as if it stayed.
      const { group } = previous;
      const staying = { ...inputs };
      if (group === undefined) delete staying.group;
      else staying.group = group;
      const hasMoved = group !== inputs.group;
      if (hasMoved && isDeepStrictEqual(declared(staying), declared(previous)))
        return;
      await foretellPrimitive(
        session,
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
              session.program,
              cib,
              inputs.resourceId,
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

    async awaitReady({ session, inputs }) {
      const { resourceId, group } = inputs;
      const { cib } = await observeRecent(session);
      const cloneIn = (now: Cib) =>
        ownClone(session.program, now.primitives.get(resourceId));
      const clone = cloneIn(cib);
      if (clone !== undefined) {
        await cloneSettles(session, clone);
        return {};
      }
      const started =
        group === undefined
          ? // In other languages, its clone may come meanwhile, and waits for the instances itself.
            await startedOn(session, resourceId, (now) =>
              cloneIn(now) === undefined ? [resourceId] : [],
            )
          : await memberSettles(session, resourceId, group);
      await prove?.(session, inputs, started);
      return group === undefined && started ? { activeNode: started.node } : {};
    },

    // A member's node is told by its group alone: it changes with every failover.
    placedResources: ({ resourceId, group }) =>
      group === undefined ? [resourceId] : [],

    delete: ({ session, state, isRollback: undoes }) =>
      removeDeclared(
        session,
        declared(state),
        isBackSoon(session, state, undoes),
      ),
  };
}

/** Whether what stands after a member that goes waits for it, or for something in its place. */
export function isBackSoon(
  session: ClusterSession,
  state: CommonInputs & { readonly group?: string },
  undoes: boolean,
): boolean {
  return comesAgain(session, state) || (undoes && hasPlace(session, state));
}

/**
 * Takes a primitive out of the cluster, also one that runs on after somebody has taken it out of the configuration.
 *
 * @param comesAgain whether it, or something in its place, is made next
 */
export async function removeDeclared(
  session: ClusterSession,
  was: DeclaredPrimitive,
  comesAgain: boolean,
): Promise<void> {
  const { id, group, clone } = was;
  await takeUpLeftOver(session, id, (cib) => planRecreateForDeletion(cib, was));
  await removeMember(session, id, group, clone, comesAgain);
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
