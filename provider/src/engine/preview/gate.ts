/** Refuses a program that has `waitForQuorum: false` together with something that needs quorum or fencing. */
import type { PacemakerError } from "../../common/errors";
import type { CheckedResource } from "../lifecycle/checkedResources";
import { holdsUnknown } from "../lifecycle/schema";
import { describeResource } from "../manifest/manifest";
import { outlineProgram } from "../../pacemaker/model/outline";
import { findDeclaredGateError } from "../changes/gate";

/**
 * The check of each resource does the same, but cannot judge one whose group or clone has an Output for its id.
 *
 * @param program the resources that the Pulumi program declares for one cluster
 */
export function findUnsuitableGate(program: readonly CheckedResource[]): PacemakerError | undefined {
  if (program.some(({ type, inputs }) => !type.outsideCib && holdsUnknown(inputs))) return undefined;
  const declarations = program.map(({ type, inputs }) => describeResource(type, inputs));
  return findDeclaredGateError(outlineProgram(declarations, declarations));
}
