/** Validates the `healthCheck` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/duration";
import {
  defaultCheckPort,
  healthCheckBanConstraint,
  healthCheckMeta,
  packageAgent,
  healthCheckDefaults,
  healthCheckPreference,
} from "../../pacemaker/model/healthCheck";
import { healthCheckOperations, type HealthCheckTiming } from "../../pacemaker/model/healthCheckOperations";
import { postfixInstanceOfUnit } from "../model/instance";
import { ColocationConstraint } from "../../resources/constraints/colocationConstraint";
import type { FloatingIp } from "../../resources/floatingIp/floatingIp";
import { LocationConstraint } from "../../resources/constraints/locationConstraint";
import { declareClonedAgent, identifyAgent, lastToStart, type AgentOwner, type BindAgents } from "./agentResources";
import { deriveFromId } from "./deriveFromId";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { bindGate } from "./gate";
import type { StackContext } from "./stackContext";
import type { HealthCheckArgs, SmtpStackArgs } from "./stackArgs";

const isValidDuration = (value: unknown): boolean =>
  typeof value === "string" && isPcsDuration(value) && isInRange(parseDuration(value)! / 1000, 3600);

const isInRange = (value: unknown, max: number): boolean =>
  Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max;

const expectedDuration = `a time in whole seconds from "1s" to "1h"`;

/** For each field of `healthCheck`: the expected value in words, for the error message, and its validator. */
const fieldRules: Readonly<Record<string, readonly [string, (value: unknown) => boolean]>> = {
  interval: [expectedDuration, isValidDuration],
  timeout: [expectedDuration, isValidDuration],
  failures: ["a whole number from 1 to 100", (value) => isInRange(value, 100)],
  port: ["a TCP port from 1 to 65535", (value) => isInRange(value, 65535)],
  acceptsMail: ["true or false", (value) => typeof value === "boolean"],
  network: ["true or false", (value) => typeof value === "boolean"],
};

/**
 * Validates the `healthCheck` input. Fields that are Outputs or Promises are skipped; they are validated once they
 * resolve.
 *
 * @throws RunError that names the invalid field.
 */
export function validateHealthCheck(name: string, given: unknown): void {
  if (typeof given === "boolean") return;
  const isPending = (value: unknown): boolean => pulumi.Output.isInstance(value) || value instanceof Promise;
  const isObject = typeof given === "object" && !Array.isArray(given);
  if (!isObject || given === null || isPending(given))
    throw inputError(
      `${name}: healthCheck must be false, a plain object such as { failures: 2 }, or be left out. Its fields may be Outputs.`,
    );
  for (const [field, value] of Object.entries(given)) {
    if (!Object.hasOwn(fieldRules, field))
      throw inputError(
        `${name}: healthCheck has no field ${field}. Its fields are ${Object.keys(fieldRules).join(", ")}.`,
      );
    const [expected, isValid] = fieldRules[field]!;
    if (value !== undefined && !isPending(value) && !isValid(value))
      throw inputError(`${name}: healthCheck.${field} is ${JSON.stringify(value)}, but must be ${expected}.`);
  }
}

/** Whether the program has asked for the check, itself or by an input that needs it. Only then is an obstacle an error. */
export const isCheckRequested = ({ healthCheck, waitForQuorum, waitForFencing }: SmtpStackArgs): boolean =>
  Boolean(healthCheck) || waitForQuorum === false || waitForFencing === false;

/**
 * Returns why the stack cannot have a check, given its stop timeout and its `listeningPorts`. `postfix stop` waits 5 s
 * for a hung master process before it kills it.
 */
export function findCheckObstacle(stop: string | undefined, ports?: readonly unknown[]): string | undefined {
  const minStopTimeoutMs = 10_000;
  if ((parseDuration(String(stop)) ?? minStopTimeoutMs) < minStopTimeoutMs)
    return (
      `timeouts.stop is ${JSON.stringify(stop)}, but must be at least "10s" with healthCheck. ` +
      `A hung Postfix takes more than 5 s to stop, and Pacemaker fences a node on which a stop times out`
    );
  return ports?.length === 0 ? "listeningPorts names no port to test" : undefined;
}

