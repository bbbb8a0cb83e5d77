/** Parses and prints the syntax of corosync.conf. Comments and unknown settings are preserved. */

export interface Section {
  readonly name: string;
  entries: Entry[];
}

interface Setting {
  readonly key: string;
  value: string;
}

type Entry = Section | Setting | { readonly comment: string };

/**
 * Returns the file as a section without a name.
 *
 * @throws SyntaxError if a line is neither a setting nor a brace, or if the braces do not match.
 */
export function parseCorosyncConf(text: string): Section {
  const root: Section = { name: "", entries: [] };
  const open = [root];
  for (const [index, rawLine] of text.split("\n").entries()) {
    const line = rawLine.trim();
    const { entries } = open.at(-1)!;
    const [, name] = /^([^\s:{}]+)\s*\{$/.exec(line) ?? [];
    const [, key, value = ""] = /^([^\s:{}]+)\s*:\s*(.*)$/.exec(line) ?? [];
    if (line === "") continue;
    if (line.startsWith("#")) entries.push({ comment: line });
    else if (name !== undefined) open.push(addSection(open.at(-1)!, name));
    else if (key !== undefined) entries.push({ key, value });
    else if (line === "}" && open.length > 1) open.pop();
    else throw new SyntaxError(`line ${index + 1} is not valid`);
  }
  if (open.length > 1) throw new SyntaxError("a closing brace is missing");
  return root;
}

/** Prints a file in the layout that pcs uses. */
export function printCorosyncConf(root: Section): string {
  return `${printEntries(root).join("\n")}\n`;
}

function printEntries({ entries }: Section): string[] {
  return entries.flatMap((entry, index) => {
    if ("comment" in entry) return [entry.comment];
    if ("key" in entry) return [`${entry.key}: ${entry.value}`];
    const isSeparated = index > 0 && !("comment" in entries[index - 1]!);
    return [
      ...(isSeparated ? [""] : []),
      `${entry.name} {`,
      ...printEntries(entry).map((line) => line && `    ${line}`),
      "}",
    ];
  });
}

/** Returns the sections at a path, such as "nodelist", "node". */
export function sectionsAt(root: Section, ...path: string[]): Section[] {
  return path.reduce(
    (parents, name) =>
      parents
        .flatMap(({ entries }) => entries)
        .filter((entry): entry is Section => "name" in entry)
        .filter((section) => section.name === name),
    [root],
  );
}

export function addSection(parent: Section, name: string): Section {
  const section: Section = { name, entries: [] };
  parent.entries.push(section);
  return section;
}

/** Returns the last section with this name, and adds one if there is none. */
export function ensureSection(parent: Section, name: string): Section {
  return sectionsAt(parent, name).at(-1) ?? addSection(parent, name);
}

export function removeSections(parent: Section, removed: readonly Section[]): void {
  parent.entries = parent.entries.filter((entry) => !removed.includes(entry as Section));
}

const isSettingOf = (entry: Entry, key: string): entry is Setting => "key" in entry && entry.key === key;

/** Returns the value of a setting. If the sections have it several times, the last one counts, as in corosync. */
export function valueIn(sections: readonly Section[], key: string): string | undefined {
  return sections
    .flatMap(({ entries }) => entries)
    .filter((entry) => isSettingOf(entry, key))
    .at(-1)?.value;
}

/** Sets a value in the section. Undefined removes the setting. */
export function setValue(section: Section, key: string, value: string | undefined): void {
  const settings = section.entries.filter((entry) => isSettingOf(entry, key));
  if (value === undefined) section.entries = section.entries.filter((entry) => !isSettingOf(entry, key));
  else if (settings.length > 0) for (const setting of settings) setting.value = value;
  else {
    const index = section.entries.findIndex((entry) => "name" in entry);
    const position = index < 0 ? section.entries.length : index;
    section.entries.splice(position, 0, { key, value });
  }
}
