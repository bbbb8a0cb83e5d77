/** Parses and edits Postfix's main.cf. */
import { ensureFinalNewline, logicalLines, collapseWhiteSpace, stripFatalByteOrderMark } from "./logicalLines";

/**
 * The parameters whose changes take effect only after a stop and a start, according to postconf(5) of Postfix 3.7 and
 * 3.10.
 */
export const restartRequiredParameters = ["inet_interfaces", "inet_protocols"];

/** Changes to main.cf, keyed by parameter name. Null removes the parameter, so that Postfix's default applies. */
export type MainChanges = Readonly<Record<string, string | null>>;

interface Setting {
  readonly name: string;
  readonly value: string;
}

function parseSetting(words: string): Setting | undefined {
  const [, name, value] = /^([^ =]+) ?=(.*)$/s.exec(words) ?? [];
  return name === undefined ? undefined : { name, value: collapseWhiteSpace(value ?? "") };
}

/**
 * Parses a main.cf into its values by name. If a parameter is set twice, the last value wins, as postconf(5) specifies.
 */
export function parseMainCf(text: string): ReadonlyMap<string, string> {
  return new Map(
    logicalLines(text).flatMap(({ words }) => {
      const setting = parseSetting(words);
      return setting ? [[setting.name, setting.value] as const] : [];
    }),
  );
}

/** Returns the names of the parameters in `changes` whose current values differ from the declared ones. */
export function findDifferingParameters(values: ReadonlyMap<string, string>, changes: MainChanges): string[] {
  return Object.entries(changes).flatMap(([name, value]) =>
    values.get(name) === (value === null ? undefined : collapseWhiteSpace(value)) ? [] : [name],
  );
}

/**
 * Sets and removes parameters in the text of a main.cf. All other text is preserved exactly, including parameters that
 * already have their declared values.
 *
 * @param ineffective The parameters that postconf reports with other values than declared. They are rewritten even if
 *   the text looks correct.
 */
export function editMainCf(original: string, changes: MainChanges, ineffective: readonly string[] = []): string {
  if (Object.keys(changes).length === 0) return original;
  const text = stripFatalByteOrderMark(original);
  const differing = findDifferingParameters(parseMainCf(text), changes);
  const changed = new Set([...differing, ...ineffective]);
  if (changed.size === 0) return text;
  const unwritten = new Map(Object.entries(changes).filter(([name]) => changed.has(name)));
  const reversedLines: string[] = [];
  // Iterate backwards, because the last definition of a parameter wins. That one is rewritten and earlier ones are
  // dropped.
  for (const { text: line, words } of logicalLines(ensureFinalNewline(text)).reverse()) {
    const name = parseSetting(collapseWhiteSpace(line.replace(/^\uFEFF/, "")))?.name;
    if (name === undefined || !changed.has(name)) {
      reversedLines.push(line);
      continue;
    }
    // If Postfix does not read this line as the parameter, drop the line and append the parameter at the end. A new
    // line in its place would turn the ignored lines after it into continuation lines.
    if (parseSetting(words)?.name !== name || !differing.includes(name)) continue;
    const value = unwritten.get(name);
    unwritten.delete(name);
    if (typeof value === "string") reversedLines.push(formatSetting(name, value));
  }
  const added = [...unwritten].flatMap(([name, value]) => (value === null ? [] : [formatSetting(name, value)]));
  return [...reversedLines.reverse(), ...added].join("");
}

function formatSetting(name: string, value: string): string {
  return `${name} = ${value}`.replace(/ +$/, "") + "\n";
}
