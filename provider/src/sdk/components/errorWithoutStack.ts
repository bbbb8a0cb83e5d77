import type * as pulumi from "@pulumi/pulumi";

/**
 * For an error that is thrown in an `apply`. Pulumi inspects it with colours, and Node.js 20.20 then loops over the frame
 * "node_modules/@pulumi/output.ts" until the string overflows. Pulumi never shows the frames of a RunError.
 */
export function withoutFrames(error: pulumi.RunError): pulumi.RunError {
  error.stack = error.message;
  return error;
}
