/**
 * Keeps an upgrade of this package from restarting resources. If a state has no `exactOptions`, the CIB may spell an
 * option differently from the program ("false" and "no"), because the version that wrote the state treated the two as
 * equal. Writing the declared spelling would restart the resource, so the CIB keeps its value until the program changes
 * that option.
 */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Primitive } from "../../pacemaker/model/cib";
import { respelledOptions, sameOption } from "../../pacemaker/model/values";
import { optionsKeepingCibSpelling, readAttributes } from "../../pacemaker/plan/primitive";
import { asStrings } from "../../engine/lifecycle/schema";

type Options = Record<string, string | number | boolean>;

export interface OptionsState {
  readonly resourceId: string;
  readonly options?: Options | undefined;
  /**
   * A state field. It is set once the CIB has had every declared option exactly as declared, so any later difference is
   * drift.
   */
  readonly exactOptions?: true;
}

/** Whether the state allows the CIB to spell an option differently. */
export const keepsSpellings = (state: OptionsState): boolean => state.exactOptions !== true;

/**
 * Returns the values that the declared options have in the CIB, for a refresh. A tolerated spelling is not reported as
 * drift.
 */
export function readOptions(session: NodeClient, primitive: Primitive, state: OptionsState): Options | undefined {
  const respelled = keepsSpellings(state) ? respelledOptions(primitive, asStrings(state.options)) : [];
  warnAboutSpellings(session, state.resourceId, respelled);
  return readAttributes(
    primitive.options,
    state.options,
    (name, actual, value) => respelled.includes(name) || sameOption(primitive.agent, name, actual, value),
  );
}

/**
 * Returns the `exactOptions` output after a create or an update. If an option has kept the CIB's spelling, it warns and
 * omits the output.
 *
 * @param primitive the primitive as the CIB had it before the change
 */
export function recordExactOptions(
  session: NodeClient,
  primitive: Primitive | undefined,
  inputs: OptionsState,
  previous: OptionsState | undefined,
): { outputs?: { exactOptions: true } } {
  const declared = asStrings(inputs.options);
  const respelled =
    primitive && previous && keepsSpellings(previous)
      ? optionsKeepingCibSpelling(primitive, declared, asStrings(previous.options))
      : [];
  warnAboutSpellings(session, inputs.resourceId, respelled);
  return respelled.length === 0 && Object.keys(declared).length > 0 ? { outputs: { exactOptions: true } } : {};
}

/** Warns of agent options that the CIB spells differently from the program. It omits their values, which may be secrets. */
function warnAboutSpellings(session: NodeClient, resourceId: string, names: readonly string[]): void {
  if (names.length > 0)
    session.reporter.warn(
      resourceId,
      `the cluster spells the value of ${names.join(", ")} differently from the program, and the agent may not treat both ` +
        `as the same value. The cluster's value stays, because a change can restart the resource. Declare that value, or set the ` +
        `declared one with pcs.`,
    );
}
