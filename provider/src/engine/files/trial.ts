/** Tests the service that reads the files during a rollout, and turns the findings into errors or warnings. */
import { PacemakerError } from "../../common/errors";
import { indent, type Warn } from "../../common/reporter";
import type { FilesNode } from "./inspect";
import type { NodeRollout } from "./nodeRollout";
import { probeService, type TrialFinding } from "./script";
import { filesForCensoring } from "./transfer";

export type { TrialFinding };

/**
 * The commands that test the service that reads the files. The last line that each command prints is JSON of the form
 * `{ findings: TrialFinding[], state: unknown }`. Any other output yields a finding of kind "incomplete".
 */
export interface Trial {
  /**
   * Returns the command that runs on the temporary copy of a node's files, after the checks have passed.
   *
   * @param isPreflight whether the files are only checked, and not rolled out afterwards
   */
  readonly staged: (node: FilesNode, isPreflight: boolean) => readonly string[];
  /**
   * The command that probes the running service. It runs before the files are replaced, and again afterwards with the
   * first run's `state` as an extra argument.
   */
  readonly live: readonly string[];
  /** The kinds of findings that make the change fail. Other kinds are warnings. */
  readonly refusing: readonly string[];
  /** Whether the user has accepted a finding of such a kind, which makes it a warning. */
  readonly isAccepted?: (finding: TrialFinding) => boolean;
  /** Adjusts a finding for a preview, in which other resources have not written their files yet. */
  readonly inPreview: (finding: TrialFinding) => TrialFinding;
  readonly describe: (finding: TrialFinding) => string;
  /** Returns what the user can do about the findings that refused the staged files. */
  readonly remedy: (findings: readonly TrialFinding[]) => string;
  /** The last sentence of an error, which tells the user how to turn the trial off. */
  readonly howToSkip: string;
  readonly warn: Warn;
}

const formatFinding = (trial: Trial, finding: TrialFinding): string =>
  `${trial.describe(finding)}:\n${indent(finding.lines.join("\n") || "no output")}`;

const isBlocking = (trial: Trial, finding: TrialFinding): boolean =>
  trial.refusing.includes(finding.kind) && !trial.isAccepted?.(finding);

/** Returns the message of each finding that makes the change fail. */
export function formatBlockingFindings(trial: Trial, findings: readonly TrialFinding[]): string[] {
  return findings.filter((finding) => isBlocking(trial, finding)).map((finding) => formatFinding(trial, finding));
}

/** Logs the findings that do not fail the change as warnings. A finding that several nodes share is logged once. */
export function warnOfFindings(
  resource: string,
  trial: Trial,
  byNode: ReadonlyMap<string, readonly TrialFinding[]>,
): void {
  const nodesByMessage = new Map<string, Set<string>>();
  for (const [node, findings] of byNode)
    for (const finding of findings) {
      if (isBlocking(trial, finding)) continue;
      const text = formatFinding(trial, finding);
      nodesByMessage.set(text, (nodesByMessage.get(text) ?? new Set<string>()).add(node));
    }
  for (const [text, nodes] of nodesByMessage) trial.warn(resource, `on ${[...nodes].sort().join(", ")}, ${text}`);
}

/**
 * Probes the running service on a node before its files are replaced.
 *
 * @returns a function that probes the service again, and throws a PacemakerError if it responds worse than before
 */
export async function recordServiceBaseline(
  resource: string,
  trial: Trial,
  { at, files }: NodeRollout,
): Promise<() => Promise<void>> {
  const probe = (...extraArgs: string[]) =>
    probeService(at.target, at.node, { argv: [...trial.live, ...extraArgs], files: filesForCensoring(files) });
  const before = await probe();
  return async () => {
    const { findings } = before.state ? await probe(JSON.stringify(before.state)) : before;
    const refusals = formatBlockingFindings(trial, findings);
    if (refusals.length > 0)
      throw new PacemakerError(
        "cluster",
        `${resource}: the new files do not work on ${at.node}:\n${refusals.join("\n")}\n${trial.howToSkip}`,
        at.target.host.address,
      );
    warnOfFindings(resource, trial, new Map([[at.node, findings]]));
  };
}
