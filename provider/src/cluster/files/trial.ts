import { PacemakerError } from "../../common/errors";
import { indent, type Warn } from "../../common/reporter";
import type { NodeRollout } from "./rollout";
import { probeService, type Finding } from "./script";

export type { Finding };

/**
 * Tries out the service that reads the files. The last line that each command prints is JSON of the form
 * `{ findings: Finding[], state: unknown }`. A command that prints something else yields the finding "incomplete".
 */
export interface Trial {
  /** Runs on the private copy, after the checks have passed. */
  readonly staged: readonly string[];
  /** Asks the running service: before the files are replaced, and afterwards with its first state as a further argument. */
  readonly live: readonly string[];
  /** The kinds of findings that refuse a change. The others are warnings. */
  readonly refusing: readonly string[];
  /** What a finding counts as in a preview, where other resources have not brought their files yet. */
  readonly inPreview: (finding: Finding) => Finding;
  readonly describe: (finding: Finding) => string;
  /** The sentence that ends a refusal. */
  readonly howToSkip: string;
  readonly warn: Warn;
}

const inWords = (trial: Trial, finding: Finding): string =>
  `${trial.describe(finding)}:\n${indent(finding.lines.join("\n") || "no output")}`;

/** The text of each finding that refuses the change. */
export function refusalsIn(
  trial: Trial,
  findings: readonly Finding[],
): string[] {
  return findings
    .filter(({ kind }) => trial.refusing.includes(kind))
    .map((finding) => inWords(trial, finding));
}

/** Warns of the findings that refuse nothing, once for all nodes that have the same. */
export function warnOfFindings(
  resource: string,
  trial: Trial,
  byNode: ReadonlyMap<string, readonly Finding[]>,
): void {
  const nodesOf = new Map<string, Set<string>>();
  for (const [node, findings] of byNode)
    for (const finding of findings) {
      if (trial.refusing.includes(finding.kind)) continue;
      const text = inWords(trial, finding);
      nodesOf.set(text, (nodesOf.get(text) ?? new Set<string>()).add(node));
    }
  for (const [text, nodes] of nodesOf)
    trial.warn(resource, `on ${[...nodes].sort().join(", ")}, ${text}`);
}

/**
 * Records how the running service answers on a node.
 *
 * @returns a function that asks again, and throws a PacemakerError if the service has got worse
 */
export async function recordService(
  resource: string,
  trial: Trial,
  { at, files }: NodeRollout,
): Promise<() => Promise<void>> {
  const probe = (...more: string[]) =>
    probeService(at.who, at.node, { argv: [...trial.live, ...more], files });
  const before = await probe();
  return async () => {
    const { findings } = before.state
      ? await probe(JSON.stringify(before.state))
      : before;
    const refusals = refusalsIn(trial, findings);
    if (refusals.length > 0)
      throw new PacemakerError(
        "cluster",
        `${resource}: the new files do not work on ${at.node}:\n${refusals.join("\n")}\n${trial.howToSkip}`,
        at.who.host.address,
      );
    warnOfFindings(resource, trial, new Map([[at.node, findings]]));
  };
}
