/** Runs the scripts of this folder on a machine, as root. */
import { printOwnValue, rhel } from "../../common/distributions";
import { PacemakerError } from "../../common/errors";
import { readNodeScript } from "../../common/nodeScripts";
import { withRootLock } from "../../node/rootLock";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { parseMachineFacts, type MachineFacts } from "../../pacemaker/model/machine";
import type { ExecOptions, ExecResult, Host } from "../../ssh/exec";
import { quoteOutput } from "../../common/toolOutput";
import { findPythonForSudo } from "../../common/python";
import {
  fencingWaitSeconds,
  parseWatchdogDevice,
  type Watchdog,
  type WatchdogDevice,
} from "../../pacemaker/model/watchdog";
import { poll, pollNeverEnds } from "../../common/poll";
import type { Reporter } from "../../common/reporter";
import { isDownError } from "../../pacemaker/nodes/reach";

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
export function outputOf(host: Host, step: string, result: ExecResult): string {
  if (result.code === 0) return result.stdout;
  throw stepError(host, step, result);
}

export function stepError(host: Host, step: string, { code, stderr }: ExecResult): PacemakerError {
  return new PacemakerError(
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

/** The exit code with which the script says that nft does not accept the rules. */
const exitUnavailable = 69;

const timeoutSeconds = 90;

/**
 * Writes needrestart's exclusions, and puts the rules into force.
 *
 * @returns what nft has answered if the machine cannot have the rules, as with a kernel without nftables
 */
export async function installSafeguards(host: Host, rules: string): Promise<string | undefined> {
  const texts = [readNodeScript(__dirname, "needrestart.pl").trim(), rules, readNodeScript(__dirname, "keepRules.py")];
  const stdin = texts.map((text) => `${toBase64(text)}\n`).join("");
  const result = await execScript(host, "safeguards.sh", ["install", findPythonForSudo], { stdin, timeoutSeconds });
  if (result.code === exitUnavailable) return quoteOutput(host, result.stderr);
  outputOf(host, "close the cluster's ports", result);
  return undefined;
}

export async function removeSafeguards(host: Host): Promise<void> {
  outputOf(host, "remove the port rules", await execScript(host, "safeguards.sh", ["remove"], { timeoutSeconds }));
}

// Runs the actions of watchdog.sh on a machine.

async function run({ host }: Machine, [action, ...args]: readonly [string, ...string[]], stdin = ""): Promise<string> {
  const options = { reads: action === "inspect", timeoutSeconds: 60, stdin };
  return outputOf(host, `${action} watchdog`, await execScript(host, "watchdog.sh", [action, ...args], options));
}

export const inspectWatchdog = async (machine: Machine, device: string): Promise<WatchdogDevice> =>
  parseWatchdogDevice(await run(machine, ["inspect", device]));

/** Keeps the installation of sbd from enabling it. */
export async function holdSbd(machine: Machine): Promise<void> {
  await run(machine, ["hold"]);
}

export async function installRejoinWait(machine: Machine, watchdog: Watchdog): Promise<void> {
  await run(
    machine,
    ["rejoin", String(fencingWaitSeconds(watchdog)), findPythonForSudo],
    readNodeScript(__dirname, "rejoin.py"),
  );
}

/** Takes effect when corosync next starts. Undefined disables sbd. */
export async function configureSbd(machine: Machine, watchdog: Watchdog | undefined): Promise<void> {
  await run(
    machine,
    watchdog ? ["enable", watchdog.device, String(watchdog.timeoutSeconds), String(watchdog.softdog)] : ["disable"],
  );
}

/**
 * Returns whether cloud-init has ended without an error. A cloud-init that is disabled counts as such.
 *
 * @param waitSeconds how long to wait, before `timeoutFactor` is applied. With 0 it is asked once.
 * @throws PacemakerError (timeout) if it still runs then.
 */
export async function waitForCloudInit(reporter: Reporter, host: Host, waitSeconds: number): Promise<boolean> {
  const limitSeconds = scaleLimit(host, waitSeconds);
  for await (const round of poll({ intervalMs: 2000 })) {
    const state = await readState(host).catch((error: unknown) => {
      // cloud-init may reboot the machine after it has upgraded packages.
      if (limitSeconds > 0 && isDownError(error)) return error;
      throw error;
    });
    if (state === "finished" || state === "failed") return state === "finished";
    if (limitSeconds === 0)
      throw new PacemakerError(
        "timeout",
        `${host.label}: cloud-init is still setting the machine up. "pulumi up" waits for it.`,
        host.address,
      );
    const detail = state instanceof PacemakerError ? state.message : "It is still setting the machine up.";
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${host.label}: cloud-init did not finish within ${limitSeconds} s, so the package sources may not be ready. See ` +
          `"cloud-init status --long" and "systemctl list-jobs" there, and run this again when it has finished. ${timeoutAdvice}\n${detail}`,
        host.address,
      );
    if (round.isProgressDue())
      reporter.progress(`cloud-init on ${host.address}`, round.elapsedMs() / 1000, limitSeconds, detail);
  }
  return pollNeverEnds();
}

async function readState(host: Host): Promise<string> {
  const result = await execScript(host, "cloudInit.sh", [], { reads: true, timeoutSeconds: 60 });
  return outputOf(host, "ask cloud-init", result).trim();
}
