/** Reads from the operations of a health check what it tests. */
import type { Primitive } from "../model/cib";
import { testsAtLevel } from "../model/healthCheckOperations";
import { checkLevelOf } from "./operations";

/** Whether the primitive is a health check with `acceptsMail`. */
export function checksIntake(check: Primitive | undefined): boolean {
  return check?.operations.some((operation) => testsAtLevel(Number(checkLevelOf(operation))).acceptsMail) ?? false;
}
