/** The beginning of a run's output: what it will run, install and skip. */
import { existsSync } from "node:fs";
import type { Suite } from "../../lab";
import { basePath } from "../../lab/base";
import { cacheRoot } from "../places";
import { willInstallPython36 } from "../tools/python36";
import { hasOpenSsh, type TestMachine } from "./needs";

export interface RunPlan {
  readonly unit: readonly string[];
  readonly system: readonly string[];
  readonly cluster: readonly string[];
  readonly installs: readonly string[];
  /** The reason for each file that cannot run. */
  readonly skips: ReadonlyMap<string, string>;
  /** How many test files of the repository are not selected. */
  readonly unselected: number;
}

/** Returns what these files need and the machine lacks. */
export function findInstalls(
  { system, cluster }: Pick<RunPlan, "system" | "cluster">,
  suites: readonly Suite[],
  machine: TestMachine,
): string[] {
  const bases = cluster.length > 0 ? suites.filter((suite) => !existsSync(basePath(suite))) : [];
  const usesPython36 = system.some((file) => file.startsWith("tests/node/"));
  return [
    ...(system.length > 0 && machine.canInstall && !hasOpenSsh(machine) ? ["OpenSSH, with apt-get"] : []),
    ...(usesPython36 && willInstallPython36() ? [`Python 3.6 from conda-forge, into ${cacheRoot()}`] : []),
    ...bases.map((suite) => `an image of Debian ${suite} for the lab's nodes, into ${cacheRoot()}`),
    ...(cluster.length > 0
      ? ["only if they are missing: the Pulumi CLI, and systemd-container, mmdebstrap and iproute2 with apt-get"]
      : []),
  ];
}

const countFiles = (count: number): string => `${count} ${count === 1 ? "file" : "files"}`;

export function announce({ unit, system, cluster, installs, skips, unselected }: RunPlan): string[] {
  const section = (title: string, items: readonly string[]): string[] =>
    items.length > 0 ? [`${title}:`, ...items.map((item) => `  ${item}`)] : [`${title} nothing.`];
  const tiers = Object.entries({ unit, system, cluster }).filter(([, files]) => files.length > 0);
  const reasons = [...skips.values()];
  return [
    ...section(
      "This run tests",
      tiers.map(([tier, files]) => `${countFiles(files.length)} of ${tier} tests`),
    ),
    ...section("It installs", installs),
    ...section(
      "It skips",
      [...new Set(reasons)].map(
        (reason) => `${countFiles(reasons.filter((one) => one === reason).length)}, because ${reason}`,
      ),
    ),
    ...(unselected > 0 ? [`"npm run test:all" also runs the other ${countFiles(unselected)}, which takes hours.`] : []),
    "",
  ];
}
