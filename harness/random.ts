/** A seeded pseudorandom generator: the same seed gives the same numbers. */

export class Random {
  private state: number;

  constructor(...seed: (string | number)[]) {
    this.state = 2166136261;
    for (const char of seed.join("/")) this.state = Math.imul(this.state ^ char.charCodeAt(0), 16777619) >>> 0;
  }

  /** From 0 up to, but not including, 1 (mulberry32). */
  next(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let t = this.state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  }

  /** A whole number from `least` to `most`, both included. */
  between(least: number, most: number): number {
    return least + Math.floor(this.next() * (most - least + 1));
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  pick<T>(from: readonly T[]): T {
    if (from.length === 0) throw new Error("there is nothing to pick from");
    return from[this.between(0, from.length - 1)]!;
  }

  shuffle<T>(list: readonly T[]): T[] {
    return list
      .map((one) => ({ one, at: this.next() }))
      .sort((a, b) => a.at - b.at)
      .map(({ one }) => one);
  }
}

/** Returns the item at a position of a deck, which is shuffled again each time that it is used up. */
export function fromDeck<Item>(seed: number, name: string, items: readonly Item[], position: number): Item {
  return new Random(seed, name, Math.floor(position / items.length)).shuffle(items)[position % items.length]!;
}
