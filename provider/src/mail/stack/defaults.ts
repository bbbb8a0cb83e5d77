/** Decides which of the features that are on by default an SmtpStack gets, and reports those that cannot work. */
import * as pulumi from "@pulumi/pulumi";
import { postfixInstanceOfUnit } from "../model/instance";
import { findDrainObstacle } from "./autoDrain";
import { findCheckObstacle, isCheckRequested } from "./healthCheck";
import type { RequiredServiceArgs, SmtpStackArgs } from "./stackArgs";
import type { Features } from "./stackContext";

/** Returns the input if it is a plain value, and undefined if it is an Output or a Promise. */
const ifPlain = <Value>(input: pulumi.Input<Value>): Value | undefined =>
  pulumi.Output.isInstance(input) || input instanceof Promise ? undefined : input;

/** Returns the inputs with the one that `waitForQuorum: false` implies. */
export function withImpliedStandby(args: SmtpStackArgs): SmtpStackArgs {
  // A spool is refused with `waitForQuorum: false`, and that error should not blame an input that the program lacks.
  const isImplied = args.waitForQuorum === false && args.standby === undefined && args.spool === undefined;
  return isImplied ? { ...args, standby: "hot" } : args;
}

/** In hot standby, each node's own Postfix delivers its mail. */
const wantsDrain = ({ autoDrain, standby }: SmtpStackArgs): boolean => autoDrain !== false && standby !== "hot";

/**
 * Returns the features that the stack declares resources for. An obstacle that an Output reveals comes too late for
 * that, so the agent concerned is then declared and does nothing.
 */
export function chooseFeatures(args: SmtpStackArgs, required: readonly RequiredServiceArgs[]): Features {
  const { healthCheck = true, autoDrain } = args;
  const checkObstacle = findCheckObstacle(ifPlain(ifPlain(args.timeouts)?.stop), ifPlain(args.listeningPorts));
  const hasCheck = healthCheck !== false && (isCheckRequested(args) || checkObstacle === undefined);
  const drainObstacle = findDrainObstacle(ifPlain(args.unit), required);
  return {
    healthCheck: hasCheck ? (healthCheck === true ? {} : healthCheck) : undefined,
    hasDrain: wantsDrain(args) && (autoDrain === true || drainObstacle === undefined),
  };
}

/** Warns once of all the defaults that the stack lacks, unless the program has turned them off. */
export function warnOfMissingDefaults(
  name: string,
  args: SmtpStackArgs,
  required: readonly RequiredServiceArgs[],
  stack: pulumi.Resource,
): void {
  const { healthCheck, autoDrain, unit, standby, timeouts, listeningPorts } = args;
  const acceptsMail = typeof healthCheck === "object" ? healthCheck.acceptsMail : undefined;
  pulumi.output({ unit, standby, timeouts, listeningPorts, acceptsMail }).apply((given) => {
    const hasCheck = healthCheck !== false;
    const noCheck =
      hasCheck && !isCheckRequested(args) && findCheckObstacle(given.timeouts?.stop, given.listeningPorts);
    const isOtherServer = postfixInstanceOfUnit(given.unit ?? "postfix") === undefined;
    const noIntakeTest = hasCheck && !noCheck && isOtherServer && given.acceptsMail === undefined;
    const noDrain = autoDrain === undefined && given.standby !== "hot" && findDrainObstacle(given.unit, required);
    const missing = [
      noCheck &&
        `A hung Postfix keeps the address, because the stack has no health check: ${noCheck}. To accept that, set "healthCheck: false".`,
      noIntakeTest &&
        `The health check only asks for a greeting, because ${JSON.stringify(given.unit)} is not a unit of Postfix. ` +
          `To accept that, set "healthCheck: { acceptsMail: false }".`,
      noDrain && `Mail waits on a passive node, because autoDrain ${noDrain}. To accept that, set "autoDrain: false".`,
    ].filter(Boolean);
    if (missing.length > 0) void pulumi.log.warn(`${name}: ${missing.join("\n")}`, stack);
  });
}
