/** The life of every kind that is no resource of the cluster, but settings of it: names and values among others'. */
import { untilQuiet } from "../../cluster/await/idle";
import { foretell } from "../../preview/changePreview";
import { observeShared, type Observation } from "../../cluster/cibReader";
import { rehearse, transact } from "../../cluster/transaction/transact";
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import type { ClusterSession } from "../../session/clusterSession";
import type { CommonInputs, ResourceType } from "../../lifecycle/resourceType";
import { settingsTraits } from "../../manifest/traits";

/** What is to be done, and what is known of it afterwards. */
export interface SettingsPlan<Outputs> {
  readonly commands: readonly PcsCommand[];
  readonly outputs?: Outputs;
  /** What a person should know of it. */
  readonly warnings?: readonly string[];
}

/** The plan of a removal, with a word on what others have put into the object: it stays for that. */
export function withKept({
  commands,
  kept,
}: {
  readonly commands: readonly PcsCommand[];
  readonly kept: readonly string[];
}): SettingsPlan<unknown> {
  return {
    commands,
    warnings:
      kept.length === 0
        ? []
        : [
            `stays, since it still holds ${kept.join(", ")}, which others have set in it.`,
          ],
  };
}

/** Of some values, those whose names stand among others. */
export function namedIn<Value>(
  others: object | undefined,
  values: Readonly<Record<string, Value>> | undefined,
): Record<string, Value> {
  return Object.fromEntries(
    Object.entries(values ?? {}).filter(([name]) => name in (others ?? {})),
  );
}

/** The names that have the same value in both. */
export const sameIn = (
  values: Readonly<Record<string, string>>,
  others: Readonly<Record<string, string>>,
): string[] =>
  Object.keys(values).filter((name) => values[name] === others[name]);

/** What a kind says of its settings. */
interface SettingsKind<Inputs, Outputs> {
  /**
   * @param previous what the state holds; in a check, its inputs alone
   * @param isAhead whether it is only looked at: what the program is about to make is not there yet
   * @throws PacemakerError when what is there forbids it.
   */
  readonly plan: (
    session: ClusterSession,
    cib: Cib,
    inputs: Inputs,
    previous: (Inputs & Partial<Outputs>) | undefined,
    isAhead: boolean,
  ) => SettingsPlan<Outputs>;
  /** What takes away what is ours, and brings back what was before. */
  readonly planRemoval: (
    session: ClusterSession,
    cib: Cib,
    state: Inputs & Outputs,
  ) => SettingsPlan<unknown>;
  /** Asks the nodes, in preview. */
  readonly look?: (
    session: ClusterSession,
    seen: Observation,
    inputs: Inputs,
  ) => Promise<void>;
  /** What a person should know before it is done, given what is there. */
  readonly dangers?: (
    seen: Observation,
    inputs: Inputs,
    commands: readonly PcsCommand[],
  ) => readonly string[];
  /** Waits for what must be there before it. */
  readonly ready?: (
    session: ClusterSession,
    inputs: Inputs,
  ) => Promise<unknown>;
  /** What is known of it once others of the program, which change at the same time, have said what they leave to it. */
  readonly corrected?: (
    session: ClusterSession,
    inputs: Inputs,
    outputs: Outputs,
  ) => Outputs;
  /** Waits for more than that the cluster has done what comes of it. */
  readonly prove?: (session: ClusterSession, inputs: Inputs) => Promise<void>;
}

type Life =
  | "preflight"
  | "apply"
  | "previewChange"
  | "awaitReady"
  | "placedResources"
  | "delete"
  | "traits";

export function settingsLife<Inputs extends CommonInputs, Outputs>({
  plan,
  planRemoval,
  look,
  dangers = () => [],
  ready,
  corrected = (_cluster, _inputs, outputs) => outputs,
  prove,
}: SettingsKind<Inputs, Outputs>): Pick<ResourceType<Inputs, Outputs>, Life> {
  return {
    traits: settingsTraits,

    async preflight({ session, inputs, previous }) {
      const what = inputs.resourceId;
      const seen = await observeShared(session);
      await look?.(session, seen, inputs);
      const known = previous as (Inputs & Partial<Outputs>) | undefined;
      const { commands } = plan(session, seen.cib, inputs, known, true);
      // The change itself, which comes next, is staged and verified too.
      if (session.pulumi.previewWasShown()) return;
      // What the program declares beside it may let the whole be accepted.
      await rehearse(
        session,
        ({ cib }) => plan(session, cib, inputs, known, true).commands,
        false,
      );
      for (const danger of dangers(seen, inputs, commands))
        session.reporter.warn(what, danger);
      // Pulumi does not ask what comes of something new.
      if (!previous && commands.length > 0)
        await foretell(session, {
          what,
          resources: [],
          step: ({ cib }) => ({
            commands: plan(session, cib, inputs, known, true).commands,
          }),
        });
    },

    async apply({ session, inputs, previous }) {
      let first: SettingsPlan<Outputs> | undefined;
      await ready?.(session, inputs);
      const { status } = await transact(
        session,
        inputs.resourceId,
        ({ cib }) => {
          const planned = plan(session, cib, inputs, previous, false);
          // Once it may have been made, what is there may be ours.
          first ??= planned;
          return planned.commands;
        },
      );

      for (const text of first?.warnings ?? [])
        session.reporter.warn(inputs.resourceId, text);

      return {
        existed: true,
        statusBefore: status,
        ...(first?.outputs === undefined ? {} : { outputs: first.outputs }),
      };
    },

    previewChange: ({ session, inputs, previous, isReplacement }) =>
      foretell(session, {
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
        await untilQuiet(
          session,
          inputs.resourceId,
          statusBefore,
          prove !== undefined,
        );
        await prove?.(session, inputs);
      } finally {
        // Where this fails, the state holds these very outputs.
        if (outputs !== undefined)
          Object.assign(outputs as object, corrected(session, inputs, outputs));
      }
      return outputs ?? ({} as Outputs);
    },

    placedResources: () => [],

    async delete({ session, state }) {
      let last: SettingsPlan<unknown> | undefined;
      await transact(session, `delete ${state.resourceId}`, ({ cib }) => {
        last = planRemoval(session, cib, state);
        return last.commands;
      });
      for (const text of last?.warnings ?? [])
        session.reporter.warn(state.resourceId, text);
      await untilQuiet(session, state.resourceId);
    },
  };
}
