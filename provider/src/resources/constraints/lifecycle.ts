/** The handlers that the location, colocation, order and ticket constraint types share. */
import type { Constraint } from "../../pacemaker/model/cib";
import { constraintResourceIds } from "../../pacemaker/plan/constraint";
import { declaredConstraint } from "./inputs";
import { isOwnershipOutdated, computeOwnership, type Ownership } from "./ownership";
import type { ResourceType, FamilyMembers } from "../../engine/lifecycle/resourceType";
import { constraintTraits } from "../../pacemaker/model/traits";
import { applyConstraint, preflightConstraint, previewConstraintUpdate } from "./apply";
import { awaitConstraintReady } from "./awaitReady";
import { deleteConstraint } from "./delete";
import { refreshConstraint } from "./read";
import type { ConstraintInputs } from "./schema";

type SharedMembers =
  FamilyMembers | "blocksStart" | "read" | "record" | "isRecordOutdated" | "importedOutputs" | "normalize";

/** Returns the handlers for a constraint type. */
export function constraintLifecycle<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
): Pick<ResourceType<Inputs, Ownership>, SharedMembers> {
  return {
    traits: constraintTraits,
    // An import cannot know which of the constraint's resources the program owns. See ownership.ts.
    importedOutputs: () => ({ isImported: true }),

    // Pacemaker stores scores as strings, so a numeric score must not differ from its string form.
    normalize: (inputs) => (typeof inputs.score === "number" ? { ...inputs, score: String(inputs.score) } : inputs),

    preflight: (request) => preflightConstraint(kind, request),

    apply: (request) => applyConstraint(kind, request),

    record: ({ session, inputs, previous }) =>
      computeOwnership(session, constraintResourceIds(declaredConstraint(kind, inputs)), previous),

    isRecordOutdated: ({ session, inputs, previous }) =>
      isOwnershipOutdated(
        session,
        inputs.resourceId,
        constraintResourceIds(declaredConstraint(kind, inputs)),
        previous,
      ),

    previewChange: (request) => previewConstraintUpdate(kind, request),

    awaitReady: (request) => awaitConstraintReady(kind, request),

    blocksStart: ({ session, inputs: { resourceId } }) => session.journal.startBlockers.blocksStart(resourceId),

    placedResources: () => [],

    read: (request) => refreshConstraint(kind, request),

    delete: (request) => deleteConstraint(kind, request),
  };
}