/**
 * Resolves and validates the settings of the check, and fills in the defaults. The returned `timeout` is in seconds.
 */
function resolveSettings(
  name: string,
  args: HealthCheckArgs,
  { listeningPorts, args: stack }: StackContext,
): pulumi.Output<HealthCheckTiming & { port: number; canRun: boolean }> {
  const inputs = pulumi.output({
    healthCheck: args,
    ports: listeningPorts,
    timeouts: stack.timeouts,
    unit: stack.unit,
  });
  return inputs.apply(({ healthCheck, ports, timeouts, unit = "postfix" }) => {
    validateHealthCheck(name, healthCheck);
    const isRequested = isCheckRequested(stack);
    // A check that the program has asked for has its own default port.
    const obstacle = findCheckObstacle(timeouts?.stop, isRequested ? undefined : ports);
    if (obstacle && isRequested) throw inputError(`${name}: ${obstacle}.`);
    return {
      canRun: !obstacle,
      interval: healthCheck.interval ?? healthCheckDefaults.interval,
      timeout: parseDuration(healthCheck.timeout ?? healthCheckDefaults.timeout)! / 1000,
      failures: healthCheck.failures ?? healthCheckDefaults.failures,
      port: healthCheck.port ?? defaultCheckPort(ports),
      acceptsMail: healthCheck.acceptsMail ?? (!obstacle && postfixInstanceOfUnit(unit) !== undefined),
      network: healthCheck.network ?? healthCheckDefaults.network,
      hasGate: stack.waitForQuorum === false,
    };
  });
}

/**
 * Declares the check's primitive and clone, the location rule that keeps the address off a node that
 * the check has banned, the preference for nodes that can run the check, and the constraints of a gate.
 */
export function declareHealthCheck(
  owner: AgentOwner,
  stack: StackContext,
  args: HealthCheckArgs,
  floatingIp: FloatingIp,
): BindAgents {
  const { name, connection, adopt, parent } = owner;
  const { ids } = stack;
  const { ip, standby, spool, timeouts, listeningPorts } = stack.args;
  const settings = resolveSettings(name, args, stack);
  const check = identifyAgent(owner, ids.check, "check");
  const { port, timeout, failures } = settings;
  const inputs = {
    agent: deriveFromId(ids.check, packageAgent),
    options: { service: ids.service, address: ids.ip, ip, port, timeout, failures },
    operations: settings.apply(healthCheckOperations),
    meta: pulumi.output(stack.listeningPorts).apply(healthCheckMeta),
  };
  // An Output can reveal an obstacle after the check has been declared by default. Its clone then has no instance.
  const isCertain = isCheckRequested(stack.args) || (timeouts === undefined && listeningPorts === undefined);
  const cloneMeta = isCertain
    ? undefined
    : settings.canRun.apply((canRun) => (canRun ? undefined : { "clone-max": 0 }));
  const clone = declareClonedAgent(owner, check, inputs, cloneMeta);
  const ban = new LocationConstraint(
    `${check.name}-banned`,
    {
      connection,
      adopt,
      resourceId: deriveFromId(ids.check, (id) => healthCheckBanConstraint(id).id),
      resource: floatingIp,
      rule: deriveFromId(ids.check, (id) => healthCheckBanConstraint(id).rule),
      score: deriveFromId(ids.check, (id) => healthCheckBanConstraint(id).score),
    },
    { parent },
  );
  const preference = (id: string) => healthCheckPreference(id, spool?.replicate !== undefined);
  return (address, service) => [
    ban,
    ...(owner.gate ? bindGate(owner, stack, { gate: owner.gate, checkClone: clone, address }) : []),
    new ColocationConstraint(
      `${check.name}-preferred`,
      {
        connection,
        adopt,
        resourceId: deriveFromId(ids.check, (id) => preference(id).id),
        resource: clone,
        withResource: lastToStart(standby, address, service),
        score: deriveFromId(ids.check, (id) => preference(id).score),
      },
      { parent },
    ),
  ];
}
