/** Refreshes the state of a constraint. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { Properties } from "../../engine/manifest/inputs";
import type { Constraint } from "../../pacemaker/model/cib";
import { parseBoolean } from "../../pacemaker/model/values";
import { constraintForRefresh, readConstraint } from "../../pacemaker/plan/constraint";
import { constraintInputs, declaredConstraint, setInputs } from "./inputs";
import type { StateRequest } from "../../engine/lifecycle/resourceType";
import type { ConstraintInputs } from "./schema";

export async function refreshConstraint<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
  { session, state }: StateRequest<Inputs>,
): Promise<Inputs | undefined> {
  const { attributes } = constraintInputs[kind];
  const { cib } = await observeShared(session);
  const existing = cib.constraints.find((constraint) => constraint.id === state.resourceId && constraint.kind === kind);
  if (!existing) return undefined;
  const actual = readConstraint(
    constraintForRefresh(cib, existing, declaredConstraint(kind, state)),
    declaredConstraint(kind, state),
  );
  const values = { ...actual.attributes, ...actual.rule?.attributes };
  const refreshedInputs = Object.fromEntries(
    Object.keys(attributes)
      .filter((name) => (state as unknown as Properties)[name] !== undefined)
      .map((name) => [name, toInputType((state as unknown as Properties)[name], values[attributes[name]!])]),
  );
  return {
    ...state,
    ...refreshedInputs,
    ...(state.rule === undefined ? {} : { rule: actual.rule?.text }),
    ...(state.sets
      ? {
          sets: actual.sets?.map((set, index) => ({
            resources: set.resources,
            ...Object.fromEntries(
              Object.entries(setInputs)
                .filter(([, name]) => set.attributes[name] !== undefined)
                .map(([input, name]) => [
                  input,
                  toInputType((state.sets?.[index] as Properties | undefined)?.[input], set.attributes[name]),
                ]),
            ),
          })),
        }
      : {}),
  } as Inputs;
}

/** Returns the CIB value as a boolean if the input was a boolean, and as a string otherwise. */
function toInputType(input: unknown, cibValue: string | undefined): unknown {
  return typeof input === "boolean" && cibValue !== undefined ? parseBoolean(cibValue) : cibValue;
}
