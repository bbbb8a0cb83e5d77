/** Validates the `healthCheck` input of an SmtpStack, and declares the resources that implement it. */
import * as pulumi from "@pulumi/pulumi";
import { parseDuration } from "../../pacemaker/model/values";
import {
  defaultCheckPort,
  healthCheckBanConstraint,
  healthCheckMeta,
  packageAgent,
  healthCheckDefaults,
  healthCheckPreference,
  healthCheckOperations,
  type HealthCheckTiming,
} from "../../pacemaker/model/healthCheck";
import { postfixInstanceOfUnit } from "../model/instance";
import { ColocationConstraint, LocationConstraint } from "../../resources/constraints/constraints";
import type { FloatingIp } from "../../resources/floatingIp/floatingIp";
import { declareClonedAgent, identifyAgent, lastToStart, type AgentOwner, type BindAgents } from "./agentResources";
import { deriveFromId, type StackContext } from "./stackContext";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import { bindGate } from "./withoutQuorum";
import type { HealthCheckArgs, SmtpStackArgs } from "./stackArgs";
import { assertKnownFields } from "./inputChecks";
import { isOutputOrPromise } from "../../engine/sdk/secrets";
import { isProperties } from "../../engine/manifest/inputs";
import { healthCheckRules, healthCheckFields } from "./model/validValues";

/**
 * Validates the `healthCheck` input. Fields that are Outputs or Promises are skipped; they are validated once they
 * resolve.
 *
 * @throws RunError that names the invalid field.
 */
export function validateHealthCheck(name: string, given: unknown): void {
  if (typeof given === "boolean") return;
  if (!isProperties(given) || isOutputOrPromise(given))
    throw inputError(
      `${name}: healthCheck must be false, a plain object such as { failures: 2 }, or be left out. Its fields may be Outputs.`,
    );
  assertKnownFields(name, "healthCheck", given, healthCheckFields);
  for (const [field, value] of Object.entries(given)) {
    const [expected, isValid] = healthCheckRules[field]!;
    if (value !== undefined && !isOutputOrPromise(value) && !isValid(value))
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
