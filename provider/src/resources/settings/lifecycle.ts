/**
 * The handlers that the settings types share. Settings are CIB objects that do not run, such as cluster properties,
 * defaults, tags and alerts. They may also hold values that the program did not set.
 */
import { waitForScheduledActions } from "../../engine/waits/idle";
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { CommonInputs } from "../../engine/manifest/inputs";
import { previewChange } from "../../engine/preview/changePreview";
import { validateOnCopy, transact } from "../../pacemaker/transaction/transact";
import type { Cib } from "../../pacemaker/model/cib";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { ResourceType, FamilyMembers } from "../../engine/lifecycle/resourceType";
import { settingsTraits } from "../../pacemaker/model/traits";

/** The pcs commands for a change of settings, and the outputs to store afterwards. */
export interface SettingsPlan<Outputs> {
  readonly commands: readonly PcsCommand[];
  readonly outputs?: Outputs;
  /** Warnings to log once the change is applied. */
  readonly warnings?: readonly string[];
}

/**
 * Converts the plan of a deletion. It adds a warning if the object stays because it holds entries that others added.
 */
export function withKeptWarning(
  { commands, kept }: { readonly commands: readonly PcsCommand[]; readonly kept: readonly string[] },
  consequence = "",
): SettingsPlan<unknown> {
  return {
    commands,
    warnings:
      kept.length === 0
        ? []
        : [
            `is left in the cluster, because it still contains ${kept.join(", ")}, which someone else added${consequence}.`,
          ],
  };
}

/** Returns the entries of `values` whose keys also exist in `keySource`. */
export function pickKeysOf<Value>(
  keySource: object | undefined,
  values: Readonly<Record<string, Value>> | undefined,
): Record<string, Value> {
  return Object.fromEntries(Object.entries(values ?? {}).filter(([name]) => name in (keySource ?? {})));
}

/** Returns the keys that have the same value in both records. */
export const keysWithEqualValues = (
  values: Readonly<Record<string, string>>,
  others: Readonly<Record<string, string>>,
): string[] => Object.keys(values).filter((name) => values[name] === others[name]);

/** The functions that a settings type supplies to `settingsLifecycle`. */
interface SettingsDefinition<Inputs, Outputs> {
  /**
   * Plans a create or an update.
   *
   * @param previous the stored state. In `check`, it has only the inputs.
   * @param isPreview whether the plan is only checked or previewed, so that objects which the program will create may
   *   still be missing
   * @throws PacemakerError if the current CIB does not allow the change.
   */
  readonly plan: (
    session: ClusterSession,
    cib: Cib,
    inputs: Inputs,
    previous: (Inputs & Partial<Outputs>) | undefined,
    isPreview: boolean,
  ) => SettingsPlan<Outputs>;
  /** Plans a delete, which removes the program's values and restores the original ones. */
  readonly planRemoval: (session: ClusterSession, cib: Cib, state: Inputs & Outputs) => SettingsPlan<unknown>;
  /** Runs additional preflight checks on the nodes, and throws if one fails. */
  readonly checkNodes?: (session: ClusterSession, observation: Observation, inputs: Inputs) => Promise<void>;
  /** Returns warnings about the change for the preview, given the current state of the cluster. */
  readonly findWarnings?: (
    observation: Observation,
    inputs: Inputs,
    commands: readonly PcsCommand[],
  ) => readonly string[];
  /** Waits until the objects that the settings refer to are in the CIB. It runs before the change is applied. */
  readonly waitForDependencies?: (session: ClusterSession, inputs: Inputs) => Promise<unknown>;
  /**
   * Returns the final outputs, after other resources that change in the same run have passed on their original values.
   */
  readonly finalizeOutputs?: (session: ClusterSession, inputs: Inputs, outputs: Outputs) => Outputs;
  /** Verifies the result after the cluster has settled, and throws if it is wrong. */
  readonly verify?: (session: ClusterSession, inputs: Inputs) => Promise<void>;
}

/** Returns the handlers for a settings type. */
export function settingsLifecycle<Inputs extends CommonInputs, Outputs>({
  plan,
  planRemoval,
  checkNodes,
  findWarnings: findWarnings = () => [],
  waitForDependencies,
  finalizeOutputs: finalizeOutputs = (_session, _inputs, outputs) => outputs,
  verify,
}: SettingsDefinition<Inputs, Outputs>): Pick<ResourceType<Inputs, Outputs>, FamilyMembers> {
  return {
    traits: settingsTraits,

    async preflight({ session, inputs, previous }) {
      const resourceId = inputs.resourceId;
      const observation = await observeShared(session);
      await checkNodes?.(session, observation, inputs);
      const previousInputs = previous as (Inputs & Partial<Outputs>) | undefined;
      const { commands } = plan(session, observation.cib, inputs, previousInputs, true);
      // Skip the rest if the preview is over: `apply` comes next, and it stages and verifies the change itself.
      if (session.pulumi.previewWasShown()) return;
      // Only a rejected command counts here. Other resources of the program may still make the whole CIB valid.
      await validateOnCopy(session, ({ cib }) => plan(session, cib, inputs, previousInputs, true).commands, false);
      for (const warning of findWarnings(observation, inputs, commands)) session.reporter.warn(resourceId, warning);
      // Pulumi calls no diff for a new resource, so its effects are previewed here.
      if (!previous && commands.length > 0)
        await previewChange(session, {
          what: resourceId,
          resources: [],
          step: ({ cib }) => ({ commands: plan(session, cib, inputs, previousInputs, true).commands }),
        });
    },

    async apply({ session, inputs, previous, planMarks }) {
      let firstPlan: SettingsPlan<Outputs> | undefined;
      await waitForDependencies?.(session, inputs);
      const { status } = await transact(
        session,
        inputs.resourceId,
        ({ cib }) => {
          const planned = plan(session, cib, inputs, previous, false);
          // Keep the outputs of the first plan. A retry after a lost push may see our own values, and would record them
          // as the originals to restore.
          firstPlan ??= planned;
          return planned.commands;
        },
        { planMarks },
      );

      for (const warning of firstPlan?.warnings ?? []) session.reporter.warn(inputs.resourceId, warning);

      return {
        existed: true,
        statusBefore: status,
        ...(firstPlan?.outputs === undefined ? {} : { outputs: firstPlan.outputs }),
      };
    },

    previewChange: ({ session, inputs, previous, isReplacement }) =>
      previewChange(session, {
        what: previous.resourceId,
        resources: [],
        step: ({ cib }) => ({
          commands: isReplacement
            ? planRemoval(session, cib, previous).commands
            : plan(session, cib, inputs, previous, true).commands,
        }),
      }),

    async awaitReady({ session, inputs, applied }) {
      const { outputs, statusBefore } = applied;
      try {
        await waitForScheduledActions(session, inputs.resourceId, statusBefore, verify !== undefined);
        await verify?.(session, inputs);
      } finally {
        // Update the object in place: if this handler throws, `applied.outputs` is what the state stores.
        if (outputs !== undefined) Object.assign(outputs as object, finalizeOutputs(session, inputs, outputs));
      }
      return outputs ?? ({} as Outputs);
    },

    placedResources: () => [],

    async delete({ session, state }) {
      let lastPlan: SettingsPlan<unknown> | undefined;
      await transact(session, `delete ${state.resourceId}`, ({ cib }) => {
        lastPlan = planRemoval(session, cib, state);
        return lastPlan.commands;
      });
      for (const warning of lastPlan?.warnings ?? []) session.reporter.warn(state.resourceId, warning);
      await waitForScheduledActions(session, state.resourceId);
    },
  };
}
