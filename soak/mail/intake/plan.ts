/** The intake rounds, by seed. A round has no expected outcome. */
import { Random } from "../../../harness/random";
import { compose, type Configuration } from "../../../harness/intake/compose";

export type TargetKind = "file" | "server" | "daemon" | "queue";

export interface Round {
  readonly seed: number;
  readonly number: number;
  readonly configuration: Configuration;
  /** Whether the clients send all the time, or nothing between the first messages and the verdict. */
  readonly hasTraffic: boolean;
  /** The kind of part that gets the fault. The part itself is drawn from what the node has. */
  readonly kind: TargetKind | "none";
  readonly place: "active" | "passive" | "all";
}

const deckOf = <Card extends string>(counts: Record<Card, number>): Card[] =>
  (Object.keys(counts) as Card[]).flatMap((card) => Array<Card>(counts[card]).fill(card));

const kinds = deckOf({ file: 6, server: 6, daemon: 4, queue: 2, none: 2 });
const places = deckOf({ active: 11, all: 6, passive: 3 });

/** Each deck is shuffled, and is used up before any of its cards is repeated. */
export function drawRound(seed: number, number: number): Round {
  const deal = <Card>(name: string, deck: readonly Card[]): Card =>
    new Random(seed, name, Math.floor((number - 1) / deck.length)).shuffle(deck)[(number - 1) % deck.length]!;
  return {
    seed,
    number,
    configuration: compose(new Random(seed, "configuration", number)),
    hasTraffic: deal("traffic", [true, false]),
    kind: deal("kind", kinds),
    place: deal("place", places),
  };
}
