/** Installs packages on a machine with apt or dnf. */
import { withTimeoutFallback } from "../../common/promises";
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import type { Reporter } from "../../common/reporter";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { ExecResult, Host } from "../../ssh/exec";
import { execScript, outputOf, type Machine } from "./scripts";

export { missingPackages } from "./packageNames";

/** An installed package that an installation would upgrade, replace or configure. */
export interface ChangedPackage {
  readonly name: string;
  /** The package from which it was built, such as kronosnet for libknet1. */
  readonly source: string;
}

/** How long another process may hold the package manager's lock. A new machine often upgrades itself first. */
const lockTimeoutSeconds = 600;

const actionTimeoutSeconds = 1800;

/** dnf waits for its lock by itself, which must not hold up a preview. */
const previewTimeoutSeconds = 20;

/** The exit code of install.sh if the package manager is locked. */
const exitLocked = 75;

export async function refreshPackageLists(reporter: Reporter, { host }: Machine): Promise<void> {
  await runWhenUnlocked(reporter, host, ["refresh"], "updating the package lists");
}

/** Returns what an installation would change besides adding packages. It installs nothing. */
export async function simulateInstall(
  reporter: Reporter,
  { host }: Machine,
  packages: readonly string[],
): Promise<ChangedPackage[]> {
  return parseChanges(await runWhenUnlocked(reporter, host, ["simulate", ...packages], "resolving the dependencies"));
}

/** Like `simulateInstall`, but with the package lists as they are. Returns undefined if they do not tell. */
export async function previewInstall(
  { host }: Machine,
  packages: readonly string[],
): Promise<ChangedPackage[] | undefined> {
  const options = { reads: true, timeoutSeconds: previewTimeoutSeconds };
  const result = await execScript(host, "install.sh", ["preview", ...packages], options).catch((error: unknown) => {
    if (error instanceof PacemakerError && error.kind === "timeout") return undefined;
    throw error;
  });
  return result?.code === 0 ? parseChanges(result.stdout) : undefined;
}

/**
 * Installs the packages, after waiting for the package manager to be free.
 *
 * @param recheck runs before each further attempt, because the other process may have changed packages or their lists
 */
export async function installPackages(
  reporter: Reporter,
  { host }: Machine,
  packages: readonly string[],
  recheck?: () => Promise<void>,
): Promise<void> {
  await runWhenUnlocked(reporter, host, ["install", ...packages], `installing ${packages.join(", ")}`, recheck);
}

function parseChanges(output: string): ChangedPackage[] {
  return [...output.matchAll(/^(\S+) (\S+)$/gm)].map(([, name = "", source = ""]) => ({ name, source }));
}

/** Runs an action of install.sh, and returns its output. */
async function runWhenUnlocked(
  reporter: Reporter,
  host: Host,
  args: readonly string[],
  activity: string,
  beforeRetry?: () => Promise<void>,
): Promise<string> {
  let result: ExecResult | undefined;
  const limitSeconds = scaleLimit(host, lockTimeoutSeconds);
  for await (const round of poll({ intervalMs: 2000 })) {
    const report = (limit: number, state: string): void => {
      if (!round.isProgressDue()) return;
      const awaited = `the packages on ${host.address}`;
      reporter.progress(awaited, round.elapsedMs() / 1000, limit, state);
    };
    if (result) await beforeRetry?.();
    const running = execScript(host, "install.sh", args, { timeoutSeconds: actionTimeoutSeconds });
    while (!(await withTimeoutFallback(5000, running, () => undefined)))
      report(scaleLimit(host, actionTimeoutSeconds), activity);
    result = await running;
    if (result.code !== exitLocked) return outputOf(host, args.join(" "), result);
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${host.label}: another process has held the package manager's lock for more than ${limitSeconds} s. ` +
          `Wait until it ends, and run this again. ${timeoutAdvice}`,
        host.address,
      );
    report(limitSeconds, "another process uses the package manager");
  }
  return pollNeverEnds();
}
