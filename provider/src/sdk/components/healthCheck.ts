/** The resources that an SmtpStack declares for its `healthCheck`. */
import * as pulumi from "@pulumi/pulumi";
import { isPlainDuration, parseDuration } from "../../model/duration";
import {
  banConstraint,
  checkAgent,
  healthCheckDefaults,
} from "../../model/healthCheck";
import { checkOperations } from "../../model/healthCheckOperations";
import { cloneOf } from "../../model/hotStandby";
import { agentFiles, probeAgain } from "../../postfix/healthCheck/agentFiles";
import type { TimeoutsArgs } from "../args";
import { Clone } from "../clone";
import type { ConnectionArgs } from "../connection";
import type { FloatingIp } from "../floatingIp";
import { LocationConstraint } from "../locationConstraint";
import { Primitive } from "../primitive";
import { SynchronizedFiles } from "../synchronizedFiles";
import { withoutFrames } from "./errorWithoutStack";

/** How the cluster checks that Postfix answers. `{}` takes the defaults. */
export interface HealthCheckArgs {
  /** The pause between two checks, in whole seconds. Default "5s". */
  interval?: pulumi.Input<string | undefined>;
  /** How long the check waits for each reply of Postfix, in whole seconds. Default "3s". */
  timeout?: pulumi.Input<string | undefined>;
  /** How many dialogues must fail in a row before the address moves, from 1 to 100. Default 3. */
  failures?: pulumi.Input<number | undefined>;
  /**
   * The TCP port of the dialogue. With port 465, TLS is used from the first byte. Default: 25, or the first of
   * `listeningPorts` if 25 is not among them.
   */
  port?: pulumi.Input<number | undefined>;
}

/** What the check needs to know of its stack. */
export interface CheckedStack {
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly adopt: pulumi.Input<"update" | undefined>;
  readonly ids: Readonly<
    Record<"check" | "service" | "ip", pulumi.Input<string>>
  >;
  readonly ip: pulumi.Input<string>;
  readonly listeningPorts: pulumi.Input<number[]>;
  readonly timeouts: pulumi.Input<TimeoutsArgs | undefined>;
  readonly floatingIp: FloatingIp;
}

const smtpPort = 25;

const isSeconds = (value: unknown): boolean =>
  typeof value === "string" &&
  isPlainDuration(value) &&
  isInRange(parseDuration(value)! / 1000, 3600);

const isInRange = (value: unknown, most: number): boolean =>
  Number.isInteger(value) && Number(value) >= 1 && Number(value) <= most;

const duration = `a time in whole seconds from "1s" to "1h"`;

const fields: Readonly<
  Record<string, readonly [string, (value: unknown) => boolean]>
> = {
  interval: [duration, isSeconds],
  timeout: [duration, isSeconds],
  failures: ["a whole number from 1 to 100", (value) => isInRange(value, 100)],
  port: ["a TCP port from 1 to 65535", (value) => isInRange(value, 65535)],
};

/**
 * Checks the fields whose values are known. The others are checked again when they are.
 *
 * @throws RunError that names the wrong field.
 */
export function validateHealthCheck(name: string, given: unknown): void {
  const isPending = (value: unknown): boolean =>
    pulumi.Output.isInstance(value) || value instanceof Promise;
  const isObject = typeof given === "object" && !Array.isArray(given);
  if (!isObject || given === null || isPending(given))
    throw withoutFrames(
      new pulumi.RunError(
        `${name}: healthCheck must be a plain object, such as {}, or be left out. Its fields may be Outputs.`,
      ),
    );
  for (const [field, value] of Object.entries(given)) {
    if (!Object.hasOwn(fields, field))
      throw withoutFrames(
        new pulumi.RunError(
          `${name}: healthCheck has no field ${field}. Its fields are ${Object.keys(fields).join(", ")}.`,
        ),
      );
    const [expected, isValid] = fields[field]!;
    if (value !== undefined && !isPending(value) && !isValid(value))
      throw withoutFrames(
        new pulumi.RunError(
          `${name}: healthCheck.${field} is ${JSON.stringify(value)}, but must be ${expected}.`,
        ),
      );
  }
}

