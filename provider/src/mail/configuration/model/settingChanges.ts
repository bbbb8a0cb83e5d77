/** Compares the present main.cf and master.cf of each node with their successors, and hides the secrets among the values. */
import { maskSecrets } from "../../../common/secretSet";
import { collapseWhiteSpace } from "./logicalLines";
import { parseMainCf } from "./mainCf";
import { parseMasterCf } from "./masterCf";
import { findHiddenParameters, isHiddenService, type Settings } from "./secretSettings";
import { withoutTemporarySettings } from "../../../pacemaker/marks/temporarySettings";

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

function compare(kind: SettingChange["kind"], old: Settings["main"], next: Settings["main"]): SettingChange[] {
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
