/**
 * Finds the parameters that are secret, also those that are only a part of a secret value, and lists the changes of
 * main.cf and master.cf without them.
 */
import { secrecyOf } from "../../../common/secrecy";
import { nestedTexts } from "../../../common/texts";
import { parseServiceOverrides, listServiceOverrides, collapseWhiteSpace, parseMainCf, parseMasterCf } from "./syntax";
import { namesIn, expandKnownParameter, type Values, type Settings } from "./expansion";
import { maskSecrets } from "../../../common/secretSet";
import { withoutTemporarySettings } from "../../../pacemaker/marks/temporarySettings";

/**
 * Returns the parameters that have a likely secret in main.cf or in a service, and those from which it is put together.
 * None of Postfix's own parameters in `defaults` counts as such a part.
 */
export function findSecretParameters({ main, master, defaults = new Map() }: Settings): Set<string> {
  const secret = new Set<string>();
  const composed = [...main].filter(([, value]) => value.includes("$"));
  for (const own of [main, ...listServiceOverrides(master)]) {
    const values = new Map([...defaults, ...main, ...own]);
    const isSecret = (name: string): boolean => {
      const value = expandKnownParameter(name, values);
      return secrecyOf({ kind: "parameter", name, value }) === "likely";
    };
    const names = new Set([...own, ...composed].map(([name]) => name).filter(isSecret));
    for (const name of names) {
      secret.add(name);
      for (const part of namesIn(values.get(name) ?? "")) if (!defaults.has(part)) names.add(part);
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
        .flatMap(namesIn),
    ]),
  );
  for (const name of names)
    for (const { main } of nodes) namesIn(main.get(name) ?? "").forEach((one) => names.add(one));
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

export interface SettingTexts {
  readonly main: string;
  readonly master: string;
}

export interface SettingChange {
  readonly kind: "parameter" | "service";
  readonly name: string;
  /** Null if it is not set. */
  readonly old: string | null;
  readonly new: string | null;
}

export const hiddenValue = "[secret]";

const parse = ({ main, master }: SettingTexts): Settings => ({
  main: parseMainCf(withoutTemporarySettings(main)),
  master: parseMasterCf(master),
});

function compare(kind: SettingChange["kind"], old: Values, next: Values): SettingChange[] {
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter((name) => old.get(name) !== next.get(name))
    .sort()
    .map((name) => ({ kind, name, old: old.get(name) ?? null, new: next.get(name) ?? null }));
}

/** Returns those of the lines that have a secret. A line may have less white space than the declared text. */
export function findSecretLines(lines: readonly string[], secrets: readonly string[]): Set<string> {
  if (lines.length === 0) return new Set();
  // A secret may be a large table, so all lines are searched at once.
  const spellings = secrets.flatMap((secret) => [...new Set([secret, secret.replace(/[ \t]+/g, " ")])]);
  const masked = maskSecrets(lines.map(collapseWhiteSpace).join("\n"), spellings).split("\n");
  return new Set(lines.filter((line, index) => masked[index] !== collapseWhiteSpace(line)));
}

/**
 * Returns the changes of each node. If one value of a setting is secret, all its values are hidden, on every node.
 *
 * @param marked the settings that the program passes as secrets. A number or a short text is not found by its value.
 */
export function findSettingChanges(
  nodes: readonly (readonly [old: SettingTexts, next: SettingTexts])[],
  secrets: readonly string[],
  marked: readonly string[],
): SettingChange[][] {
  const parsed = nodes.map(([old, next]) => [parse(old), parse(next)] as const);
  const byNode = parsed.map(([old, next]) => [
    ...compare("parameter", old.main, next.main),
    ...compare("service", old.master, next.master),
  ]);
  const valuesOf = (change: SettingChange): string[] => [change.old ?? "", change.new ?? ""];
  const parameters = findHiddenParameters(parsed.flat());
  const secretValues = findSecretLines(byNode.flat().flatMap(valuesOf), secrets);
  const isSecret = (change: SettingChange): boolean =>
    parameters.has(change.name) ||
    marked.includes(change.name) ||
    valuesOf(change).some(
      (value) => secretValues.has(value) || (change.kind === "service" && isHiddenService(value, parameters)),
    );
  const hidden = new Set(byNode.flat().flatMap((change) => (isSecret(change) ? change.name : [])));
  return byNode.map((changes) =>
    changes.map((change) =>
      hidden.has(change.name) ? { ...change, old: change.old && hiddenValue, new: change.new && hiddenValue } : change,
    ),
  );
}
