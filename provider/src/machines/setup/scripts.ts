/** Runs the scripts of this folder on a machine, as root. */
import { printOwnValue, rhel } from "../../common/distributions";
import { PacemakerError } from "../../common/errors";
import { readNodeScript } from "../../common/nodeScripts";
import { withRootLock } from "../../node/rootLock";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { parseMachineFacts, type MachineFacts } from "../../pacemaker/model/machine";
import type { ExecOptions, ExecResult, Host } from "../../ssh/exec";
import { quoteOutput } from "../../common/toolOutput";

/** A machine that answers ssh. */
export interface Machine {
  readonly host: Host;
  readonly facts: MachineFacts;
}

/**
 * The time limit for one run of a set-up script, such as node.sh or install.sh, over SSH. It must be longer than a
 * shutdown of Pacemaker, and than the time for which node.sh waits for its lock.
 */
const actionTimeoutSeconds = 300;

/** The exit code of a script that has reached a time limit of its own. */
const exitTimeout = 124;

const readingActions = [
  "resolve",
  "render",
  "check",
  "keys",
  "not-enabled",
  "empty-cib",
  "previous",
  "membership",
  "maintenance-mark",
  "device-users",
];

/** Returns a script of this folder, preceded by the definitions of `take_lock` and `sbd_settings` if it uses them. */
export function machineScript(name: string): string {
  const own = readNodeScript(__dirname, name);
  const source = own.includes("take_lock ") ? withRootLock(own) : own;
  const settings = printOwnValue(({ sbdSettingsFile }) => sbdSettingsFile, rhel.sbdSettingsFile);
  return source.includes("${sbd_settings") ? `sbd_settings=$(${settings})\n${source}` : source;
}

/** A script scales its own time limits by `${timeout_percent:-100}`, because a shell has no fractions. */
export function execScript(
  host: Host,
  script: string,
  args: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  const percent = scaleLimit(host, 100);
  const source = `${percent === 100 ? "" : `timeout_percent=${percent}\n`}${machineScript(script)}`;
  return host.exec(["/bin/sh", "-c", source, "sh", ...args], { rights: "root", ...options });
}

/** Returns the output of a script, or throws if it has failed. */
export function outputOf(host: Host, step: string, { code, stdout, stderr }: ExecResult): string {
  if (code === 0) return stdout;
  throw new PacemakerError(
    "cluster",
    `${host.label}: the step "${step}" failed with exit code ${code}:\n${quoteOutput(host, stderr)}\n` +
      `Fix the cause and run this again.${code === exitTimeout ? ` ${timeoutAdvice}` : ""}`,
    host.address,
  );
}

/** @param packages the packages of which to report whether they are installed */
export async function inspectMachine(host: Host, packages: readonly string[]): Promise<Machine> {
  const startedAt = Date.now();
  const result = await execScript(host, "inspect.sh", packages, { reads: true, timeoutSeconds: 60 });
  const output = outputOf(host, "inspect", result);
  return { host, facts: parseMachineFacts(output, startedAt, Date.now()) };
}

/**
 * Runs an action of node.sh, and returns its output.
 *
 * @param input the lines for its stdin. Secrets go here.
 */
export async function runAction(
  { host }: Pick<Machine, "host">,
  [action = "", ...args]: readonly string[],
  input: readonly string[] = [],
): Promise<string> {
  const result = await execScript(host, "node.sh", [action, ...args], {
    stdin: input.map((line) => `${line}\n`).join(""),
    reads: readingActions.includes(action),
    timeoutSeconds: actionTimeoutSeconds,
  });
  return outputOf(host, action, result);
}

/** Runs an action of certificates.sh. Its input and its output are in base64. */
export async function runCertificateAction(
  { host }: Machine,
  action: string,
  clusterName: string,
  stdin = "",
): Promise<string> {
  const result = await execScript(host, "certificates.sh", [action, clusterName], {
    stdin,
    timeoutSeconds: actionTimeoutSeconds,
  });
  return outputOf(host, action, result);
}

export const toBase64 = (text: string): string => Buffer.from(text).toString("base64");

/** Like `Promise.all`, but waits for all of the work before it throws, so that nothing still changes a machine. */
export async function allFinished<Result>(work: readonly Promise<Result>[]): Promise<Result[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

/** Runs the same action of node.sh on several machines at once. */
export async function runActionOnAll(
  machines: readonly Machine[],
  action: readonly string[],
  input?: readonly string[],
): Promise<void> {
  await allFinished(machines.map((machine) => runAction(machine, action, input)));
}
