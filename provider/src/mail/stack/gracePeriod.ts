/** Validates the `gracePeriod` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { isFromOneTo, secondsOf } from "./model/validValues";
import { isOutputOrPromise } from "../../engine/sdk/secrets";
import { packageAgent } from "../../pacemaker/model/healthCheck";
import {
  graceConstraintIds,
  graceInputs,
  maxGraceSeconds,
  noresetInputs,
  graceConstraints,
} from "../../pacemaker/model/stackAgents";
import { ColocationConstraint, OrderConstraint } from "../../resources/constraints/constraints";
import {
  declareAgent,
  declareClonedAgent,
  identifyTask,
  lastToStart,
  type AgentOwner,
  type BindAgents,
} from "./agentResources";
import { deriveFromId, type StackContext } from "./stackContext";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { addressAndMembers } from "./members";

/** Validates the input, unless it is an Output or a Promise. Those are validated once they resolve. */
export function validateGracePeriod(name: string, given: unknown): void {
  if (isOutputOrPromise(given) || isFromOneTo(maxGraceSeconds, secondsOf(given))) return;
  throw inputError(
    `${name}: gracePeriod is ${JSON.stringify(given)}, but must be a time in whole seconds from "1s" to "2min", or be left out.`,
  );
}

/**
 * Within 30 s, Linux repeats a connection request for the last time after 19 s, or after 15 s before version 6.5. The
 * move itself needs the rest of that time.
 */
const longestSafeSeconds = 10;

function warnOfLongPeriod({ name, parent }: AgentOwner, seconds: number): void {
  if (seconds <= longestSafeSeconds) return;
  void pulumi.log.warn(
    `${name}: clients may not wait out this gracePeriod. One long transaction makes new connections wait for the whole period and the move, ` +
      `and a client with a timeout of 30 s, such as Postfix, makes its last attempt after 15 to 19 s. Set it to "${longestSafeSeconds}s" or less.`,
    parent,
  );
}

/**
 * Declares the tasks "grace" and "noreset". Neither is a member of the group. The address has only an optional order
 * after "noreset", and nothing depends on "grace", so adding or removing them restarts nothing.
 */
export function declareGracePeriod(owner: AgentOwner, { args, ids, listeningPorts }: StackContext): BindAgents {
  const { gracePeriod, standby, members } = args;
  const serviceId = ids.service;
  const { name, connection, adopt, parent } = owner;
  const grace = identifyTask(owner, serviceId, "grace");
  const noreset = identifyTask(owner, serviceId, "noreset");
  const settings = pulumi.all([gracePeriod, listeningPorts]).apply(([period, resolved]) => {
    if (resolved.length === 0) throw inputError(`${name}: gracePeriod needs at least one port in listeningPorts.`);
    validateGracePeriod(name, period);
    const seconds = secondsOf(period);
    warnOfLongPeriod(owner, seconds);
    return { seconds, ports: resolved, waitForFencing: args.waitForFencing };
  });
  const inputsOf = (id: pulumi.Input<string>, derive: typeof graceInputs) => {
    const { options, operations, meta } = pulumi.all([serviceId, settings]).apply((given) => derive(...given));
    return { agent: deriveFromId(id, packageAgent), options, operations, meta };
  };
  const clone = declareClonedAgent(owner, noreset, inputsOf(noreset.id, noresetInputs));
  const resource = declareAgent(owner, grace, inputsOf(grace.id, graceInputs));
  const common = (kind: keyof ReturnType<typeof graceConstraintIds>) => ({
    connection,
    adopt,
    resourceId: deriveFromId(serviceId, (id) => graceConstraintIds(id)[kind]),
  });
  return (floatingIp, service) => {
    const resources = addressAndMembers(floatingIp, members);
    const parts = {
      grace: resource,
      noreset: clone,
      address: floatingIp,
      last: lastToStart(standby, floatingIp, service),
    };
    const inputs = graceConstraints<(typeof parts)[keyof typeof parts], typeof resources>(parts, resources);
    const order = (resourceName: string, kind: "order" | "noreset" | "members"): OrderConstraint =>
      new OrderConstraint(resourceName, { ...common(kind), ...inputs[kind] }, { parent });
    return [
      new ColocationConstraint(
        `${grace.name}-colocation`,
        { ...common("colocation"), ...inputs.colocation },
        { parent },
      ),
      order(`${grace.name}-order`, "order"),
      order(`${noreset.name}-order`, "noreset"),
      ...(members === undefined ? [] : [order(`${grace.name}-members`, "members")]),
    ];
  };
}
