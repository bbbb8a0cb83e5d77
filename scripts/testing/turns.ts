/** CI must end in time: of the tests on the cluster, it runs a few for every commit, and a part of the others. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { secondsOf, type Timed, type Times } from "./times";

/** The first job, and random work of all kinds. */
const ALWAYS = ["smtp-stack", "soak/chaos", "soak/preview"].map(
  (name) => `tests/cluster/${name}.test.ts`,
);
const TURNS = 8;

export interface Turn {
  /** In the order in which they are to begin. */
  now: string[];
  /** Left to another commit's turn. */
  later: string[];
}

/**
 * Which files a commit's turn is: an eighth of those in turns, and the few others. One commit's are always the same; with its
 * next one another eighth may come. Where time is short, the last ones are left out (`fitsIn`), so each is the first for some commits.
 *
 * @param files in the order in which they are to be shared out: neighbours come in different turns
 * @param commit its name; undefined: all run
 */
export function turnOf(
  files: readonly string[],
  commit: string | undefined,
): Turn {
  if (commit === undefined) return { now: [...files], later: [] };
  const hash = createHash("sha256").update(commit).digest();
  const turn = hash.readUInt32BE(0) % TURNS;
  const inTurns = files.filter((file) => !ALWAYS.includes(file));
  const ours = inTurns.filter((_, index) => index % TURNS === turn);
  const first = hash.readUInt32BE(4) % ours.length;
  const order = [...ours.slice(first), ...ours.slice(0, first)];
  const always = files.filter((file) => ALWAYS.includes(file));
  return {
    // The first one begins at once: a long file would never fit behind the others.
    now: [...order.slice(0, 1), ...always, ...order.slice(1)],
    later: inTurns.filter((file) => !ours.includes(file)),
  };
}

/**
 * Whether a file may begin: it runs for every commit, or all will end in time with it, at the pace of this machine.
 *
 * @param order the files of this run: those behind it that always run may have to share the other lane
 * @param ended the files of this run that have ended, which tell the pace
 */
export function fitsIn(
  secondsLeft: number,
  file: string,
  order: readonly string[],
  times: Times,
  ended: readonly Timed[],
): boolean {
  if (ALWAYS.includes(file)) return true;
  const sumOf = (files: readonly string[]) =>
    files.reduce((sum, one) => sum + secondsOf(one, times), 0);
  const known = ended.filter((one) => one.file in times);
  const took = known.reduce((sum, one) => sum + one.milliseconds / 1000, 0);
  const usual = sumOf(known.map((one) => one.file));
  const pace = took > usual ? took / usual : 1;
  const owed = order
    .slice(order.indexOf(file) + 1)
    .filter((one) => ALWAYS.includes(one));
  return Math.max(sumOf([file]), sumOf(owed)) * pace <= secondsLeft;
}

/** The commit that is checked out; undefined where there is none. */
export function commitOf(repo: string): string | undefined {
  try {
    return execFileSync(
      "git",
      // Of a repository that is named, git does not ask whose it is.
      ["--git-dir", join(repo, ".git"), "rev-parse", "HEAD"],
      { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] },
    ).trim();
  } catch {
    return undefined;
  }
}
