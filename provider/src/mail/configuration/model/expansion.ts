/**
 * Computes the value that `postconf -x` would print, for a Postfix that cannot be asked, such as that of a node which
 * does not exist yet. postconf(5) has the syntax. tests/cluster/postfix/adoptedPolicy.test.ts compares the two.
 */

type Values = ReadonlyMap<string, string>;

/** A parameter that is not defined, or that refers to itself, is empty. */
export function expandParameter(name: string, values: Values, expanding: readonly string[] = []): string {
  return expanding.includes(name) ? "" : expandText(values.get(name) ?? "", values, [...expanding, name]);
}

function expandText(text: string, values: Values, expanding: readonly string[]): string {
  const found = /\$(?:(\$)|(\w+)|[{(])/.exec(text);
  if (!found) return text;
  const [whole, dollar, name] = found;
  const before = text.slice(0, found.index);
  if (dollar ?? name) {
    const rest = expandText(text.slice(found.index + whole.length), values, expanding);
    return before + (dollar ?? expandParameter(name!, values, expanding)) + rest;
  }
  const [expression, rest] = splitGroup(text.slice(found.index + 1));
  return before + evaluate(expression, values, expanding) + expandText(rest, values, expanding);
}

/** Splits a text that begins with a bracket into what the brackets enclose, and what follows them. */
function splitGroup(text: string): [inner: string, rest: string] {
  const [open, close] = text.startsWith("(") ? "()" : "{}";
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === open) depth++;
    if (text[at] === close && --depth === 0) return [text.slice(1, at), text.slice(at + 1)];
  }
  return [text.slice(1), ""];
}

/** @param expression what stands between "${" and "}" */
function evaluate(expression: string, values: Values, expanding: readonly string[]): string {
  const expand = (text: string): string => expandText(text, values, expanding);
  if (!expression.trimStart().startsWith("{")) {
    const [, name = "", branches = ""] = /^\s*(\w*)\s*(.*)$/s.exec(expression) ?? [];
    // The condition tests the value before its expansion.
    return branches === "" ? expandParameter(name, values, expanding) : expand(choose(!!values.get(name), branches));
  }
  const [left, afterLeft] = splitGroup(expression.trimStart());
  const [, operator = "", level, afterOperator = ""] = /^\s*([<>=!]=?)(level)?\s*(.*)$/s.exec(afterLeft) ?? [];
  const [right, branches] = splitGroup(afterOperator);
  const order = compare(expand(left), expand(right), level !== undefined);
  const holds = operator === "!=" ? order !== 0 : operator.includes(order < 0 ? "<" : order > 0 ? ">" : "=");
  return expand(choose(holds, branches.trimStart()));
}

/** @param branches "?text", ":text" or "?{text}:text", where each text may be in braces */
function choose(holds: boolean, branches: string): string {
  const body = branches.slice(1);
  const [text, rest] = body.trimStart().startsWith("{") ? splitGroup(body.trimStart()) : [body, ""];
  if (branches.startsWith(":")) return holds ? "" : text;
  return holds ? text : rest.trim() === "" ? "" : choose(false, rest.trimStart());
}

function compare(left: string, right: string, isLevel: boolean): number {
  if (isLevel) return compareVersions(left, right);
  if (/^\d+$/.test(left) && /^\d+$/.test(right)) return Number(left) - Number(right);
  return left < right ? -1 : Number(left > right);
}

/** Compares two versions of Postfix, or two compatibility levels. The result is negative if the first is older. */
export function compareVersions(one: string, other: string): number {
  const part = (version: string, at: number): number => parseInt(version.split(".")[at] ?? "") || 0;
  return [0, 1, 2].map((at) => part(one, at) - part(other, at)).find((order) => order !== 0) ?? 0;
}
