/** Plans the creation, update and deletion of a set of resource defaults or operation defaults. */
import type { Cib } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { sameRuleText, formatRule } from "../model/ruleLanguage";
import { parseScore, sameValue, type Values } from "../model/values";
import { configurationOf, parseSettingSet, type SettingSet } from "../model/settings";
import { child, children } from "../model/xml";
import {
  createDefaults,
  deleteDefaults,
  setDefaults,
  changeSetScore,
  type DefaultsScope,
  type PcsCommand,
} from "../pcs/commands";
import { diffAttributes } from "./primitive";
import { assertNoDifferences, assertIdUnused } from "./refusals";

/** A set of defaults as a program declares it. */
export interface DeclaredDefaults {
  /** Whether the set holds defaults for resources (`rsc_defaults`) or for operations (`op_defaults`). */
  readonly of: DefaultsScope;
  readonly id: string;
  readonly values: Values;
  readonly rule?: string | undefined;
  readonly score?: string | undefined;
}

/** The previous declaration of a set of defaults, with the outputs that were recorded for it. */
export interface PreviousDefaults extends Pick<DeclaredDefaults, "values" | "rule" | "score"> {
  /** The rule as it was read back from the CIB after the last update, in pcs syntax. */
  readonly spelledRule?: string | undefined;
  /** The original values from before the program declared them. */
  readonly before?: Values | undefined;
}

const sections = { resources: "rsc_defaults", operations: "op_defaults" };

/** Returns the set of resource or operation defaults with this id, or undefined if it does not exist. */
export function findDefaultsSet(cib: Cib, of: DefaultsScope, id: string): SettingSet | undefined {
  const element = children(child(configurationOf(cib), sections[of]), "meta_attributes").find(
    ({ attributes }) => attributes.id === id,
  );
  return element && parseSettingSet(element);
}

/** Returns the rule of a set of defaults in pcs syntax, or undefined if it has none. */
export function readDefaultsRule({ element }: SettingSet): string | undefined {
  const rule = child(element, "rule");
  return rule && formatRule(rule);
}

/**
 * Returns the commands that create or update the set of defaults. Other sets, and values in this set that were never
 * declared, are not touched.
 *
 * @param previous the previous declaration, or undefined if the set is newly declared
 * @param adopts whether a newly declared set may be updated if it already exists and differs
 * @throws PacemakerError (conflict) if the id is in use, or an existing set differs
 */
export function planDefaults(
  cib: Cib,
  declared: DeclaredDefaults,
  previous: PreviousDefaults | undefined,
  adopts: boolean,
): PcsCommand[] {
  const { of, id, values } = declared;
  const existing = findDefaultsSet(cib, of, id);
  if (!existing) {
    assertIdUnused(cib, id);
    return [createDefaults(declared)];
  }
  if (!previous && !adopts) assertNoDifferences(id, defaultsDifferences(existing, declared));
  const changes = {
    ...diffAttributes(existing.values, values),
    ...restoreOriginalValues(
      existing,
      Object.fromEntries(Object.entries(previous?.values ?? {}).filter(([name]) => !(name in values))),
      previous?.before,
    ),
  };
  if (!isSameRule(existing, declared, previous)) {
    // Only pcs can parse these rules, and it cannot change the rule of an existing set, so delete and recreate the set.
    const mergedValues = { ...existing.values, ...changes };
    return [
      deleteDefaults(of, id),
      createDefaults({
        ...declared,
        score: declared.score ?? scoreToKeep(existing, previous),
        values: Object.fromEntries(Object.entries(mergedValues).filter(([, value]) => value !== "")),
      }),
    ];
  }
  const score = declared.score ?? (previous?.score === undefined ? undefined : "0");
  return [
    ...(Object.keys(changes).length > 0 ? [setDefaults(of, id, changes)] : []),
    ...(score !== undefined && !hasScore(existing, score)
      ? [changeSetScore(sections[of], "meta_attributes", id, score)]
      : []),
  ];
}

/** Returns the original value of each declared name, to be restored when the name is no longer declared. */
export function originalDefaultValues(
  cib: Cib,
  { of, id, values }: Pick<DeclaredDefaults, "of" | "id" | "values">,
  previous: PreviousDefaults | undefined,
): Values {
  const existingValues = findDefaultsSet(cib, of, id)?.values ?? {};
  return Object.fromEntries(
    Object.keys(values).flatMap((name) => {
      const wasDeclared = previous !== undefined && name in previous.values;
      const value = wasDeclared ? previous.before?.[name] : existingValues[name];
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}

/**
 * Returns the changes that restore the original values of names that are no longer declared. An empty string removes
 * the name. A value that was changed outside Pulumi is left alone.
 */
function restoreOriginalValues(
  existing: SettingSet,
  noLongerDeclared: Values,
  originals: Values = {},
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(noLongerDeclared)
      .filter(([name, value]) => sameValue(name, existing.values[name], value))
      .map(([name]) => [name, originals[name] ?? ""] as const)
      .filter(([name, value]) => existing.values[name] !== value),
  );
}

/** Returns the set's current score if an operator set it, or undefined if the program declared the score before. */
function scoreToKeep({ element }: SettingSet, previous: PreviousDefaults | undefined): string | undefined {
  return previous?.score === undefined ? element.attributes.score : undefined;
}

function hasScore({ element }: SettingSet, score: string): boolean {
  return parseScore(element.attributes.score) === parseScore(score);
}

/**
 * Whether the set already has the declared rule. pcs may spell a rule differently than the program does, so an
 * unchanged declaration also matches if the CIB still has the spelling recorded after the last update, or if none was
 * recorded.
 */
function isSameRule(existing: SettingSet, { rule }: DeclaredDefaults, previous: PreviousDefaults | undefined): boolean {
  const actual = readDefaultsRule(existing);
  if (sameRuleText(actual, rule)) return true;
  return (
    previous?.rule === rule &&
    (previous?.spelledRule === undefined || previous.spelledRule === actual) &&
    rule !== undefined
  );
}

/** Returns one line of text for each difference between an existing set of defaults and its declaration. */
function defaultsDifferences(existing: SettingSet, declared: DeclaredDefaults): string[] {
  const { values, rule, score } = declared;
  const actual = readDefaultsRule(existing);
  return [
    ...Object.entries(values)
      .filter(([name, value]) => !sameValue(name, existing.values[name], value))
      .map(([name, value]) => `its ${describeDifference(name, existing.values[name], value)}`),
    ...(sameRuleText(actual, rule)
      ? []
      : [`its rule is ${actual ?? "none"}, but the program declares ${rule ?? "none"}`]),
    ...(score === undefined || hasScore(existing, score)
      ? []
      : [`its score is ${existing.element.attributes.score ?? "0"}, but the program declares ${score}`]),
  ];
}

/**
 * Plans removing the declared values and restoring the original ones. The set itself is deleted if no value remains;
 * otherwise `kept` lists the remaining names.
 */
export function planDefaultsDeletion(
  cib: Cib,
  { of, id, values, before }: Pick<DeclaredDefaults, "of" | "id" | "values"> & Pick<PreviousDefaults, "before">,
): { commands: PcsCommand[]; kept: readonly string[] } {
  const existing = findDefaultsSet(cib, of, id);
  if (!existing) return { commands: [], kept: [] };
  const changes = restoreOriginalValues(existing, values, before);
  const kept = Object.keys(existing.values).filter((name) => changes[name] !== "");
  if (kept.length === 0) return { commands: [deleteDefaults(of, id)], kept };
  return { commands: Object.keys(changes).length > 0 ? [setDefaults(of, id, changes)] : [], kept };
}