/** Keeps a plain id plain, because the other resources of the program can wait only for ids that they know at once. */
function fromId<Value>(
  id: pulumi.Input<string>,
  derive: (id: string) => Value,
): Value | pulumi.Output<Value> {
  return typeof id === "string" ? derive(id) : pulumi.output(id).apply(derive);
}

/** "postfix stop" waits 5 s for a hung master before it kills it. If the stop times out, Pacemaker fences the node. */
function refuseShortStop(name: string, stop: string | undefined): void {
  const leastMs = 10_000;
  if ((parseDuration(String(stop)) ?? leastMs) < leastMs)
    throw withoutFrames(
      new pulumi.RunError(
        `${name}: timeouts.stop is ${JSON.stringify(stop)}, but must be at least "10s" with healthCheck. ` +
          `A hung Postfix takes more than 5 s to stop, and Pacemaker fences a node on which a stop times out.`,
      ),
    );
}

function settingsOf(
  name: string,
  args: HealthCheckArgs,
  { listeningPorts, timeouts }: CheckedStack,
): pulumi.Output<{
  interval: string;
  timeout: number;
  failures: number;
  port: number;
}> {
  const inputs = pulumi.all([
    pulumi.output(args),
    listeningPorts,
    pulumi.output(timeouts),
  ]);
  return inputs.apply(([given, ports, limits]) => {
    validateHealthCheck(name, given);
    refuseShortStop(name, limits?.stop);
    const usualPort = ports.includes(smtpPort) ? smtpPort : ports[0];
    return {
      interval: given.interval ?? healthCheckDefaults.interval,
      timeout:
        parseDuration(given.timeout ?? healthCheckDefaults.timeout)! / 1000,
      failures: given.failures ?? healthCheckDefaults.failures,
      port: given.port ?? usualPort ?? smtpPort,
    };
  });
}

/**
 * Declares the agent's files, the check with its clone, and the rule that keeps the address off a banned node.
 *
 * @returns the resources that Postfix depends on. Pulumi then deletes them after the stack's group, which may refuse a destroy.
 */
export function declareHealthCheck(
  name: string,
  args: HealthCheckArgs,
  stack: CheckedStack,
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const { connection, adopt, ids, ip, floatingIp } = stack;
  const settings = settingsOf(name, args, stack);
  // A primitive cannot be replaced inside its clone. With the id in the names, another id is a new check beside the old one.
  const prefix = `${name}-${typeof ids.check === "string" ? ids.check : "check"}`;
  const agent = new SynchronizedFiles(
    `${prefix}_agent`,
    {
      connection,
      resourceId: fromId(ids.check, (id) => `${id}_agent`),
      files: fromId(ids.check, (id) => agentFiles(id).files),
      folders: fromId(ids.check, (id) => agentFiles(id).folders),
      activate: fromId(ids.check, probeAgain),
      removeOnDelete: true,
    },
    { parent },
  );
  const check = new Primitive<string>(
    prefix,
    {
      connection,
      adopt,
      resourceId: ids.check,
      agent: fromId(ids.check, checkAgent),
      options: {
        service: ids.service,
        address: ids.ip,
        ip,
        port: settings.port,
        timeout: settings.timeout,
        failures: settings.failures,
      },
      operations: settings.apply(checkOperations),
    },
    { parent, dependsOn: [agent] },
  );
  const clone = new Clone(
    `${prefix}-clone`,
    {
      connection,
      adopt,
      resourceId: fromId(ids.check, cloneOf),
      resource: check,
    },
    { parent },
  );
  const ban = new LocationConstraint(
    `${prefix}-banned`,
    {
      connection,
      adopt,
      resourceId: fromId(ids.check, (id) => banConstraint(id).id),
      resource: floatingIp,
      rule: fromId(ids.check, (id) => banConstraint(id).rule),
      score: fromId(ids.check, (id) => banConstraint(id).score),
    },
    { parent },
  );
  return [clone, ban];
}
