/** The results of `npm run test:all`. Each is kept in the cache folder, under a digest of the files that it depends on. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { TestInputs, type Tree } from "./inputs";
import type { FileResult } from "./run";

/** Reads the files that a commit of the whole working tree would have. */
export function readTree(repo: string): Tree {
  // With an explicit --git-dir, git accepts a checkout that belongs to another user.
  const checkout = ["--git-dir", join(repo, ".git"), "--work-tree", repo];
  const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const files = execFileSync("git", [...checkout, ...list], { cwd: repo, encoding: "utf8" })
    .split("\0")
    .filter((path) => statSync(join(repo, path), { throwIfNoEntry: false })?.isFile());
  return new Map(files.map((path) => [path, readFileSync(join(repo, path))]));
}

export class Progress {
  private readonly atStart: TestInputs;

  /**
   * @param read returns the working tree as it is at that moment
   * @param suite the release of `--suite`, whose results are kept apart from those of a usual run
   */
  constructor(
    readonly folder: string,
    private readonly read: () => Tree,
    private readonly suite = "",
  ) {
    this.atStart = new TestInputs(read());
  }

  /** The results of a test file with its present inputs, oldest first. It has several if it ran again after a failure. */
  history(file: string): FileResult[] {
    const path = this.pathOf(file);
    if (!existsSync(path)) return [];
    return readFileSync(path, "utf8")
      .split("\n")
      .flatMap((line) => {
        try {
          return [JSON.parse(line) as FileResult];
        } catch {
          return []; // The line is empty, or a killed run has written half of it.
        }
      });
  }

  /** Records nothing if an input has changed during the run, because the test may have seen either version. */
  record(result: FileResult): boolean {
    if (new TestInputs(this.read()).digestOf(result.file) !== this.atStart.digestOf(result.file)) return false;
    mkdirSync(this.folder, { recursive: true });
    appendFileSync(this.pathOf(result.file), `\n${JSON.stringify(result)}`);
    return true;
  }

  forget(file: string): void {
    rmSync(this.pathOf(file), { force: true });
  }

  private pathOf(file: string): string {
    const key = JSON.stringify([file, this.suite, this.atStart.digestOf(file)]);
    return join(this.folder, `${createHash("sha256").update(key).digest("hex")}.jsonl`);
  }
}

export function hasPassed({ failed, skipped }: FileResult): boolean {
  return failed + skipped === 0;
}
