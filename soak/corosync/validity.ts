/** Which programs must be accepted and which must be refused, without the provider's rules. */
import { lastManStanding, refusedByCorosync, refusedBySchema, tieBreaker, waitForAll, type Setting } from "./options";
import type { Program } from "./program";

/** The first check that refuses a program. */
export type Refuser = "schema" | "corosync -t" | "votequorum";

/** A "doubtful" change may be accepted or refused. */
export type Validity = "valid" | "doubtful" | Refuser;

export const mustBeRefused = (validity: Validity): validity is Refuser => !["valid", "doubtful"].includes(validity);

export function settingsIn({ options }: Program, settings: readonly Setting[]): string[] {
  return settings.filter(([path, value]) => options[path] === value).map(([path]) => path);
}

/** Returns the paths of the options that cannot be combined with the program's quorum device. */
export function conflictsWithDevice({ device, options }: Program): string[] {
  return Object.keys(options).filter((path) => device && path.startsWith("quorum.") && path !== waitForAll.path);
}

/** Votequorum then disables the tie breaker. With last_man_standing, it does not start at all. */
export function lacksWaitForAll({ options }: Program, nodeCount: number): boolean {
  return nodeCount % 2 === 1 && options[tieBreaker.path] === true && options[waitForAll.path] !== true;
}

export function validityOf(program: Program): Validity {
  if (settingsIn(program, refusedBySchema).length + conflictsWithDevice(program).length > 0) return "schema";
  if (settingsIn(program, refusedByCorosync).length > 0) return "corosync -t";
  if (!lacksWaitForAll(program, program.nodes.length)) return "valid";
  return program.options[lastManStanding.path] === true ? "votequorum" : "doubtful";
}

/** Nodes join and leave one at a time, so the way to a valid program can lead through a cluster that is not valid. */
export function validityOfChange(before: Program, after: Program): Validity {
  const validity = validityOf(after);
  if (validity !== "valid") return validity;
  const most = new Set([...before.nodes, ...after.nodes]).size;
  for (let count = Math.min(before.nodes.length, after.nodes.length); count <= most; count += 1)
    if (lacksWaitForAll(after, count)) return "doubtful";
  return "valid";
}
