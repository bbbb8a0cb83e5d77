/** Draws the rounds of changes. Each round begins with the configuration that the one before has left. */
import { standbys, type Standby } from "../../../harness/postfix/standby";
import { fromDeck, Random } from "../../../harness/random";
import { pairs, type Pair, type Side } from "./pairs";

export const ways = ["a rollout", "a rollback", "a killed run", "a node that catches up"] as const;

export interface Round {
  readonly number: number;
  readonly standby: Standby;
  readonly way: (typeof ways)[number];
  readonly changed: readonly Pair[];
  /** A side of each pair, in the order of `pairs`. */
  readonly before: readonly Side[];
  readonly after: readonly Side[];
  /** Whether both nodes have deferred mail during the change. */
  readonly hasQueuedMail: boolean;
  /** The node on which a rollout fails, or at whose step a run is killed. */
  readonly node: "active" | "passive";
  /** A run is killed this long after the first file of that node is staged, or replaced. */
  readonly kill: { readonly after: "staged" | "replaced"; readonly delayMs: number };
}

/** A change of the standby restarts the stack, so each kind stays for some rounds. */
const roundsPerStandby = 5;

/** Returns the rounds from the first to `last`. */
export function drawRounds(seed: number, last: number, allowed: readonly Standby[] = standbys): Round[] {
  const first = new Random(seed, "sides");
  let before = pairs.map(({ sides }) => first.pick(sides));
  return Array.from({ length: last }, (_, index) => {
    const random = new Random(seed, "changes", index);
    const standby = fromDeck(seed, "standby", allowed, Math.floor(index / roundsPerStandby));
    const way = fromDeck(seed, "ways", ways, index);
    const changed = [
      ...new Set([fromDeck(seed, "pairs", pairs, index), random.pick(pairs)].slice(0, random.between(1, 2))),
    ];
    const after = pairs.map((pair, at) =>
      changed.includes(pair) ? pair.sides.find((side) => side !== before[at])! : before[at]!,
    );
    const round: Round = {
      number: index + 1,
      standby,
      way,
      changed,
      before,
      after,
      // No client reaches a node that catches up, so only its queue can meet the change there.
      hasQueuedMail: random.chance(0.5) || way === "a node that catches up",
      // A cold standby has no running Postfix that could fail.
      node: random.chance(0.3) && (standby === "hot" || way !== "a rollback") ? "passive" : "active",
      kill: { after: random.chance(0.2) ? "staged" : "replaced", delayMs: random.between(0, 1500) },
    };
    if (way !== "a rollback") before = after;
    return round;
  });
}

export function describeRound({ standby, way, changed, hasQueuedMail, node, kill }: Round): string {
  const details = {
    "a rollback": ` from the ${node} node`,
    "a killed run": `, ${kill.delayMs} ms after a file is ${kill.after} on the ${node} node`,
  };
  const how = `${way}${way === "a rollback" || way === "a killed run" ? details[way] : ""}`;
  return `${changed.map(({ name }) => name).join(" + ")}; ${standby}; ${how}${hasQueuedMail ? "; with queued mail" : ""}`;
}
