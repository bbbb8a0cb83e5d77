/**
 * From version 3.11 on, Postfix can open `hash:` and `btree:` tables as another type: see NON_BERKELEYDB_README. The
 * answer comes from the main.cf that a node will have, because the same change may turn the redirection on.
 */
import { refusedChange } from "../../../common/errors";

const levelParameter = "non_bdb_migration_level";

/** The parameters whose built-in values `findRedirects` needs. An older Postfix has none of them. */
export const redirectParameters = [levelParameter, "default_cache_db_type"];

/** By redirected type: the type that Postfix opens instead, or null if a lookup table decides that. */
export type Redirects = ReadonlyMap<string, string | null>;

/**
 * @param builtIn The built-in values of the node's Postfix.
 * @param values The expanded values of main.cf, with the built-in ones for what it does not set.
 */
export function findRedirects(builtIn: object, values: ReadonlyMap<string, string>): Redirects {
  if (!(levelParameter in builtIn) || values.get(levelParameter)?.toLowerCase() === "disable") return new Map();
  const target = (parameter: string): string | null =>
    values.get("non_bdb_custom_mapping") ? null : (values.get(parameter) ?? null);
  return new Map([
    ["btree", target("default_cache_db_type")],
    ["hash", target("default_database_type")],
  ]);
}

/** Adds the redirected types to those that `postconf -m` lists, which does not know of the redirection. */
export function supportedTypes(listed: readonly string[], redirects: Redirects): string[] {
  const usable = [...redirects].filter(([, target]) => target === null || listed.includes(target));
  return [...listed.filter((type) => !redirects.has(type)), ...usable.map(([type]) => type)];
}

/**
 * Returns the type whose file Postfix opens for a map of the given type.
 *
 * @throws PacemakerError (conflict) if only a lookup on the node could tell.
 */
export function openedType(
  { resource, node, redirects }: { resource: string; node: { name: string }; redirects: Redirects },
  path: string,
  type: string,
): string {
  const target = redirects.get(type);
  if (target !== null) return target ?? type;
  throw refusedChange(
    `${resource}: the map ${path} has the type "${type}", which non_bdb_custom_mapping may redirect on ${node.name}. ` +
      `Set its type to the one that Postfix uses instead, such as "lmdb".`,
  );
}
