/** Validates the `waitForFencing` input of an SmtpStack, and derives the meta attributes of its parts. */
import * as pulumi from "@pulumi/pulumi";
import { quorumOnly } from "../../pacemaker/model/earlyTakeover";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { findNetworkTestSwitch } from "./networkTest";
import type { SmtpStackArgs } from "./stackArgs";

/** @throws RunError if the input is invalid, or if the stack needs the wait. */
export function validateWaitForFencing(name: string, args: SmtpStackArgs): void {
  const { waitForFencing, spool } = args;
  if (typeof (waitForFencing ?? true) !== "boolean")
    throw inputError(`${name}: waitForFencing must be true or false, and cannot be an Output.`);
  if (waitForFencing !== false) return;
  if (spool !== undefined)
    throw inputError(
      `${name}: a stack with a spool must wait for the fencing, because the lost node may still write to the queue. ` +
        `Remove "waitForFencing: false".`,
    );
  const conflict = findNetworkTestSwitch(args);
  if (conflict)
    throw inputError(
      `${name}: "waitForFencing: false" needs the network test, so remove ${conflict}. The health check announces the ` +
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
