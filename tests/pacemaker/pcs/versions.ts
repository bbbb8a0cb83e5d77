/** The results of the commands with several versions of pcs, as record.ts has recorded them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { commandCases, startText, type CommandCase } from "./commandCases";

/** The result of a command, and the versions that gave it. */
export interface CommandResult {
  readonly by: readonly string[];
  readonly code: number;
  /** The errors and warnings that it printed. */
  readonly messages: readonly string[];
  /** The elements that it removed from the configuration and added to it, one on each line. */
  readonly changes: readonly string[];
}

export interface Recorded {
  /** By version of pcs: that of Pacemaker. */
  readonly versions: Readonly<Record<string, string>>;
  /** By case: each command with its results. */
  readonly rows: Readonly<
    Record<string, readonly { readonly command: string; readonly results: readonly CommandResult[] }[]>
  >;
}

const one = (words: string): CommandCase => ({ to: startText, commands: [words.split(" ")] });

/** Commands that the package does not use, because some versions refuse them. */
export const unusedCommands: Readonly<Record<string, CommandCase>> = Object.fromEntries(
  [
    "resource update device-1 switch=b",
    "resource meta device-1 priority=1",
    "stonith meta device-1 priority=1",
    "resource create new-1 ocf:pacemaker:Dummy group group-1 --future",
    "constraint location clone-1 rule role=Promoted score=10 rack eq b",
    "constraint location clone-1 rule role=master score=10 rack eq b",
    "stonith level add 2 node-01 device-1 id=new-1",
    "property show",
    "resource config --output-format=json",
    "constraint config --output-format=json",
  ].map((words) => [words, one(words)] as const),
);

/** All that is recorded. */
export const recordedCases: Readonly<Record<string, CommandCase>> = { ...commandCases, ...unusedCommands };

export function recorded(): Recorded {
  const path = join(__dirname, "fixtures/versions.json");
  return JSON.parse(readFileSync(path, "utf8")) as Recorded;
}
