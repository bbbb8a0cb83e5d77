/** Installs packages on a machine with apt or dnf. */
import { withTimeoutFallback } from "../../common/deferred";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import type { Reporter } from "../../common/reporter";
import { execScript, outputOf, type Machine } from "./scripts";

/** How long another process may hold the package manager's lock. A new machine often upgrades itself first. */
const lockTimeoutSeconds = 600;

const installTimeoutSeconds = 1800;

/** The exit code of install.sh if the package manager is locked. */
const exitLocked = 75;

export function missingPackages({ facts }: Machine, packages: readonly string[]): string[] {
  return [...new Set(packages)].filter((name) => !facts.installedPackages.has(name));
}

/** Installs the packages, after waiting for the package manager to be free. */
export async function installPackages(
  reporter: Reporter,
  { host }: Machine,
  packages: readonly string[],
): Promise<void> {
  for await (const round of poll({ intervalMs: 2000 })) {
    const report = (limit: number, state: string): void => {
      if (!round.isProgressDue()) return;
      const awaited = `the packages on ${host.address}`;
      reporter.progress(awaited, round.elapsedMs() / 1000, limit, state);
    };
    const running = execScript(host, "install.sh", packages, { timeoutSeconds: installTimeoutSeconds });
    while (!(await withTimeoutFallback(5000, running, () => undefined)))
      report(installTimeoutSeconds, `installing ${packages.join(", ")}`);
    const result = await running;
    if (result.code !== exitLocked) return void outputOf(host, `install ${packages.join(" ")}`, result);
    if (round.isPast(lockTimeoutSeconds))
      throw new PacemakerError(
        "timeout",
        `${host.label}: another process has held the package manager's lock for more than ${lockTimeoutSeconds} s. ` +
          `Wait until it ends, and run this again.`,
        host.address,
      );
    report(lockTimeoutSeconds, "another process uses the package manager");
  }
}
