/** Groups values by a key, like `Map.groupBy`, which needs Node.js 21. */

/** Returns the values of each key. Keys and values keep the order of the entries. */
export function groupEntries<Key, Value>(entries: Iterable<readonly [Key, Value]>): Map<Key, Value[]> {
  const groups = new Map<Key, Value[]>();
  for (const [key, value] of entries) groups.set(key, [...(groups.get(key) ?? []), value]);
  return groups;
}
