/** Test files that run at the same time need separate labs. Each file claims a lane, and a lane's labs carry its name. */
import { mkdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";

/**
 * Claims the first free lane until the process exits, and appends its number to PACEMAKER_TEST_LANE. The claims are
 * folders in PACEMAKER_TEST_CLAIMS. A process that is killed keeps its claim, so no later file inherits its labs.
 */
export function claimLane(env: NodeJS.ProcessEnv): void {
  if (!env.PACEMAKER_TEST_CLAIMS) return;
  for (let lane = 1; ; lane++) {
    const claim = join(env.PACEMAKER_TEST_CLAIMS, String(lane));
    try {
      mkdirSync(claim);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EEXIST") continue;
      throw error;
    }
    process.once("exit", () => rmdirSync(claim));
    env.PACEMAKER_TEST_LANE = `${env.PACEMAKER_TEST_LANE ?? ""}${lane}`;
    return;
  }
}

/** Whether a lab belongs to a lane of a run that was started with this PACEMAKER_TEST_LANE. */
export function isLaneLab(lab: string, runLane: string): boolean {
  const prefix = `tests${runLane}`;
  return lab.startsWith(prefix) && /^\d+-/.test(lab.slice(prefix.length));
}
