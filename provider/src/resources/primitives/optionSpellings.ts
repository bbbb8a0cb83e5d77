/**
 * Keeps an upgrade from restarting resources. In a state without `exactOptions`, an option can be spelled differently in the
 * CIB than in the program ("false" and "no"), because the provider that wrote the state took the two for equal. Writing the
 * declared spelling would restart the resource, so the CIB keeps its value until the program changes that option.
 */
import type { Primitive } from "../../model/cib";
import { respelledOptions, sameOption } from "../../model/options";
import {
  optionsKeepingCibSpelling,
  readAttributes,
} from "../../plan/primitive";
import { asStrings } from "../../lifecycle/schema";
import type { ClusterSession } from "../../session/clusterSession";

type Options = Record<string, string | number | boolean>;

export interface OptionsState {
  readonly resourceId: string;
  readonly options?: Options | undefined;
  /** In the state: every declared option has been in the CIB exactly as declared, so any later difference is drift. */
  readonly exactOptions?: true;
}

/** Whether the state allows the CIB to spell an option differently. */
export const keepsSpellings = (state: OptionsState): boolean =>
  state.exactOptions !== true;

/** Returns the declared options as the CIB has them, for a refresh. */
export function readOptions(
  session: ClusterSession,
  found: Primitive,
  state: OptionsState,
): Options | undefined {
  const kept = keepsSpellings(state)
    ? respelledOptions(found, asStrings(state.options))
    : [];
  warnOfKept(session, state.resourceId, kept);
  return readAttributes(
    found.options,
    state.options,
    (name, actual, value) =>
      kept.includes(name) || sameOption(found.agent, name, actual, value),
  );
}

/**
 * Returns what the state records about the options after a create or an update, and warns of those that were not written.
 *
 * @param found the primitive before the change
 */
export function recordOptions(
  session: ClusterSession,
  found: Primitive | undefined,
  inputs: OptionsState,
  previous: OptionsState | undefined,
): { outputs?: { exactOptions: true } } {
  const declared = asStrings(inputs.options);
  const kept =
    found && previous && keepsSpellings(previous)
      ? optionsKeepingCibSpelling(found, declared, asStrings(previous.options))
      : [];
  warnOfKept(session, inputs.resourceId, kept);
  return kept.length === 0 && Object.keys(declared).length > 0
    ? { outputs: { exactOptions: true } }
    : {};
}

/** Warns of agent options that the CIB spells differently from the program. It omits their values, which may be secrets. */
function warnOfKept(
  session: ClusterSession,
  resourceId: string,
  names: readonly string[],
): void {
  if (names.length > 0)
    session.reporter.warn(
      resourceId,
      `the cluster spells the value of ${names.join(", ")} differently from the program, and the agent may not read both ` +
        `alike. The cluster's value stays, because a change can restart the resource. Declare that value, or set the ` +
        `declared one with pcs.`,
    );
}
