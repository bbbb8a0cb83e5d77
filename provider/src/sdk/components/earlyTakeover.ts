/** Validates the `waitForFencing` input of an SmtpStack, and derives the meta attributes of its parts. */
import * as pulumi from "@pulumi/pulumi";
import { quorumOnly } from "../../model/earlyTakeover";
import { inputError } from "./errorWithoutStack";
import type { SmtpStackArgs } from "./stackArgs";

/** @throws RunError if the input is invalid, or if the stack needs the wait. */
export function validateWaitForFencing(name: string, { waitForFencing, spool, healthCheck }: SmtpStackArgs): void {
  if (typeof (waitForFencing ?? true) !== "boolean")
    throw inputError(`${name}: waitForFencing must be true or false, and cannot be an Output.`);
  if (waitForFencing !== false) return;
  if (spool !== undefined)
    throw inputError(
      `${name}: a stack with a spool must wait for the fencing, because the lost node may still write to the queue. ` +
        `Remove "waitForFencing: false".`,
    );
  if (healthCheck?.network !== true)
    throw inputError(
      `${name}: "waitForFencing: false" needs "healthCheck: { network: true }", as a plain value. That check announces the ` +
        `address until the lost node is fenced. Otherwise a router could go on sending clients to that node.`,
    );
}

type Meta = NonNullable<SmtpStackArgs["meta"]>;

/** Returns the input `meta` for a part that starts or stops in order with the address. A value of the user is kept. */
export function withoutWait<Given extends Meta | undefined>(
  { waitForFencing }: Pick<SmtpStackArgs, "waitForFencing">,
  meta: Given,
): Given | Meta {
  return waitForFencing === false
    ? pulumi.output<Meta | undefined>(meta).apply((given) => ({ ...quorumOnly, ...given }))
    : meta;
}
