/** The splits rounds of the mail soak: a relay without quorum and fencing meets splits, stalls, power cuts and updates. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Random } from "../../../harness/random";
import type { Log, Suite } from "../../../lab";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { servedWithinSeconds } from "./judge";
import { Round, type RoundVerdict } from "./round";
import { keepLogs, setUpSite, type Site } from "./site";

export interface Machines {
  /** The name of the lab. */
  readonly name: string;
  readonly suite: Suite;
  readonly nodes: number;
}

/** Returns the exit code. */
export async function splitRounds(machines: Machines, { seed, from, rounds }: SoakOptions, say: Log): Promise<number> {
  const title = `seed ${seed}, ${machines.suite}, ${machines.nodes} nodes`;
  const cleanup = new Cleanup();
  const verdicts: RoundVerdict[] = [];
  let site: Site | undefined;
  say(`splits: ${title}`);
  try {
    for (let number = from; number < from + rounds; number += 1) {
      const hasDisks = Math.ceil(number / 5) % 3 === 0;
      if (site?.hasDisks !== hasDisks || !verdicts.at(-1)?.isWell) {
        await cleanup.run();
        site = await setUpSite(cleanup.context, machines, hasDisks, say);
      }
      verdicts.push(await runRound(site, seed, number, say));
    }
  } finally {
    await cleanup.run();
  }
  const failed = verdicts.flatMap(({ wrong }, index) => (wrong.length > 0 ? [from + index] : []));
  const accepted = verdicts.reduce((sum, verdict) => sum + verdict.accepted, 0);
  const gap = Math.max(...verdicts.map(({ longestGapSeconds }) => longestGapSeconds));
  console.log(
    `splits: ${rounds - failed.length} rounds passed, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(", ")}` : ""} ` +
      `(${title}); ${accepted} messages accepted; longest gap ${gap.toFixed(1)} s, ` +
      `with ${servedWithinSeconds} s allowed after each event`,
  );
  return failed.length > 0 ? 1 : 0;
}

async function runRound(site: Site, seed: number, number: number, say: Log): Promise<RoundVerdict> {
  const { lab } = site;
  const began = Date.now();
  const transcript: string[] = [];
  const note = (line: string): void => {
    transcript.push(`${new Date().toISOString()} ${line}\n`);
    say(`  ${line}`);
  };
  say(`round ${number}`);
  const random = new Random(seed, "splits", lab.suite, lab.nodes.length, number);
  const verdict = await new Round(site, number, note).run(random);
  note(
    `${verdict.wrong.length > 0 ? "FAILED" : "passed"} after ${((Date.now() - began) / 1000).toFixed(0)} s: ` +
      `${verdict.accepted} messages accepted, longest gap ${verdict.longestGapSeconds.toFixed(1)} s`,
  );
  if (verdict.wrong.length === 0) return verdict;
  verdict.wrong.forEach(note);
  const folder = mkdtempSync(join(tmpdir(), `soak-splits-${seed}-${lab.suite}-${lab.nodes.length}-${number}-`));
  note(`The logs are in ${folder}.`);
  note(
    `To repeat: npm run soak -- mail --only splits --suite ${lab.suite} --nodes ${lab.nodes.length} --seed ${seed} --from ${number} --rounds 1`,
  );
  writeFileSync(join(folder, "round"), transcript.join(""));
  await keepLogs(lab, folder, began - 10_000);
  return verdict;
}
