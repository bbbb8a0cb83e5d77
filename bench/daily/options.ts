/** What the part "daily" measures, and at which sizes. */

export const groups = ["line", "updates", "commands", "large", "large-text", "standby", "queues", "trace"] as const;
export type Group = (typeof groups)[number];

/** How a program gives a table. */
export const forms = ["path", "text"] as const;
export type Form = (typeof forms)[number];

export const languages = ["typescript", "javascript"] as const;
export type Language = (typeof languages)[number];

export interface DailyOptions {
  readonly groups: readonly Group[];
  /** The form of the table in the groups that do not name one. */
  readonly form: Form;
  readonly language: Language;
  /** Every size is divided by this. */
  readonly shrink: number;
}

export interface Sizes {
  /** Each list has the usual size, and 10 and 100 times that. */
  readonly entries: readonly number[];
  readonly messages: readonly number[];
  readonly logBytes: readonly number[];
  readonly usualEntries: number;
  readonly largeEntries: number;
  readonly mostEntries: number;
}

export function sizesOf({ shrink }: Pick<DailyOptions, "shrink">): Sizes {
  const shrunk = (size: number): number => Math.ceil(size / shrink);
  const from = (usual: number): number[] => [1, 10, 100].map((factor) => shrunk(usual) * factor);
  return {
    entries: from(5000),
    messages: from(1000),
    logBytes: from(10_000_000),
    usualEntries: shrunk(5000),
    largeEntries: shrunk(5000) * 40,
    mostEntries: shrunk(5000) * 400,
  };
}

export interface Table {
  readonly form: Form;
  readonly entries: number;
}
