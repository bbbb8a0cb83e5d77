/** CI must end in time: of the tests on the cluster, it runs a few for every commit, and a part of the others. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { join } from "node:path";

/** The first job, and random work of all kinds. */
const ALWAYS = ["smtp-stack", "soak/chaos", "soak/preview"].map(
  (name) => `tests/cluster/${name}.test.ts`,
);
const TURNS = 8;

export interface Turn {
  now: string[];
  /** Left to another commit's turn. */
  later: string[];
}

/**
 * Which files a commit's turn is: an eighth of those in turns, and the few others. One commit's are always the same; with its
 * next one another eighth may come.
 *
 * @param files in the order in which they are to be shared out: neighbours come in different turns
 * @param commit its name; undefined: all run
 */
export function turnOf(
  files: readonly string[],
  commit: string | undefined,
): Turn {
  const inTurns = files.filter((file) => !ALWAYS.includes(file));
  const turn =
    commit === undefined
      ? undefined
      : createHash("sha256").update(commit).digest().readUInt32BE() % TURNS;
  const later = inTurns.filter(
    (_, index) => turn !== undefined && index % TURNS !== turn,
  );
  return { now: files.filter((file) => !later.includes(file)), later };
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
