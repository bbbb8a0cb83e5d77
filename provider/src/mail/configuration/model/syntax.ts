/** Reads main.cf, master.cf and the lists in their values the way Postfix does, and edits the two files. */

/** A line of main.cf or master.cf with its continuation lines, or a piece of text that Postfix ignores. */
export interface LogicalLine {
  /** The original text, including line breaks. */
  readonly text: string;
  /**
   * The words of the line, joined by single spaces. Empty for comments, blank lines, and indented lines that continue
   * nothing.
   */
  readonly words: string;
}

/**
 * Postfix recognizes only ASCII white space. JavaScript's `\s` would also match a byte order mark and a no-break space.
 */
const whiteSpace = /[ \t\n\v\f\r]+/;

/**
 * Splits a file into logical lines as postconf(5) specifies. A line that begins with white space continues the previous
 * line, even across comments and blank lines. Postfix ignores indented lines before the first line that is not
 * indented.
 */
export function logicalLines(text: string): LogicalLine[] {
  const lines: { text: string; words: string }[] = [];
  let last: { text: string; words: string } | undefined;
  let pendingComments = "";
  for (const line of text.split(/(?<=\n)/)) {
    const words = collapseWhiteSpace(line);
    const isComment = words === "" || words.startsWith("#");
    if (!isComment && line.search(whiteSpace) !== 0) {
      if (pendingComments !== "") lines.push({ text: pendingComments, words: "" });
      pendingComments = "";
      last = { text: line, words };
      lines.push(last);
    } else if (!last) {
      lines.push({ text: line, words: "" });
    } else if (isComment) {
      pendingComments += line;
    } else {
      last.text += pendingComments + line;
      last.words += ` ${words}`;
      pendingComments = "";
    }
  }
  if (pendingComments !== "") lines.push({ text: pendingComments, words: "" });
  return lines;
}

/**
 * Removes a leading byte order mark if a comment or white space follows it, because Postfix cannot read such a file at
 * all. A byte order mark before a name is kept: removing it would activate a setting that the program did not declare.
 */
export function stripFatalByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF(?=[#\s]|$)/, "");
}

/** Postfix skips the blank lines and comments of a table, whatever their indentation. */
export const isBlankOrComment = (line: string): boolean => /^[ \t\r]*(#|$)/.test(line);

/** Adds a final line break to non-empty text that lacks one, so that more lines can be appended. */
export function ensureFinalNewline(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/** Trims the text and replaces each run of white space with one space, as Postfix does. */
export function collapseWhiteSpace(text: string): string {
  return text.split(whiteSpace).filter(Boolean).join(" ");
}

/**
 * The parameters whose changes take effect only after a stop and a start, according to postconf(5) of Postfix 3.7 and
 * 3.10.
 */
export const restartRequiredParameters = ["inet_interfaces", "inet_protocols"];

/** Changes to main.cf, keyed by parameter name. Null removes the parameter, so that Postfix's default applies. */
export type MainChanges = Readonly<Record<string, string | null>>;

/** Splits a list at its commas and white space. */
export const splitList = (value: string): string[] => value.match(/[^\s,]+/g) ?? [];

/** Whether two lists differ at most in their separators. */
export const haveSameWords = (one: string, other: string): boolean =>
  splitList(one).join(" ") === splitList(other).join(" ");

interface Setting {
  readonly name: string;
  readonly value: string;
}

function parseSetting(words: string): Setting | undefined {
  const [, name, value] = /^([^ =]+) ?=(.*)$/s.exec(words) ?? [];
  return name === undefined ? undefined : { name, value: collapseWhiteSpace(value ?? "") };
}

/**
 * Parses a main.cf, or the output of postconf, into its values by name. If a parameter is set twice, the last value wins,
 * as postconf(5) specifies.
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

/**
 * Changes to master.cf, keyed by "service/type". A value holds the remaining fields of master(5); null removes the
 * service.
 */
export type MasterChanges = Readonly<Record<string, string | null>>;

/** Returns the "service/type" key of a logical line, or undefined if the line has fewer than two words. */
function serviceKey(words: string): string | undefined {
  const [service, type] = words.split(" ");
  return service && type ? `${service}/${type}` : undefined;
}

/** Returns the fields of a logical line that follow the service name and type. */
function serviceFields(words: string): string {
  return words.split(" ").slice(2).join(" ");
}

/**
 * Joins the declared fields of a service into one line and drops comment lines. No line break remains that could start
 * another service.
 */
export function joinServiceFields(fields: string): string {
  return fields
    .split("\n")
    .filter((line) => !line.trimStart().startsWith("#"))
    .join(" ")
    .trim()
    .replace(/\s+/g, " ");
}

/** Returns the parameters that a service overrides with `-o name=value` or `-o { name = value }`. */
export function parseServiceOverrides(line: string): ReadonlyMap<string, string> {
  const options = line.matchAll(/\s-o\s*(?:\{\s*([^\s=]+)\s*=\s*(.*?)\s*\}(?=\s+-|\s*$)|([^\s={]+)=(\S*))/g);
  return new Map(
    [...options].map(([, longName, longValue, name, value]) => [(longName ?? name)!, (longValue ?? value)!]),
  );
}

/** Returns the overrides of each service that has some. */
export const listServiceOverrides = (master: ReadonlyMap<string, string>): ReadonlyMap<string, string>[] =>
  [...master.values()].map(parseServiceOverrides).filter(({ size }) => size > 0);

/** Parses a master.cf into the fields of each service, keyed by "service/type". */
export function parseMasterCf(text: string): ReadonlyMap<string, string> {
  return new Map(
    logicalLines(text).flatMap(({ words }) => {
      const key = serviceKey(words);
      return key === undefined ? [] : [[key, serviceFields(words)] as const];
    }),
  );
}

/** Sets and removes services in the text of a master.cf. All other text is preserved exactly. */
export function editMasterCf(original: string, changes: MasterChanges): string {
  if (Object.keys(changes).length === 0) return original;
  const text = stripFatalByteOrderMark(original);
  const services = parseMasterCf(text);
  const differing = new Map(
    Object.entries(changes).filter(([key, fields]) =>
      fields === null ? services.has(key) : services.get(key) !== joinServiceFields(fields),
    ),
  );
  if (differing.size === 0) return text;
  const unwritten = new Map(differing);
  const lines = logicalLines(ensureFinalNewline(text)).map(({ text: line, words }) => {
    const key = serviceKey(words);
    if (key === undefined || !differing.has(key)) return line;
    const fields = unwritten.get(key);
    unwritten.delete(key);
    // If a changed service is defined twice, only its first definition is rewritten and the others are dropped.
    return typeof fields === "string" ? formatService(key, fields) : "";
  });
  const added = [...unwritten].flatMap(([key, fields]) => (fields === null ? [] : [formatService(key, fields)]));
  return [...lines, ...added].join("");
}

/** Formats a master.cf entry with each "-o" option on its own line, as in Debian's file. */
function formatService(key: string, fields: string): string {
  const [name = "", type = ""] = key.split("/");
  const text = joinServiceFields(fields).replace(/ -o /g, "\n  -o ");
  return `${name} ${type} ${text}\n`;
}
