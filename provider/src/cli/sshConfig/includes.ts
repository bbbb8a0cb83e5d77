/** Finds and replaces the files that the `Include` lines of an ssh configuration name. See ssh_config(5). */
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join } from "node:path";

const includePattern = /^[ \t]*include(?:[ \t]*=|[ \t])(.*)$/gim;

/**
 * Returns the paths that the text includes, whatever the `Host` or `Match` block.
 *
 * @param folder where relative paths start
 */
export function findIncludedFiles(text: string, folder: string): string[] {
  return [...text.matchAll(includePattern)].flatMap(([, list = ""]) => expandArguments(list, folder) ?? []);
}

/** Rewrites each `Include` line so that it names the replacement of each of its files. No line is added or removed. */
export function replaceIncludes(text: string, folder: string, replace: (path: string) => string): string {
  return text.replace(includePattern, (line, list: string) => {
    const paths = expandArguments(list, folder);
    if (paths === undefined) return line;
    return paths.length === 0 ? "" : `Include ${paths.map((path) => quote(replace(path))).join(" ")}`;
  });
}

const quote = (path: string): string => `"${path.replace(/["\\]/g, "\\$&")}"`;

/** Returns the paths of an `Include` line, or undefined if the line is malformed, which ssh reports. */
function expandArguments(list: string, folder: string): string[] | undefined {
  return splitArguments(list)?.flatMap((pattern) => {
    // For Include, unlike for other paths, ssh prefers HOME to the user database.
    const expanded = pattern.replace(/^~(?=\/)/, homedir);
    // Only ssh can expand the home directory of another user, tokens and variables.
    if (/^(~|%d|\$\{)/.test(expanded)) return [expanded];
    const path = isAbsolute(expanded) ? expanded : join(folder, expanded);
    return /%|\$\{/.test(pattern) && !existsSync(path) ? [path] : expandWildcards(path);
  });
}

function splitArguments(list: string): string[] | undefined {
  const words: string[] = [];
  for (const [word] of list.matchAll(/(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|[^ \t"'])+|["']/g)) {
    if (word.startsWith("#")) break;
    if (/^(["'])\1?$/.test(word)) return undefined;
    const unquoted = word.replace(/\\.|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'/g, (part) =>
      part.startsWith("\\") ? part : part.slice(1, -1),
    );
    words.push(unquoted.replace(/\\(["'\\ ])/g, "$1"));
  }
  return words.length > 0 ? words : undefined;
}

/** Returns the existing paths that match a pattern of glob(7), in the order in which ssh reads them. */
function expandWildcards(pattern: string): string[] {
  if (!/[*?[]/.test(pattern)) return existsSync(pattern) ? [pattern] : [];
  return expandWildcards(dirname(pattern))
    .flatMap((parent) => matchingNames(parent, basename(pattern)).map((name) => join(parent, name)))
    .sort();
}

function matchingNames(folder: string, pattern: string): string[] {
  const source = pattern.replace(/\[!?[^]+?\]|\W/g, (part) => {
    if (part.length > 1)
      return `[${part
        .slice(1, -1)
        .replace(/[\\^\]]/g, "\\$&")
        .replace(/^!/, "^")}]`;
    return part === "*" ? ".*" : part === "?" ? "." : `\\${part}`;
  });
  try {
    const matcher = new RegExp(`^${pattern.startsWith(".") ? "" : "(?!\\.)"}${source}$`);
    return readdirSync(folder).filter((name) => matcher.test(name));
  } catch {
    // As in glob(3), an unreadable folder and an invalid range match nothing.
    return [];
  }
}
