/** Lists the values that Postfix's parameters have in main.cf, and in each service that overrides some of them. */
import { parseServiceOverrides } from "../../../mail/configuration/model/masterCf";
import { expandKnownReferences } from "../../../mail/configuration/model/references";
import type { Configuration } from "./server";

export interface Scope {
  /** The raw values of all parameters, with the defaults. */
  readonly values: ReadonlyMap<string, string>;
  /** The expanded values of the parameters that the configuration sets, and of those that name a table by default. */
  readonly settings: ReadonlyMap<string, string>;
}

/** @param fields the fields of a service, or nothing for main.cf alone */
export function scopeOf({ main, defaults }: Configuration, fields = ""): Scope {
  const overrides = parseServiceOverrides(fields);
  const values = new Map([...defaults, ...main, ...overrides]);
  const names = [...main.keys(), ...overrides.keys(), "alias_maps", "alias_database"];
  const expand = (name: string): string => expandKnownReferences(values.get(name) ?? "", values, [name]).text;
  return { values, settings: new Map(names.map((name) => [name, expand(name)])) };
}

export function allScopes(configuration: Configuration): Scope[] {
  const services = [...configuration.master.values()].filter((fields) => parseServiceOverrides(fields).size > 0);
  return ["", ...services].map((fields) => scopeOf(configuration, fields));
}

/** Returns the expanded value of a parameter, also if it has its default. */
export const valueIn = ({ values }: Scope, name: string): string =>
  expandKnownReferences(values.get(name) ?? "", values, [name]).text;

export const isEnabledIn = (scope: Scope, name: string): boolean => valueIn(scope, name).toLowerCase() === "yes";

/** Returns the names of the parameters that a raw value refers to. */
export const namesIn = (value: string): string[] =>
  [...value.matchAll(/\$\$|\$[{(]?(\w+)/g)].flatMap(([, name]) => name ?? []);

/** Returns the user's own parameters that other values refer to. */
export function findOwnParts({ main, master, defaults }: Configuration): ReadonlySet<string> {
  return new Set([...main.values(), ...master.values()].flatMap(namesIn).filter((name) => !defaults.has(name)));
}

/** Splits a list at its commas, blanks and braces. */
export const wordsOf = (value: string): string[] => value.split(/[\s,{}]+/).filter(Boolean);

/** Removes the tables that are written into a value, and the URLs with a login, so that no part is taken for a name. */
export const withoutInlineTables = (value: string): string =>
  value.replace(/\b(static|inline|randmap):(\{(?:[^{}]|\{[^{}]*\})*\}|[^\s,]*)|(?<=:)\/\/[^\s/]*@[^\s,]*/g, "");
