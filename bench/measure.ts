/** Figures: taken in turns, so that what disturbs the machine disturbs all alike. */
import { loadavg } from "node:os";
import type { Machine } from "../harness/figures/machine";

/** How a part was measured. */
export interface RunConditions {
  /** When it was over, as ISO 8601 has it. */
  date: string;
  /** How often each thing was measured. */
  rounds: number;
  /** The machine's load of the last minute, before and after. */
  load: [string, string];
  machine: Machine;
  /** What could not be measured, and why. */
  failures: string[];
}

/** What was measured, in its unit. Each part comes from one run, so that its ratios are of one run too. */
export class Figures {
  /** By name, in the order of first appearance. */
  readonly values = new Map<string, number[]>();
  readonly partOf = new Map<string, string>();
  readonly parts = new Map<string, RunConditions>();
  private part = "";

  /** What is added from now on belongs to the part, and what was known of it is forgotten. */
  begin(part: string): void {
    this.part = part;
    this.parts.delete(part);
    for (const [name, owner] of this.partOf)
      if (owner === part) {
        this.values.delete(name);
        this.partOf.delete(name);
      }
  }

  end(conditions: RunConditions): void {
    this.parts.set(this.part, conditions);
  }

  add(name: string, value: number): void {
    const known = this.values.get(name) ?? [];
    this.values.set(name, [...known, rounded(value)]);
    this.partOf.set(name, this.part);
  }

  median(name: string): number | undefined {
    const values = this.values.get(name);
    return values === undefined ? undefined : median(values);
  }

  /** The median of the rounds' own ratios: what is slow in a round is slow for both. */
  ratio(above: readonly string[], below: readonly string[]): number | undefined {
    const [over, under] = [this.differences(above), this.differences(below)];
    const pairs = over.flatMap((value, round) => {
      const other = under[round];
      return other === undefined ? [] : [value / other];
    });
    return pairs.length > 0 ? median(pairs) : undefined;
  }

  /** The numbers of addresses that the part "scale" has created, in ascending order. */
  sizes(): number[] {
    return [...this.values.keys()]
      .flatMap((name) => /^(\d+): ours$/.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** The first, less the others, round by round. */
  private differences([first, ...others]: readonly string[]): number[] {
    const values = this.values.get(first ?? "") ?? [];
    return values.flatMap((value, round) => {
      const less = others.map((name) => this.values.get(name)?.[round]);
      if (less.includes(undefined)) return [];
      return [less.reduce<number>((rest, one) => rest - one!, value)];
    });
  }
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** One benchmark. It returns its figures by name, in seconds unless the name has another unit. */
export interface Benchmark {
  readonly name: string;
  readonly run: () => Promise<Record<string, number>>;
}

/**
 * Runs every benchmark once in each round. A benchmark that fails is reported and left out of the later rounds.
 */
export async function runInterleaved(
  benchmarks: readonly Benchmark[],
  rounds: number,
  figures: Figures,
  say: (line: string) => void,
): Promise<string[]> {
  const failed = new Map<string, string>();
  for (let round = 1; round <= rounds; round += 1)
    for (const { name, run } of benchmarks) {
      if (failed.has(name)) continue;
      try {
        const measured = Object.entries(await run());
        if (measured.length === 0) continue;
        for (const [what, value] of measured) figures.add(what, value);
        say(
          `round ${round} of ${rounds}, load ${load()}: ` +
            measured.map(([what, value]) => `${what} ${shown(value)}`).join(", "),
        );
      } catch (error) {
        failed.set(name, (error as Error).message);
        say(`${name} failed and is left out: ${(error as Error).message}`);
      }
    }
  return [...failed].map(([name, message]) => `${name}: ${message}`);
}

/** To the precision that is stored, so that figures give the same tables before and after they were read back. */
export function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}

/** Formats a median with at most one decimal, and with none from 10 on. Further digits vary between rounds. */
export function withTwoDigits(value: number): string {
  return value.toFixed(value >= 9.95 || Number.isInteger(value) ? 0 : 1);
}

export function shown(value: number): string {
  return Number.isInteger(value) ? String(value) : value.toFixed(2);
}

/** The load of the last minute. */
export function load(): string {
  return loadavg()[0]!.toFixed(1);
}
