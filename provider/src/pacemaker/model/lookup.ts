/** Indexes that replace a scan of a whole list for each resource. */
import type { Primitive } from "./cib";

/** Returns the items that have any of the keys, without duplicates and in the order of the indexed list. */
export type Lookup<Item> = (keys: readonly string[]) => Item[];

/** Builds an index of `items`. An item may have any number of keys. */
export function indexBy<Item>(items: readonly Item[], keysOf: (item: Item) => readonly string[]): Lookup<Item> {
  const positions = new Map<string, number[]>();
  items.forEach((item, position) => {
    for (const key of keysOf(item)) {
      const keyPositions = positions.get(key);
      if (keyPositions) keyPositions.push(position);
      else positions.set(key, [position]);
    }
  });
  return (keys) =>
    [...new Set(keys.flatMap((key) => positions.get(key) ?? []))]
      .sort((a, b) => a - b)
      .map((position) => items[position]!);
}

/**
 * Returns `compute(source)`, and computes it only once for each function and source. The source must not change, and
 * `compute` must be a named function: an inline one is a new function at every call.
 */
export type Memo = <Source extends object, Value>(compute: (source: Source) => Value, source: Source) => Value;

/**
 * Creates an empty memo. Each parsed CIB has its own, so that its indexes are built on first use and are freed with it.
 */
export function createMemo(): Memo {
  const bySource = new WeakMap<object, Map<unknown, unknown>>();
  return (compute, source) => {
    const values = bySource.get(source) ?? new Map<unknown, unknown>();
    bySource.set(source, values);
    if (!values.has(compute)) values.set(compute, compute(source));
    return values.get(compute) as ReturnType<typeof compute>;
  };
}

/** Indexes items, such as failures or history entries, by the id of their resource. */
export function indexByResource<Item extends { readonly resource: string }>(items: readonly Item[]): Lookup<Item> {
  return indexBy(items, ({ resource }) => [resource]);
}

export function indexById<Item extends { readonly id: string }>(items: readonly Item[]): Lookup<Item> {
  return indexBy(items, ({ id }) => [id]);
}

/** Returns the id of a primitive, and those of its group and its clone. */
export const withContainers = ({ id, group, parent }: Primitive): string[] =>
  [id, group, parent?.id].filter((one) => one !== undefined);
