/** Decides which files of a Postfix rollout are lookup tables, and which of their entries a preview may show. */
import { posix } from "node:path";
import { isPasswordMaps, secrecyOf } from "../../common/secrecy";
import type { DesiredFile } from "../../pacemaker/model/files";
import { mapSourcePaths, resolvePostfixPath, type DeclaredPostfix } from "./model/desiredFiles";
import { findSecretLines, hiddenValue, type SettingTexts } from "./model/settingChanges";
import { findTableUses } from "./model/tableUses";
import { formatOfTableType, formatOfUse } from "./model/textFormats";
import type { EntryChanges } from "../../engine/preview/fileChanges";

export interface Table {
  readonly path: string;
  readonly hasPatterns: boolean;
  /** Whether its use, its name or its mode says that it has passwords or keys. */
  readonly isSecret: boolean;
}

/** Returns the tables among the files. Both the present and the new settings count. */
export function findTables(
  postfix: DeclaredPostfix,
  files: readonly DesiredFile[],
  settings: readonly SettingTexts[],
): Table[] {
  const { folder } = postfix;
  const allUses = settings.flatMap(({ main, master }) => findTableUses(main, master, { config_directory: folder }));
  const types = new Map(
    Object.entries(postfix.maps).map(([name, map]) => [resolvePostfixPath(folder, name), map.type]),
  );
  return files.flatMap(({ path, mode, secrecy }) => {
    const uses = allUses.filter((use) => use.path === path);
    const formats = [formatOfTableType(types.get(path) ?? ""), ...uses.map(formatOfUse)];
    const hasPatterns = formats.includes("patterns");
    const isTable = hasPatterns || formats.includes("table") || mapSourcePaths(postfix).includes(path);
    if (!isTable || formats.includes("settings")) return [];
    const isSecret =
      uses.some(({ parameter }) => isPasswordMaps(parameter) || parameter === "tls_server_sni_maps") ||
      secrecyOf({ kind: "file", name: posix.basename(path), value: "" }) !== "none" ||
      secrecy !== undefined ||
      (parseInt(mode, 8) & 0o044) === 0;
    return [{ path, hasPatterns, isSecret }];
  });
}

/** Hides each entry that has a secret in its key or in one of its values. */
export function maskEntries(
  entries: NonNullable<EntryChanges["entries"]>,
  secrets: readonly string[],
): NonNullable<EntryChanges["entries"]> {
  const linesOf = ({ key, old, new: next }: (typeof entries)[number]): string[] =>
    [old, next].flatMap((value) => (value === null ? [] : `${key} ${value}`));
  const secretLines = findSecretLines(entries.flatMap(linesOf), secrets);
  const isSecret = (value: string): boolean =>
    secretLines.has(value) || secrecyOf({ kind: "file", name: "", value }) !== "none";
  // A line is cut only now, because a part of a secret would not be found.
  const cut = (text: string): string => (text.length > 200 ? `${text.slice(0, 200)}...` : text);
  return entries.map((entry) => {
    const show = linesOf(entry).some(isSecret) ? () => hiddenValue : cut;
    return { key: show(entry.key), old: entry.old && show(entry.old), new: entry.new && show(entry.new) };
  });
}
