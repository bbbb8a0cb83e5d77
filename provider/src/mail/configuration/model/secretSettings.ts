/** Finds the parameters that are secret, also those that are only a part of a secret value. */
import { secrecyOf } from "../../../common/secrecy";
import { nestedTexts } from "../../../common/texts";
import { parseServiceOverrides } from "./masterCf";
import { expandKnownReferences } from "./references";

type Values = ReadonlyMap<string, string>;

export interface Settings {
  readonly main: Values;
  /** The fields of each service. */
  readonly master: Values;
  /** Postfix's own parameters. If they are given, none of them counts as a part of a secret. */
  readonly defaults?: Values;
}

const referencesOf = (text = ""): string[] => [...text.matchAll(/\$[{(]?(\w+)/g)].map(([, name]) => name!);

/** Returns the parameters that have a likely secret in main.cf or in a service, and those from which it is put together. */
export function findSecretParameters({ main, master, defaults = new Map() }: Settings): Set<string> {
  const secret = new Set<string>();
  const services = [...master.values()].map(parseServiceOverrides).filter(({ size }) => size > 0);
  const composed = [...main].filter(([, value]) => value.includes("$"));
  for (const own of [main, ...services]) {
    const values = new Map([...defaults, ...main, ...own]);
    const isSecret = (name: string): boolean => {
      const value = expandKnownReferences(values.get(name)!, values, [name]).text;
      return secrecyOf({ kind: "parameter", name, value }) === "likely";
    };
    const names = new Set([...own, ...composed].map(([name]) => name).filter(isSecret));
    for (const name of names) {
      secret.add(name);
      for (const part of referencesOf(values.get(name))) if (!defaults.has(part)) names.add(part);
    }
  }
  return secret;
}

/** Returns the parameters whose values no message shows: the likely and the possible secrets of any node, with their parts. */
export function findHiddenParameters(nodes: readonly Settings[]): ReadonlySet<string> {
  const names = new Set(
    nodes.flatMap((settings) => [
      ...findSecretParameters(settings),
      ...[...settings.main].flatMap(([name, value]) =>
        secrecyOf({ kind: "parameter", name, value }) === "none" ? [] : [name],
      ),
      ...[...settings.master.values()]
        .filter((value) => secrecyOf({ kind: "service", value }) !== "none")
        .flatMap((value) => referencesOf(value)),
    ]),
  );
  for (const name of names) for (const { main } of nodes) referencesOf(main.get(name)).forEach((one) => names.add(one));
  return names;
}

/** @param hidden the result of `findHiddenParameters` */
export const isHiddenService = (fields: string, hidden: ReadonlySet<string>): boolean =>
  secrecyOf({ kind: "service", value: fields }) !== "none" ||
  [...fields.matchAll(/(\w+) ?=/g)].some(([, name]) => hidden.has(name!)) ||
  [...parseServiceOverrides(fields).keys()].some((name) => hidden.has(name));

/** The inputs `main` and `master`. They may not have been validated yet. */
export type DeclaredSettings = Readonly<Record<"main" | "master", Readonly<Record<string, unknown>>>>;

/** Returns each setting as one text, with all the items of a list and the values of all nodes. */
export function joinValues(settings: DeclaredSettings["main"]): Values {
  const join = (value: unknown): string =>
    typeof value === "number"
      ? String(value)
      : nestedTexts(value)
          .map(({ text }) => text)
          .join(" ");
  return new Map(Object.entries(settings).map(([name, value]) => [name, join(value)]));
}

/** Returns the declared parameters and services whose values no message shows. */
export function findHiddenSettings(declared: DeclaredSettings): ReadonlySet<string> {
  const settings = { main: joinValues(declared.main), master: joinValues(declared.master) };
  const hidden = findHiddenParameters([settings]);
  const services = [...settings.master].filter(([, fields]) => isHiddenService(fields, hidden));
  return new Set([...hidden, ...services.map(([key]) => key)]);
}
