/** Judges one step of a Cluster by the votes that each node counts just before it. */
import { waitsForAll } from "../../../pacemaker/model/corosync/votequorum";
import { explainSurvivorQuorumLoss } from "../../../pacemaker/model/survivorVotes";
import type { Votes } from "../../../pacemaker/model/votes";
import { expectedVotesOf, quorumOf } from "./requiredVotes";
import { restartsCorosync, type Step } from "./steps";

/** The name under which corosync lists a quorum device. */
const deviceName = "Qdevice";

/** Whether the step takes votes away, raises the votes that quorum needs, or makes the nodes find quorum again. */
export const affectsQuorum = (step: Step): boolean =>
  restartsCorosync(step) || ["remove", "join", "remove device", "add device"].includes(step.kind);

/**
 * Returns a sentence that says why a node would have no quorum during the step, or undefined if each one keeps it.
 *
 * @param votesByNode what each running node counts, or undefined for one whose votes could not be read
 */
export function explainStepQuorumLoss(
  step: Step,
  votesByNode: ReadonlyMap<string, Votes | undefined>,
): string | undefined {
  const others = [...votesByNode].filter(([name]) => !("node" in step) || name !== step.node);
  const during = new Map(others.map(([name, votes]) => [name, votes && votesDuring(step, votes)]));
  const reason = explainSurvivorQuorumLoss(during, lostVoters(step, during));
  return reason === undefined ? undefined : `${nameOf(step)} is refused, because ${reason}.`;
}

function votesDuring(step: Step, votes: Votes): Votes {
  if (step.kind === "remove") return votes;
  // A device that corosync does not list has no vote to lose.
  if (step.kind === "remove device") return { ...votes, byNode: new Map([[deviceName, 0], ...votes.byNode]) };
  const needsAll = restartsCorosync(step) && waitsForAll(step.conf);
  return { ...votes, needed: needsAll ? expectedVotesOf(step.conf) : quorumOf(step.conf) };
}

function lostVoters(step: Step, votesByNode: ReadonlyMap<string, Votes | undefined>): string[] {
  if (step.kind === "remove device") return [deviceName];
  if (step.kind !== "remove") return [];
  // A node that is offline to Pacemaker still votes if its corosync runs.
  const isVoting = step.isOnline || [...votesByNode.values()].some((votes) => votes?.byNode.has(step.node));
  return isVoting ? [step.node] : [];
}

function nameOf(step: Step): string {
  if (step.kind === "remove") return `removing ${step.node}`;
  if (step.kind === "join") return `adding ${step.node}`;
  if (step.kind === "remove device") return "removing the quorum device";
  return step.kind === "add device" ? "adding the quorum device" : "restarting corosync";
}
