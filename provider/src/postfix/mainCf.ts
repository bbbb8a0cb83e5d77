import { ended, logicalLines, plain, withoutFatalMark } from "./logicalLines";

/** What Postfix uses after a stop and a start only: postconf(5) of 3.7 and 3.10. */
export const boundAtStart = ["inet_interfaces", "inet_protocols"];

/** By name: the value to set; null takes the parameter out, so that Postfix's own default counts. */
export type MainChanges = Readonly<Record<string, string | null>>;

interface Setting {
  readonly name: string;
  readonly value: string;
}

function settingOf(words: string): Setting | undefined {
  const [, name, value] = /^([^ =]+) ?=(.*)$/s.exec(words) ?? [];
  return name === undefined ? undefined : { name, value: plain(value ?? "") };
}

/** The values of a main.cf by their names: of one that stands twice, the last, as postconf(5) says. */
export function mainValues(text: string): ReadonlyMap<string, string> {
  return new Map(
    logicalLines(text).flatMap(({ words }) => {
      const found = settingOf(words);
      return found ? [[found.name, found.value] as const] : [];
    }),
  );
}

/** The names of the parameters that do not have their declared values. */
export function differingNames(
  values: ReadonlyMap<string, string>,
  changes: MainChanges,
): string[] {
  return Object.entries(changes).flatMap(([name, value]) =>
    values.get(name) === (value === null ? undefined : plain(value))
      ? []
      : [name],
  );
}

/**
 * Sets and takes out parameters of a main.cf. Whatever else stands there stays, letter by letter; so does a parameter that has
 * its value already.
 *
 * @param ineffective the parameters that do not have their declared values according to postconf, whatever the text seems to say
 */
export function editMain(
  original: string,
  changes: MainChanges,
  ineffective: readonly string[] = [],
): string {
  if (Object.keys(changes).length === 0) return original;
  const text = withoutFatalMark(original);
  const differing = differingNames(mainValues(text), changes);
  const changed = new Set([...differing, ...ineffective]);
  if (changed.size === 0) return text;
  const left = new Map(
    Object.entries(changes).filter(([name]) => changed.has(name)),
  );
  const kept: string[] = [];
  // From the end, since the last one counts: the others of that name go.
  for (const { text: line, words } of logicalLines(ended(text)).reverse()) {
    const name = settingOf(plain(line.replace(/^\uFEFF/, "")))?.name;
    if (name === undefined || !changed.has(name)) {
      kept.push(line);
      continue;
    }
    // A line that Postfix does not take for this parameter is removed, and the parameter is appended. A new line in its place
    // would be continued by the ignored lines after it.
    if (settingOf(words)?.name !== name || !differing.includes(name)) continue;
    const value = left.get(name);
    left.delete(name);
    if (typeof value === "string") kept.push(setting(name, value));
  }
  const added = [...left].flatMap(([name, value]) =>
    value === null ? [] : [setting(name, value)],
  );
  return [...kept.reverse(), ...added].join("");
}

function setting(name: string, value: string): string {
  return `${name} = ${value}`.replace(/ +$/, "") + "\n";
}
