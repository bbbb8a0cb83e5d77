/** Finds the texts in nested inputs. */

export interface NestedText {
  /** The keys and indexes that lead to the text. */
  readonly path: readonly string[];
  readonly text: string;
}

export function nestedTexts(value: unknown, path: readonly string[] = []): NestedText[] {
  if (typeof value === "string") return [{ path, text: value }];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => nestedTexts(item, [...path, key]));
}
