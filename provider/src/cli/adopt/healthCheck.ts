/** Recognizes the CIB objects of a health check, and converts them to the `healthCheck` input of an SmtpStack. */
import { healthCheckRules } from "../../mail/stack/model/validValues";
import {
  defaultCheckPort,
  healthCheckBanConstraint,
  healthCheckMeta,
  listeningPortsIn,
  packageAgent,
  healthCheckDefaults,
  healthCheckPreference,
  healthCheckOperations,
  keepsGateAtLevel,
  testsAtLevel,
} from "../../pacemaker/model/healthCheck";
import type { Lookup } from "../../pacemaker/model/lookup";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { findAgentObjects } from "./agentObjects";
import { withInputs, omit, type Declaration, type Inputs } from "./declaration";

export interface AdoptedHealthCheck {
  readonly id: string;
  /** The value of the `healthCheck` input. Fields that have their default value are omitted. */
  readonly inputs: Inputs;
  /** The stack's `listeningPorts`, from the check's meta attributes. Undefined if these name no ports. */
  readonly ports: readonly number[] | undefined;
  /** Whether its monitor has the level of a stack with `waitForQuorum: false`. */
  readonly hasGate: boolean;
  /** The declarations that the input replaces: the check's primitive, its clone and its constraints. */
  readonly parts: readonly Declaration[];
}

interface Monitor {
  readonly interval?: string;
  readonly OCF_CHECK_LEVEL?: number;
}

/** Whether the declaration is a primitive that runs one of our agents. */
function isAgentDeclaration({ kind, id, inputs }: Declaration): boolean {
  return kind === "primitive" && inputs.agent === packageAgent(id);
}

export function isHealthCheckDeclaration(declaration: Declaration): boolean {
  return isAgentDeclaration(declaration) && (declaration.inputs.options as Inputs | undefined)?.task === undefined;
}

/** Returns the id of the service that a health check monitors. */
export function checkedServiceId({ inputs }: Declaration): string {
  return String((inputs.options as Inputs | undefined)?.service);
}

/**
 * Converts a health check to the `healthCheck` input. Returns undefined unless its primitive, clone and constraint are
 * exactly what an SmtpStack would declare for this address. The check of an earlier release lacks the colocation, which
 * the stack then adds.
 */
export function asHealthCheck(
  check: Declaration,
  address: Declaration,
  isHot: boolean,
  lookUpById: Lookup<Declaration>,
): AdoptedHealthCheck | undefined {
  const { options = {}, operations = {} } = check.inputs as {
    options?: { port?: number; timeout?: number; failures?: number };
    operations?: { monitor?: Monitor | Monitor[] };
  };
  const { port = 0, timeout = 0, failures = 0 } = options;
  const [monitor] = [operations.monitor].flat();
  const interval = monitor?.interval ?? "";
  const tests = testsAtLevel(monitor?.OCF_CHECK_LEVEL ?? 0);
  const hasGate = keepsGateAtLevel(monitor?.OCF_CHECK_LEVEL ?? 0);
  const settings = { ...tests, interval, timeout: `${timeout}s`, failures, port };
  if (!areValidSettings(settings)) return undefined;
  const { id: banId, rule, score } = healthCheckBanConstraint(check.id);
  const preference = healthCheckPreference(check.id);
  const withResource = isHot ? address.id : checkedServiceId(check);
  const ports = listeningPortsIn(check.inputs.meta);
  const expected: Record<string, Inputs> = {
    [check.id]: {
      agent: packageAgent(check.id),
      options: {
        service: checkedServiceId(check),
        address: address.id,
        ip: address.inputs.ip,
        port,
        timeout,
        failures,
      },
      operations: healthCheckOperations({ interval, timeout, failures, ...tests, hasGate }),
      ...(ports && { meta: healthCheckMeta(ports) }),
    },
    [hotStandbyCloneId(check.id)]: { resource: check.id },
    [banId]: { resource: address.id, rule, score },
    ...(lookUpById([preference.id]).length > 0 && {
      [preference.id]: { resource: hotStandbyCloneId(check.id), withResource, score: preference.score },
    }),
  };
  const parts = findAgentObjects(expected, lookUpById);
  if (!parts) return undefined;
  const defaults: Inputs = { ...healthCheckDefaults, port: defaultCheckPort(ports ?? []) };
  const inputs = Object.entries(settings).filter(([name, value]) => value !== defaults[name]);
  return { id: check.id, inputs: Object.fromEntries(inputs), ports, hasGate, parts };
}

function areValidSettings(settings: Inputs): boolean {
  return Object.entries(healthCheckRules).every(([field, [, isValid]]) => isValid(settings[field]));
}

/** The start and stop timeout in the metadata of our agents. */
const advisedTimeout = "60s";

/**
 * Returns a function that adjusts a declaration for health checks, whether or not it later becomes part of an
 * SmtpStack. A monitored service gets `reportCrashes`, and each of our agents loses the start and stop timeouts that it
 * advises anyway.
 */
export function createHealthCheckAdjuster(
  declarations: readonly Declaration[],
): (declaration: Declaration) => Declaration {
  const checkedServiceIds = new Set(declarations.filter(isHealthCheckDeclaration).map(checkedServiceId));
  return (declaration) => {
    if (declaration.kind === "systemdResource" && checkedServiceIds.has(declaration.id))
      return withInputs(declaration, { reportCrashes: true });
    if (!isAgentDeclaration(declaration) || declaration.inputs.operations === undefined) return declaration;
    const operations = Object.entries(declaration.inputs.operations as Record<string, Inputs>).map(
      ([name, operation]) => [
        name,
        name !== "monitor" && operation.timeout === advisedTimeout ? omit(operation, "timeout") : operation,
      ],
    );
    return withInputs(declaration, { operations: Object.fromEntries(operations) });
  };
}

/**
 * Adds a note to one of our agents that is declared outside an SmtpStack: only an SmtpStack installs its files.
 */
export function withAgentFilesNote(declaration: Declaration): Declaration {
  const installer = isHealthCheckDeclaration(declaration) ? "the healthCheck input of an SmtpStack" : "an SmtpStack";
  const note = `its agent's files on the nodes, which are installed and removed only by ${installer}`;
  return isAgentDeclaration(declaration) ? { ...declaration, left: [...declaration.left, note] } : declaration;
}
