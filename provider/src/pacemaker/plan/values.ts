/**
 * Plans changes to name/value pairs that the program shares with other owners, such as cluster properties and node
 * attributes. Declared values are set, and the original value is restored when a name is no longer declared.
 */
import { refusedChange } from "../../common/errors";
import { sameValue, type Values } from "../model/values";
import { describeDifference } from "../model/secrets";

/** The name/value pairs that a Pulumi resource manages, as recorded in its state. */
export interface OwnedValues {
  /** The values that the program last declared. */
  readonly values: Values;
  /** The original values from before the program declared them. A name that is missing here was not set. */
  readonly before: Values;
}

export const noOwnedValues: OwnedValues = { values: {}, before: {} };

/** The name/value pairs that a program declares, and how to compare them with those in the CIB. */
export interface DeclaredValues {
  /** The name of the Pulumi resource, for error messages. */
  readonly what: string;
  readonly values: Values;
  /** Whether a value that an operator or another tool has set may be overwritten (`adopt: "update"`). */
  readonly adopts: boolean;
  /** The effective value of each name that is not set in the CIB. */
  readonly unset?: Values;
  /**
   * Whether values are compared as plain text, as Pacemaker's rules do, so that "1" differs from "true". Names that
   * have an entry in `unset` are still compared by meaning.
   */
  readonly comparesAsText?: boolean;
}

/** The changes to make to name/value pairs, and the original values to record in the state. */
export interface ValueChanges {
  /** The values to write, by name. An empty string removes the name. */
  readonly changes: Values;
  /** The original value of each declared name, to be restored when the name is no longer declared. */
  readonly before: Values;
  /** The names that are no longer declared, but are not restored because their values were changed outside Pulumi. */
  readonly left: readonly string[];
}

/**
 * Returns the changes that set the declared values and restore the original values of names that are no longer
 * declared. Names that were never declared are not touched.
 *
 * @param configured the values that are set in the CIB
 * @param declaredElsewhere the names that another resource of the program declares, which are not removed or restored
 * @throws PacemakerError (conflict) if a newly declared name already has a different value, and `adopts` is false
 */
export function planOwnedValues(
  configured: Values,
  declared: DeclaredValues,
  owned: OwnedValues = noOwnedValues,
  declaredElsewhere: ReadonlySet<string> = new Set(),
): ValueChanges {
  const effective: Values = { ...declared.unset, ...configured };
  const isSame = (name: string, value: string): boolean =>
    declared.comparesAsText && !(name in (declared.unset ?? {}))
      ? effective[name] === value
      : sameValue(name, effective[name], value);
  const isOwned = (name: string) => name in owned.values || name in owned.before;
  const entries = Object.entries(declared.values);
  const different = entries.filter(([name, value]) => !isSame(name, value));
  const conflicting = different.filter(([name]) => name in configured && !isOwned(name) && !declared.adopts);
  if (conflicting.length > 0)
    throw refusedChange(
      `${declared.what}: the cluster's values differ from what is declared:\n` +
        conflicting.map(([name, value]) => `- ${describeDifference(name, effective[name], value)}\n`).join("") +
        `Change the program to the values that the cluster has, or set adopt to "update" to change the cluster; deleting the resource then restores ` +
        `the old values.`,
    );
  const noLongerDeclared = [...new Set([...Object.keys(owned.values), ...Object.keys(owned.before)])].filter(
    (name) => !(name in declared.values) && !declaredElsewhere.has(name),
  );
  const canRestore = (name: string) =>
    !(name in effective) || !(name in owned.values) || isSame(name, owned.values[name]!);
  const restored = noLongerDeclared.filter(canRestore).flatMap((name) => {
    const value = owned.before[name];
    if (value === undefined) return name in effective ? [[name, ""] as const] : [];
    return effective[name] === value ? [] : [[name, value] as const];
  });
  return {
    changes: Object.fromEntries([...different, ...restored]),
    before: Object.fromEntries(
      entries.flatMap(([name]) => {
        const value = isOwned(name) ? owned.before[name] : effective[name];
        return value === undefined ? [] : [[name, value]];
      }),
    ),
    left: noLongerDeclared.filter((name) => !canRestore(name)),
  };
}
