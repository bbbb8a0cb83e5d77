/** What the cluster tests need around them: the Pulumi CLI, the lab's base images, and the removal of their labs. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labDown, labNames, labObstacles, prepareLabs, type Log, type Suite } from "../../lab";
import { ensurePulumi } from "../pulumiCli";
import { ensureLanguages } from "../pulumiCli/languages";
import { isLaneLab } from "./lanes";

/** Installs or builds what is missing. Returns the reasons why the files cannot run on this machine, if any. */
export async function prepareCluster(files: readonly string[], suites: readonly Suite[], log: Log): Promise<string[]> {
  const obstacles = labObstacles();
  if (obstacles.length > 0) return obstacles;
  const prepareCli = async (): Promise<void> => {
    const { bin, version, source } = await ensurePulumi(log);
    log(`Pulumi CLI ${version} (${source}): ${bin}`);
    process.env.PACEMAKER_TEST_CLI = bin;
    if (files.some((file) => file.includes("/languages."))) await ensureLanguages(log);
  };
  // Wait for both even if one fails, so that no build outlives the run.
  const outcomes = await Promise.allSettled([prepareCli(), prepareLabs(suites, log)]);
  return outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [(outcome.reason as Error).message] : []));
}

/**
 * Runs `work` with lanes for its test files to claim. The lanes' labs are taken down before it (a killed run leaves them
 * behind) and after it. Returns the labs that could not be taken down.
 */
export async function withLanes(log: Log, work: () => Promise<void>): Promise<string[]> {
  const runLane = process.env.PACEMAKER_TEST_LANE ?? "";
  const ourLabs = (): string[] => labNames().filter((lab) => isLaneLab(lab, runLane));
  const takeDown = async (): Promise<void> => {
    for (const lab of ourLabs())
      await labDown(lab).catch((error: Error) => log(`The lab ${lab} could not be taken down: ${error.message}`));
  };
  const { withLock } = await import("../../lab/processLock.mjs");
  return withLock(
    `/run/lock/pulumi-pacemaker-tests${runLane}`,
    (pid) =>
      log(
        `Waiting for process ${pid}, which uses the same labs. PACEMAKER_TEST_LANE=b gives this run labs of its own.`,
      ),
    async () => {
      await takeDown();
      const claims = mkdtempSync(join(tmpdir(), "pacemaker-test-lanes-"));
      process.env.PACEMAKER_TEST_CLAIMS = claims;
      try {
        await work();
      } finally {
        await takeDown();
        rmSync(claims, { recursive: true, force: true });
      }
      return ourLabs();
    },
  );
}
