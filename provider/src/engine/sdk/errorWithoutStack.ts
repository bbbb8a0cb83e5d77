import * as pulumi from "@pulumi/pulumi";

/**
 * Removes the stack trace from an error that is thrown inside `apply`. Pulumi inspects such an error with colours, and
 * Node.js 20.20 then loops on the stack frame "node_modules/@pulumi/output.ts" until the string overflows. Nothing is
 * lost, because Pulumi never shows the stack trace of a RunError.
 */
export function withoutStackTrace(error: pulumi.RunError): pulumi.RunError {
  error.stack = error.message;
  return error;
}

export const inputError = (message: string): Error => withoutStackTrace(new pulumi.RunError(message));
