/** The rounds of the mail soak, by seed, and what `explain --check` has to say in them. */
import type { Standby } from "../arguments";
import { Random } from "../random";
import { conditions, type Condition } from "./conditions";

export interface Round {
  readonly number: number;
  readonly condition: Condition;
  /** On the last node, the other one is in standby. */
  readonly place: "active" | "passive" | "last";
  /** Whether maintenance mode keeps the cluster from acting until the fault itself has been checked. */
  readonly isHeld: boolean;
}

/** The required service that runs on every node in cold standby too. */
export const everyNodeUnit = "rspamd";

/** The conditions are shuffled, and each occurs once before any is repeated. */
export function drawRound(seed: number, standby: Standby, number: number): Round {
  const deck = new Random(seed, standby, "deck", Math.floor((number - 1) / conditions.length)).shuffle(conditions);
  const condition = deck[(number - 1) % conditions.length]!;
  if (!condition.cause) return { number, condition, place: condition.isPassive ? "passive" : "active", isHeld: false };
  const random = new Random(seed, standby, number);
  const existsOnPassive = standby === "hot" || condition.kind === "queue" || condition.unit === everyNodeUnit;
  const place = random.pick(["active", "active", "last", "last", existsOnPassive ? "passive" : "active"] as const);
  return { number, condition, place, isHeld: place !== "passive" && random.chance(0.7) };
}

export interface Observation {
  readonly isAccepted: boolean;
  readonly code: number;
  readonly line: string;
}

/**
 * Returns what is wrong with an observation.
 *
 * @param expected the exit codes that the state of the round allows
 */
export function disagreement(
  { isAccepted, code, line }: Observation,
  expected: readonly number[],
  cause?: RegExp,
): string | undefined {
  if (!(isAccepted ? [0, 1] : [2]).includes(code))
    return `the message was ${isAccepted ? "accepted" : "not accepted"}, but the exit code is ${code}`;
  if (!expected.includes(code)) return `the exit code is ${code}, and not ${expected.join(" or ")}`;
  return code === 2 && cause && !cause.test(line) ? `the cause is not ${String(cause)}` : undefined;
}
