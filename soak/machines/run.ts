/** Runs the rounds of the soak on virtual machines, and prints how each went. */
import { readFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { labDown, type Lab, type Log, type Suite } from "../../lab";
import { nodePaths } from "../../lab/paths";
import type { Project } from "../../harness/cluster";
import type { SoakOptions } from "../arguments";
import { clusterNodes, query } from "../../harness/machines/observe";
import { describeFault, planRound } from "./plan";
import { sourceOf } from "../../harness/machines/program";
import { deploy, openMachines } from "../../harness/machines/project";
import { runRound } from "./round";
import { judgeRound } from "./verdict";

/** The console logs are deleted with the lab, and often have the only record of why a node was reset. */
function showConsoles(lab: Lab): void {
  for (const node of clusterNodes) {
    const lines = stripVTControlCharacters(readFileSync(nodePaths(lab.name, node).console, "utf8"))
      .split(/[\r\n]+/)
      .filter((line) => /drbd|sbd|pacemaker|corosync|Linux version/.test(line));
    console.log([`From the console of ${node}:`, ...lines.slice(-80)].join("\n    "));
  }
}

async function setUp(name: string, suite: Suite, say: Log): Promise<Project> {
  const project = await deploy(await openMachines({ name, suite }, say), sourceOf());
  // No round uses pcsd, which is the most costly part of a boot.
  for (const node of clusterNodes)
    await query(project.lab, node, "rm -f /etc/systemd/system/multi-user.target.wants/pcsd*; sync");
  return project;
}

/**
 * Returns the exit code. After a round from which the cluster has not recovered, the next one gets new machines, or
 * the run ends if they are to be kept. The caller takes the lab down.
 */
export async function machineRounds(name: string, suite: Suite, options: SoakOptions, say: Log): Promise<number> {
  const { seed, from, rounds } = options;
  const totals = { passed: 0, failed: 0, accepted: 0, lost: 0, givenUp: 0 };
  let project: Project | undefined;
  say(`${suite}, seed ${seed}`);
  for (let round = from; round < from + rounds; round += 1) {
    project ??= await setUp(name, suite, say);
    const planned = planRound(seed, round);
    say(`round ${round}: ${planned.map(describeFault).join("; ")}`);
    const observed = await runRound(project, planned).catch((error: Error) => error);
    const wrong = observed instanceof Error ? [observed.message] : judgeRound(planned, observed);
    if (!(observed instanceof Error)) {
      const { accepted, lost, resets, wasRefused } = observed;
      totals.accepted += accepted;
      totals[wasRefused ? "givenUp" : "lost"] += lost.length;
      say(
        `  ${accepted - lost.length} of ${accepted} delivered, ${resets.active + resets.passive} resets${wasRefused ? ', "up" refused' : ""}`,
      );
    }
    totals[wrong.length === 0 ? "passed" : "failed"] += 1;
    if (wrong.length === 0) continue;
    say(`  FAILED: ${wrong.join(" ")}`);
    showConsoles(project.lab);
    say(`  to repeat: npm run soak -- machines --suite ${suite} --seed ${seed} --from ${round} --rounds 1`);
    if (!(observed instanceof Error)) continue;
    if (options.keep || options.lab !== undefined) break;
    await labDown(name);
    project = undefined;
  }
  const { passed, failed, accepted, lost, givenUp } = totals;
  console.log(
    `${passed} rounds passed, ${failed} failed; ${accepted} messages were accepted, ${lost} are lost, and ${givenUp} were ` +
      `given up after a refusal (seed ${seed}, ${suite})`,
  );
  return failed === 0 ? 0 : 1;
}
