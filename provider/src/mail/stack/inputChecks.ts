/**
 * The checks that several inputs of an SmtpStack share. These inputs decide which resources the stack has, so no schema
 * of a resource sees them, and a program loads no zod.
 */
import { inputError } from "../../engine/sdk/errorWithoutStack";

/** @throws RunError unless the input at `path` is a plain boolean, or is left out. */
export function assertPlainSwitch(name: string, path: string, given: unknown): void {
  if (typeof (given ?? true) !== "boolean")
    throw inputError(`${name}: ${path} must be true or false, and cannot be an Output.`);
}

/** @throws RunError if the input at `path` has another field than these. */
export function assertKnownFields(name: string, path: string, given: object, fields: readonly string[]): void {
  const unknown = Object.keys(given).find((field) => !fields.includes(field));
  if (unknown !== undefined)
    throw inputError(`${name}: ${path} has no field ${unknown}. Its fields are ${fields.join(", ")}.`);
}
