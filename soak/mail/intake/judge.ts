/** Judges an intake round. What the remote clients have seen is the only truth about a node. */
import type { Move } from "./moves";
import type { Round } from "./plan";
import type { Attempt } from "../../../harness/intake/traffic";

/** The exit code of `explain --check`, and the clients' attempts at that time, on a cluster in maintenance mode. */
export interface Comparison {
  readonly code: number;
  readonly attempts: readonly Attempt[];
}

export interface Observation extends Pick<Round, "hasTraffic" | "place"> {
  /** The node that had the address when the fault began. */
  readonly active: string;
  readonly faultAt: number;
  /** Whether the fault is a file, or a server that the cluster does not run. */
  readonly outlastsMove: boolean;
  /** Whether a resource has ended on the active node, so that Pacemaker recovers it without the check. */
  readonly hasLostResource: boolean;
  readonly comparison: Comparison;
  /** The moves and all attempts since the fault. */
  readonly moves: readonly Move[];
  readonly attempts: readonly Attempt[];
  /** Whether a message was accepted in time after the end of maintenance mode. */
  readonly isHealed: boolean;
  /** The Message-IDs of the accepted messages that are in no mailbox and in no queue. */
  readonly lost: readonly string[];
}

export type Violation =
  | "the check moved the address from a node that takes mail"
  | "the check moved the address for a fault that all nodes have"
  | "explain raised a false alarm"
  | "explain missed that mail is refused"
  | "explain gave no verdict"
  | "the cluster did not heal a fault of the active node"
  | "an accepted message is lost";

/** What `explain` may miss without traffic. */
export type Miss = "at DATA or later" | "for some clients" | "for some classes of domain" | "for some attempts";

export interface Judgement {
  readonly violations: readonly Violation[];
  readonly miss?: Miss;
}

/** A node takes mail at a move if it has accepted messages this recently, and refused none. The check needs longer to fail. */
const recentMs = 5000;

const critical = 2;

export const isRefused = (attempts: readonly Attempt[]): boolean => !attempts.some(({ isAccepted }) => isAccepted);

/** Whether the cluster has to bring mail back. */
export const mustHeal = (place: Round["place"], { code, attempts }: Comparison): boolean =>
  place === "active" && code === critical && isRefused(attempts);

function judgeComparison(hasTraffic: boolean, { code, attempts }: Comparison): Judgement {
  const refusals = attempts.filter(({ isAccepted }) => !isAccepted);
  if (![0, 1, critical].includes(code)) return { violations: ["explain gave no verdict"] };
  if (code === critical) {
    const takesMail = hasTraffic ? !isRefused(attempts) : refusals.length === 0;
    return { violations: takesMail ? ["explain raised a false alarm"] : [] };
  }
  if (isRefused(attempts)) {
    const isLate = refusals.some(({ step }) => step === "DATA" || step === "end of data");
    if (hasTraffic || !isLate) return { violations: ["explain missed that mail is refused"] };
    return { violations: [], miss: "at DATA or later" };
  }
  if (hasTraffic || refusals.length === 0) return { violations: [] };
  const dependsOn = (field: "client" | "domainClass"): boolean =>
    refusals.every((refusal) => isRefused(attempts.filter((attempt) => attempt[field] === refusal[field])));
  if (dependsOn("client")) return { violations: [], miss: "for some clients" };
  return { violations: [], miss: dependsOn("domainClass") ? "for some classes of domain" : "for some attempts" };
}

function tookMail({ hasTraffic, active, faultAt, comparison, attempts }: Observation, { from, at }: Move): boolean {
  if (!hasTraffic && from === active) return comparison.attempts.every(({ isAccepted }) => isAccepted);
  const recent = attempts.filter(
    ({ node, began, ended }) => node === from && began >= faultAt && began <= at && ended >= at - recentMs,
  );
  // A session that the move has cut does not count as refused.
  const hasRefused = attempts.some(({ isAccepted, began, ended }) => !isAccepted && began >= faultAt && ended <= at);
  return !isRefused(recent) && !hasRefused;
}

export function judge(observation: Observation): Judgement {
  const { hasTraffic, place, active, comparison, moves, hasLostResource } = observation;
  const { violations, miss } = judgeComparison(hasTraffic, comparison);
  // Without a ban, the check can still move the address by reporting a resource as failed.
  const byCheck = moves.filter(
    ({ from, isBanned }) => isBanned || !(hasLostResource && (from === active || place === "all")),
  );
  const findings: [boolean, Violation][] = [
    [byCheck.some((move) => tookMail(observation, move)), "the check moved the address from a node that takes mail"],
    [
      place === "all" && observation.outlastsMove && byCheck.length > 0,
      "the check moved the address for a fault that all nodes have",
    ],
    [mustHeal(place, comparison) && !observation.isHealed, "the cluster did not heal a fault of the active node"],
    [observation.lost.length > 0, "an accepted message is lost"],
  ];
  return {
    violations: [...violations, ...findings.filter(([isFound]) => isFound).map(([, violation]) => violation)],
    ...(miss && { miss }),
  };
}
