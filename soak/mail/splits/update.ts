/** The update of a round: a `pulumi up` under faults, and the one that the manual asks for when all nodes are back. */
import { cibText, type Outcome } from "../../../harness/cluster";
import { relayProgram } from "../../../harness/withoutQuorum/stack";
import type { Log } from "../../../lab";
import { judgeRevisions } from "./judge";
import { namesOf, optionsOf, postfixRevision, readRevisions, type Site } from "./site";

export interface Update {
  readonly revision: number;
  readonly outcome: Outcome;
  /** The nodes whose main.cf had the revision at its end. */
  readonly reached: readonly string[];
}

export async function runUpdate({ lab, project }: Site, revision: number, say: Log): Promise<Update> {
  project.writeProgram(relayProgram(optionsOf(revision, lab)));
  const outcome = await project.up([], { timeoutSeconds: 600 });
  const reached = namesOf(lab).filter((node) => postfixRevision(lab, node) === revision);
  const error = outcome.diagnostics.find(({ severity }) => severity === "error")?.message.split("\n")[0];
  say(
    `pulumi up has ${outcome.code === 0 ? "succeeded" : "failed"} after ${outcome.seconds.toFixed(0)} s, ` +
      `and has reached ${reached.join(", ") || "no node"}${error ? `: ${error}` : ""}`,
  );
  return { revision, outcome, reached };
}

/** Returns what is wrong. All nodes have to be back. */
export async function completeUpdate(site: Site, { revision, outcome, reached }: Update, say: Log): Promise<string[]> {
  const { lab } = site;
  const wrong = outcome.code === 0 ? judgeRevisions(revision, reached, await readRevisions(lab)) : [];
  const isOutdated = reached.length < lab.nodes.length || (await cibText(lab)).includes('name="pulumi-outdated-');
  if (outcome.code === 0 && !isOutdated) return wrong;
  const second = await runUpdate(site, revision, say);
  if (second.outcome.code !== 0)
    return [...wrong, `pulumi up has failed with all nodes back:\n${second.outcome.output}`];
  return [...wrong, ...judgeRevisions(revision, namesOf(lab), await readRevisions(lab))];
}
