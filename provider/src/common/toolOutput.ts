/** The one place that the output of a remote tool passes before it becomes a part of a message, a log or JSON. */
import { indent } from "./reporter";
import { maskEvidentSecrets } from "./secrecy";
import { maskSecrets, type SecretSet } from "./secretSet";

/** Where output comes from, usually a `Host`. Each host that a deployment has opened has the secrets of that run. */
export interface OutputSource {
  readonly secrets?: Pick<SecretSet, "list"> | undefined;
}

const maxLines = 40;
const maxLineLength = 500;

/** Returns the tool's diagnosis: its output without XML and without secrets, and of a bounded length. */
export function printable({ secrets }: OutputSource, output: string): string {
  const text = output.trimEnd();
  if (text === "") return "";
  // Masking comes first, because a secret that has been cut is no longer found.
  const masked = maskEvidentSecrets(maskSecrets(text, secrets?.list() ?? []));
  const lines = withoutXml(withoutTraceback(masked.split(/\r?\n/)));
  // A tool may name the cause at its start or at its end.
  const surplus = lines.length - maxLines;
  if (surplus > 1) lines.splice(maxLines / 2, surplus, `(${surplus} lines omitted)`);
  return lines
    .map((line) => (line.length > maxLineLength ? `${line.slice(0, maxLineLength)}...` : line))
    .map((line) => line.replace(/[^\t]+/g, printableName))
    .join("\n");
}

/**
 * Returns a name that somebody else has chosen, such as that of a file, without the characters that would end the line,
 * command a terminal or reverse the text. Each becomes its code, such as "\x1b".
 */
export function printableName(name: string): string {
  return name.replace(/[\p{Cc}\p{Surrogate}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, (character) => {
    const code = character.charCodeAt(0).toString(16).padStart(2, "0");
    return code.length === 2 ? `\\x${code}` : `\\u${code.padStart(4, "0")}`;
  });
}

/** Like `printable`, and indents the result. */
export function quoteOutput(source: OutputSource, output: string): string {
  return indent(printable(source, output) || "no output");
}

/** Returns a copy of a parsed reply in which the texts under these names, at any depth, are `printable`. */
export function withPrintable<Reply>(source: OutputSource, reply: Reply, names: readonly string[]): Reply {
  const convert = (value: unknown, name: string): unknown => {
    if (typeof value === "string") return names.includes(name) ? printable(source, value) : value;
    if (Array.isArray(value)) return value.map((item) => convert(item, name));
    if (typeof value !== "object" || value === null || value instanceof Set) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, convert(item, key)]));
  };
  return convert(reply, "") as Reply;
}

/** Reduces a Python traceback to the line that names the error. */
function withoutTraceback(lines: readonly string[]): readonly string[] {
  const start = lines.findIndex((line) => line.startsWith("Traceback (most recent call last)"));
  if (start < 0) return lines;
  const last = lines.filter((line) => /^\S/.test(line)).at(-1);
  return [...lines.slice(0, start), `the command crashed with an internal error: ${last}`];
}

const xmlNote = "(XML omitted)";

/** The start of an element with attributes, also if it is escaped once more. */
const elementStart = /(?:<|&lt;)\??[\w-]+\s+[\w-]+=(?:\\?["']|&quot;)/;

/** A line of tags without attributes, with the line number that Pacemaker may put before it. */
const bareTags = /^[\s\d]*(?:<\/?[\w-]+\/?>\s*)+$/;

/** A piece of an element whose start is cut off. */
const elementRest = /"\s*\/>|"\s+[\w-]+="|\bvalue="/;

/**
 * Removes XML, because Pacemaker and pcs print the whole CIB when they reject one. It is found line by line, since such a
 * dump may be cut off or malformed. What precedes an element in its line stays.
 */
function withoutXml(lines: readonly string[]): string[] {
  const isPointer = (line = ""): boolean => /^\s*\^\s*$/.test(line);
  const kept = lines.map((line, index) => {
    const start = line.search(elementStart);
    const before = start < 0 ? line : line.slice(0, start);
    // After a syntax error, libxml2 prints 80 characters of the document, and a pointer below them.
    const isExcerpt = /parser error/.test(lines[index - 1] ?? "") && isPointer(lines[index + 1]);
    if (isExcerpt || bareTags.test(before) || elementRest.test(before)) return xmlNote;
    if (start < 0) return line;
    return /[A-Za-z]/.test(before) ? `${before}${xmlNote}` : xmlNote;
  });
  return kept.filter((line, index) => {
    const previous = kept[index - 1] ?? "";
    return !(previous.endsWith(xmlNote) && (line === xmlNote || line === previous || isPointer(line)));
  });
}
