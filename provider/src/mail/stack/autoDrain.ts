/** Validates the `autoDrain` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { packageAgent } from "../../pacemaker/model/healthCheck";
import { networkAgents } from "../../pacemaker/model/networkMembers";
import { drainInputs, drainMeta } from "../../pacemaker/model/stackAgents";
import { chooseDrainServices, type DrainChoice } from "../queues/model/drainServices";
import { drainUnit, postfixInstanceOfUnit } from "../model/instance";
import type { DrainSettings } from "../../resources/agents/files";
import { automaticDrainPreamble } from "../queues/model/drain";
import { filelessAgents } from "../queues/model/drainHandicaps";
import { deriveFromReferences } from "../../engine/sdk/reference";
import { declareClonedAgent, identifyTask, type AgentOwner } from "./agentResources";
import { deriveFromId } from "./deriveFromId";
import { withoutStackTrace } from "../../engine/sdk/errorWithoutStack";
import { networkMemberIds } from "./members";
import type { StackContext } from "./stackContext";
import type { RequiredServiceArgs, SmtpStackArgs } from "./stackArgs";

const refusal = (name: string, problem: string): Error =>
  withoutStackTrace(new pulumi.RunError(`${name}: autoDrain ${problem}.`));

function chooseAmong(
  required: readonly RequiredServiceArgs[],
): DrainChoice<{ unit: string; isCloned: boolean; index: number }> {
  return chooseDrainServices(
    required.map(({ unit, everyNode }, index) => ({ unit, isCloned: everyNode === true, index })),
  );
}

/** Returns why the task "drain" cannot work, as the rest of a sentence that begins with "autoDrain". */
export function findDrainObstacle(
  unit: string | undefined,
  required: readonly RequiredServiceArgs[],
): string | undefined {
  if (unit !== undefined && postfixInstanceOfUnit(unit) === undefined)
    return `needs a unit of Postfix, such as "postfix" or "postfix@mx", but unit is ${JSON.stringify(unit)}`;
  const doubtful = chooseAmong(required).doubtful.map((service) => `"${service.unit}"`);
  if (doubtful.length === 0) return undefined;
  return (
    `would run Postfix's milters and filters without ${doubtful.join(", ")}, which they may need, and which runs on one ` +
    `node only. Set everyNode for it in requires`
  );
}

/** @throws RunError if the input is invalid, or asks for a drain that could not run the required services. */
export function validateAutoDrain(name: string, args: SmtpStackArgs, required: readonly RequiredServiceArgs[]): void {
  if (typeof (args.autoDrain ?? true) !== "boolean")
    throw refusal(name, "must be true or false, and cannot be an Output");
  const obstacle = args.autoDrain && args.standby !== "hot" && findDrainObstacle(undefined, required);
  if (obstacle) throw refusal(name, `${obstacle}, or remove autoDrain`);
}

/**
 * Without settings, the task does nothing. That is the case if `unit` is an Output that names no unit of Postfix.
 *
 * @param requiredIds the id of each entry of `required`
 */
export function drainSettings(
  { name, args, ids }: StackContext,
  required: readonly RequiredServiceArgs[],
  requiredIds: readonly pulumi.Input<string>[],
): pulumi.Output<DrainSettings | undefined> {
  const { unit = "postfix" } = args;
  return deriveFromReferences(
    { spool: ids.spool, unitName: unit, serviceIds: [...requiredIds] },
    ({ spool, unitName, serviceIds }) => {
      const instance = postfixInstanceOfUnit(unitName);
      if (instance === undefined && args.autoDrain) throw refusal(name, findDrainObstacle(unitName, required)!);
      if (instance === undefined) return undefined;
      const services = chooseAmong(required).copied.map(({ index }) => serviceIds[index]!);
      return {
        instance,
        services,
        known: [spool, ...serviceIds],
        drain: `${drainUnit(instance)}.service`,
        preamble: automaticDrainPreamble(instance),
        fileless: filelessAgents.source,
        network: networkAgents.source,
      };
    },
  );
}

/** Returns the resources that the group must depend on, so that they stay if a destroy is refused. */
export function declareAutoDrain(owner: AgentOwner, { ids, args: { members } }: StackContext): pulumi.Resource[] {
  const drain = identifyTask(owner, ids.service, "drain");
  const { options, operations } = deriveFromId(ids.service, drainInputs);
  const meta = members && deriveFromReferences({ members }, (given) => drainMeta(networkMemberIds(given.members)));
  return [
    declareClonedAgent(owner, drain, {
      agent: deriveFromId(drain.id, packageAgent),
      options,
      operations,
      ...(meta && { meta }),
    }),
  ];
}
