/** Asks each running node for its votes before a step of a Cluster, and refuses a step that would cost one its quorum. */
import { runAction, type Machine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { parseVotes, type Votes } from "../../pacemaker/model/votes";
import { affectsQuorum, explainStepQuorumLoss, type Step } from "./plan/steps";
import type { LiveCluster } from "./daemons";

/** @throws PacemakerError (conflict) if a node that stays would lose quorum, or does not show its votes. */
export async function assertSurvivorsKeepQuorum(
  { survey, members, running }: Pick<LiveCluster, "survey" | "members" | "running">,
  step: Step,
): Promise<void> {
  if (!affectsQuorum(step)) return;
  const answers = [...running].map(async (name) => [name, await askForVotes(members.get(name)!)] as const);
  const refusal = explainStepQuorumLoss(step, new Map(await Promise.all(answers)));
  if (refusal !== undefined)
    throw new PacemakerError("conflict", `${survey.spec.clusterName}: ${refusal} Then run this again.`);
}

async function askForVotes(machine: Machine): Promise<Votes | undefined> {
  try {
    return parseVotes(await runAction(machine, ["membership"]));
  } catch (error) {
    if (error instanceof PacemakerError) return undefined;
    throw error;
  }
}
