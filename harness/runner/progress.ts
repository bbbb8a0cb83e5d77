/** The results of `npm run test:all` for one commit. They are kept in the cache folder, so that a run can resume. */
import { execFileSync } from "node:child_process";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { FileResult } from "./run";

/** The commit that is checked out, or undefined if the working tree differs from it. */
export function cleanCommit(repo: string): string | undefined {
  const git = (...args: string[]): string =>
    execFileSync(
      "git",
      // With an explicit --git-dir, git accepts a checkout that belongs to another user.
      ["--git-dir", join(repo, ".git"), "--work-tree", repo, ...args],
      { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] },
    ).trim();
  try {
    return git("status", "--porcelain") ? undefined : git("rev-parse", "HEAD");
  } catch {
    return undefined;
  }
}

export class Progress {
  readonly path: string;

  /** @param suite the release of `--suite`, whose results are kept apart from those of a usual run */
  constructor(
    private readonly repo: string,
    readonly commit: string,
    cache: string,
    suite?: string,
  ) {
    this.path = join(cache, "test-results", `${commit}${suite ? `-${suite}` : ""}.jsonl`);
  }

  /** Every recorded result, oldest first. A file has several if it was run again after a failure. */
  history(): FileResult[] {
    if (!existsSync(this.path)) return [];
    return readFileSync(this.path, "utf8")
      .split("\n")
      .flatMap((line) => {
        try {
          return [JSON.parse(line) as FileResult];
        } catch {
          return []; // The line is empty, or a killed run has written half of it.
        }
      });
  }

  /** Records nothing once the working tree has changed, because the result may not be that of the commit. */
  record(result: FileResult): boolean {
    if (cleanCommit(this.repo) !== this.commit) return false;
    mkdirSync(dirname(this.path), { recursive: true });
    appendFileSync(this.path, `\n${JSON.stringify(result)}`);
    return true;
  }

  forget(): void {
    rmSync(this.path, { force: true });
  }
}

export function hasPassed({ failed, skipped }: FileResult): boolean {
  return failed + skipped === 0;
}
