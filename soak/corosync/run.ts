/** Runs the rounds of the corosync soak, and prints their results. */
import { appendFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Log, Suite } from "../../lab";
import type { SoakOptions } from "../arguments";
import { Cleanup } from "../chaos/run";
import { coldRestart } from "./coldRestart";
import { Deployment } from "./deployment";
import { planRounds, type Round } from "./plan";
import { describeChanges } from "./program";
import { judge, type Result } from "./verdict";

interface Report {
  readonly round: Round;
  /** Undefined if the round ended with an error before its evidence was complete. */
  readonly result?: Result;
  readonly line: string;
  readonly wrong: readonly string[];
  /** What Pulumi printed. */
  readonly output: string;
}

async function runRound(deployment: Deployment, round: Round): Promise<Report> {
  const changes = describeChanges(deployment.inEffect, round.program).join(", ") || "no change";
  const what = `${round.kind}${round.continuesRefused ? ", from the refused program" : ""}: ${changes}`;
  try {
    const { outcome, evidence } = await deployment.update(round.program);
    const { result, validity } = evidence;
    const line = `${result} in ${outcome.seconds.toFixed(0)} s (${validity}); ${what}`;
    return { round, result, line, wrong: judge(evidence), output: outcome.output };
  } catch (error) {
    return { round, line: `not finished; ${what}`, wrong: [(error as Error).message], output: "" };
  }
}

async function survivesColdRestart({ project, inEffect }: Deployment, say: Log): Promise<boolean> {
  try {
    await coldRestart(project.lab, inEffect);
    say("the cold restart of all nodes passed");
    return true;
  } catch (error) {
    say(`the cold restart of all nodes FAILED: ${(error as Error).message}`);
    return false;
  }
}

function summary(reports: readonly Report[], seed: number, suite: Suite): string {
  const failed = reports.filter(({ wrong }) => wrong.length > 0).map(({ round }) => round.number);
  const count = (wanted: Result): number => reports.filter(({ result }) => result === wanted).length;
  return (
    `${count("accepted")} rounds were accepted, ${count("refused")} were refused\n` +
    `${reports.length - failed.length} rounds passed, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(", ")}` : ""} (seed ${seed}, ${suite})`
  );
}

/** Returns the exit code. The caller takes the lab with this name down. */
export async function corosyncRounds(labName: string, suite: Suite, options: SoakOptions, say: Log): Promise<number> {
  const { seed } = options;
  const log = options.log ?? join(tmpdir(), `soak-corosync-${seed}.log`);
  const reports: Report[] = [];
  const cleanup = new Cleanup();
  say(`${suite}, seed ${seed}; the programs and Pulumi's output go to ${log}`);
  try {
    let deployment: Deployment | undefined;
    for (const round of planRounds(seed, options.from, options.rounds)) {
      // After a failed round, the next gets new machines, so that one fault fails one round.
      if (!deployment || reports.at(-1)!.wrong.length > 0) {
        await cleanup.run();
        say(`forming a cluster on new machines: ${JSON.stringify(round.before)}`);
        deployment = await Deployment.form(labName, suite, round.before, cleanup);
      }
      const report = await runRound(deployment, round);
      reports.push(report);
      appendFileSync(log, `${JSON.stringify({ seed, suite, ...report })}\n`);
      say(`round ${round.number} ${report.wrong.length === 0 ? "passed" : "FAILED"}: ${report.line}`);
      if (report.wrong.length === 0) continue;
      for (const line of [...report.wrong, report.output]) console.log(line);
      say(`  to repeat: npm run soak -- corosync --suite ${suite} --seed ${seed} --from ${round.number} --rounds 1`);
    }
    const survives = await survivesColdRestart(deployment!, say);
    return survives && reports.every(({ wrong }) => wrong.length === 0) ? 0 : 1;
  } finally {
    console.log(summary(reports, seed, suite));
    await cleanup.run();
  }
}
