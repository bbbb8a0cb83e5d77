/** Reads from the operations of a health check what it tests. */
import type { Primitive } from "../model/cib";
import { intakeCheckLevel } from "../model/healthCheckOperations";
import { checkLevelOf } from "./operations";

/** Whether the primitive is a health check with `acceptsMail`. */
export function checksIntake(check: Primitive | undefined): boolean {
  return check?.operations.some((operation) => checkLevelOf(operation) === String(intakeCheckLevel)) ?? false;
}
