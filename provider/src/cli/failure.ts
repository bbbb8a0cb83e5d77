/** Prints the error that has ended a command, in the form that the command line asks for. */
import { PacemakerError, errorMessage } from "../common/errors";
import type { Output } from "./command";
import { checkResult, formatCheckResult } from "./explain/check";
import { UsageError } from "./usage";

const usageExitCode = 2;

export interface FailureForm {
  /** Whether standard output is still empty and must get JSON. */
  readonly json: boolean;
  /** Whether the command is `explain --check`, to which every error means that it could not ask. */
  readonly check: boolean;
}

/**
 * Returns the exit code.
 *
 * @throws the error itself if it is a fault of this package, so that its stack is printed.
 */
export function reportFailure(error: unknown, { json, check }: FailureForm, { out, err }: Output): number {
  const errors = [errorMessage(error)];
  const result = check ? checkResult("UNKNOWN", errors) : undefined;
  if (json) out(`${JSON.stringify({ check: result, errors }, undefined, 2)}\n`);
  else if (result) out(formatCheckResult(result));
  if (result) return result.code;
  if (error instanceof UsageError) {
    err(`pulumi-pacemaker: ${error.message}\nSee: pulumi-pacemaker --help\n`);
    return usageExitCode;
  }
  if (!(error instanceof PacemakerError)) throw error;
  err(`${error.kind}: ${error.message}\n`);
  return 1;
}
