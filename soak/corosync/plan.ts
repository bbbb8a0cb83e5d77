/** The rounds of the corosync soak, as a pure function of the seed. */
import { Random } from "../../harness/random";
import { changes, corrected, type ChangeKind } from "./changes";
import type { Program } from "./program";
import { validityOf } from "./validity";

export interface Round {
  readonly number: number;
  readonly kind: ChangeKind;
  /** The last valid program before this round. A run that starts here forms its cluster from it. */
  readonly before: Program;
  /** Whether the program is derived from that of the previous round, which was not valid. */
  readonly continuesRefused: boolean;
  readonly program: Program;
}

/** Every twenty rounds have these kinds. The groups are shuffled, and the rounds of one group stay in order. */
const groups: readonly (readonly ChangeKind[])[] = [
  ...times(4, "reload"),
  ...times(2, "restart"),
  ...times(2, "nodes"),
  ...times(2, "device"),
  ...times(2, "several"),
  ...times(2, "unknown setting"),
  ...times(2, "impossible value"),
  // The same invalid cluster is reached first by a change of the options, and then by a change of the nodes alone.
  ["tie breaker on three nodes", "even nodes", "tie breaker", "three nodes"],
];

function times(count: number, kind: ChangeKind): ChangeKind[][] {
  return Array.from({ length: count }, () => [kind]);
}

function kindOf(seed: number, number: number): ChangeKind {
  const { length } = groups.flat();
  const kinds = new Random(seed, "kinds", Math.floor((number - 1) / length)).shuffle(groups).flat();
  return kinds[(number - 1) % length]!;
}

export function planRounds(seed: number, from: number, count: number): Round[] {
  const rounds: Round[] = [];
  let before: Program = { nodes: new Random(seed, "start").chance(0.5) ? [1, 2] : [1, 2, 3], options: {} };
  let refused: Program | undefined;
  for (let number = 1; number < from + count; number += 1) {
    const random = new Random(seed, "round", number);
    const kind = kindOf(seed, number);
    const continued = random.chance(0.5) ? refused : undefined;
    const keepsMistake = kind === "reload" && random.chance(0.5);
    const base = continued && !keepsMistake ? corrected(continued) : (continued ?? before);
    const program: Program = changes[kind](base, random);
    rounds.push({ number, kind, before, continuesRefused: continued !== undefined, program });
    refused = validityOf(program) === "valid" ? undefined : program;
    if (!refused) before = program;
  }
  return rounds.slice(from - 1);
}
