/** The objects of a health check, as the input `healthCheck` of an SmtpStack declares them. */
import { isDeepStrictEqual } from "node:util";
import { validateHealthCheck } from "../sdk/components/healthCheck";
import {
  banConstraint,
  checkAgent,
  healthCheckDefaults,
} from "../model/healthCheck";
import { checkOperations } from "../model/healthCheckOperations";
import type { Lookup } from "../model/lookup";
import { cloneOf } from "../model/hotStandby";
import type { Declaration, Inputs } from "./declaration";
import { omit } from "./spelling";

export interface HealthCheck {
  readonly id: string;
  /** The value of the input: what is not the default. */
  readonly inputs: Inputs;
  /** The primitive, its clone and the constraint. */
  readonly parts: readonly Declaration[];
}

const defaults: Inputs = { ...healthCheckDefaults, port: 25 };

export function isCheck({ kind, id, inputs }: Declaration): boolean {
  return kind === "primitive" && inputs.agent === checkAgent(id);
}

/** The id of the service that a check watches. */
export function checkedBy({ inputs }: Declaration): string {
  return String((inputs.options as Inputs | undefined)?.service);
}

/** Returns undefined unless all three objects are exactly what an SmtpStack would declare for that address. */
export function asHealthCheck(
  check: Declaration,
  address: Declaration,
  withId: Lookup<Declaration>,
): HealthCheck | undefined {
  const { options = {}, operations = {} } = check.inputs as {
    options?: { port?: number; timeout?: number; failures?: number };
    operations?: { monitor?: { interval?: string } };
  };
  const { port = 0, timeout = 0, failures = 0 } = options;
  const interval = operations.monitor?.interval ?? "";
  const settings = { interval, timeout: `${timeout}s`, failures, port };
  if (!isValid(settings)) return undefined;
  const { id: ban, rule, score } = banConstraint(check.id);
  const expected: Record<string, Inputs> = {
    [check.id]: {
      agent: checkAgent(check.id),
      options: {
        service: checkedBy(check),
        address: address.id,
        ip: address.inputs.ip,
        port,
        timeout,
        failures,
      },
      operations: checkOperations({ interval, timeout, failures }),
    },
    [cloneOf(check.id)]: { resource: check.id },
    [ban]: { resource: address.id, rule, score },
  };
  const parts = withId(Object.keys(expected)).filter(({ id, inputs }) =>
    isDeepStrictEqual(inputs, expected[id]),
  );
  if (parts.length !== Object.keys(expected).length) return undefined;
  const inputs = Object.entries(settings).filter(
    ([name, value]) => value !== defaults[name],
  );
  return { id: check.id, inputs: Object.fromEntries(inputs), parts };
}

function isValid(settings: Inputs): boolean {
  try {
    validateHealthCheck("", settings);
    return true;
  } catch {
    return false;
  }
}

/** The timeout of start and stop that the agent advises. */
const advisedTimeout = "60s";

/** Prepares the declarations of all checks and of the services that they watch, whether or not an SmtpStack will take them. */
export function withHealthChecks(
  declarations: readonly Declaration[],
): (one: Declaration) => Declaration {
  const checked = new Set(declarations.filter(isCheck).map(checkedBy));
  return (one) => {
    if (one.kind === "systemdResource" && checked.has(one.id))
      return { ...one, inputs: { ...one.inputs, reportCrashes: true } };
    if (!isCheck(one) || one.inputs.operations === undefined) return one;
    const operations = Object.entries(
      one.inputs.operations as Record<string, Inputs>,
    ).map(([name, given]) => [
      name,
      name !== "monitor" && given.timeout === advisedTimeout
        ? omit(given, "timeout")
        : given,
    ]);
    return {
      ...one,
      inputs: { ...one.inputs, operations: Object.fromEntries(operations) },
    };
  };
}

/** A check that is declared by itself relies on files that only an SmtpStack installs. */
export function withAgentLeft(one: Declaration): Declaration {
  const agent =
    "the files of its agent on the nodes, which only the input healthCheck of an SmtpStack installs and removes";
  return isCheck(one) ? { ...one, left: [...one.left, agent] } : one;
}
