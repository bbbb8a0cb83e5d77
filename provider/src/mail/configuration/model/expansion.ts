/**
 * Expands references to Postfix parameters, such as `$myhostname`, as `postconf -x` would. postconf(5) has the syntax.
 * tests/cluster/postfix/adoptedPolicy.test.ts compares the two.
 */
import { listServiceOverrides } from "./syntax";

/** The values of parameters by name. */
export type Values = ReadonlyMap<string, string>;

export interface Settings {
  readonly main: Values;
  /** The fields of each service, keyed by "service/type". */
  readonly master: Values;
  /** The values of the parameters that main.cf does not set. */
  readonly defaults?: Values;
}

/**
 * Returns the raw values of all parameters: first in main.cf, and then in each service that overrides some. The options
 * of a service also apply to the references in its other options, and in main.cf.
 */
export function listScopes({ main, master, defaults = new Map() }: Settings): Values[] {
  return [[], ...listServiceOverrides(master)].map((overrides) => new Map([...defaults, ...main, ...overrides]));
}

/** Returns the names of the parameters that a raw value refers to. */
export const namesIn = (value: string): string[] =>
  [...value.matchAll(/\$\$|\$[{(]?(\w+)/g)].flatMap(([, name]) => name ?? []);

/** Expands a parameter if `values` has all of Postfix's. One that is not defined, or that refers to itself, is empty. */
export const expandParameter = (name: string, values: Values, expanding: readonly string[] = []): string =>
  expanding.includes(name) ? "" : expandText(values.get(name) ?? "", values, [...expanding, name]);

/**
 * Expands a text if `values` may lack parameters. It leaves what only postconf on a node can then compute: a parameter
 * that is missing from `values` or refers to itself, and a condition such as `${name?value}`.
 */
export const expandKnownReferences = (text: string, values: Values): string =>
  expandText(text, values, [], (reference) => reference);

/** Like `expandKnownReferences`, for the value of a parameter. */
export const expandKnownParameter = (name: string, values: Values): string =>
  expandText(values.get(name) ?? "", values, [name], (reference) => reference);

/** Returns the text with all its references expanded, or undefined if that needs postconf. */
export function expandReferences(text: string, values: Values): string | undefined {
  let isComplete = true;
  const expanded = expandText(text, values, [], () => {
    isComplete = false;
    return "";
  });
  return isComplete ? expanded : undefined;
}

/** Matches `$name`, `${name}`, `$(name)` and `$$`, or else only the dollar sign, with which a condition may begin. */
const referencePattern = /\$(?:\w+|\{\w+\}|\(\w+\)|\$)?/;

/**
 * @param expanding the parameters that are being expanded, to detect cycles
 * @param ifUnknown returns what stands for a reference without a value. If it is given, no condition is evaluated.
 */
function expandText(
  text: string,
  values: Values,
  expanding: readonly string[],
  ifUnknown?: (reference: string) => string,
): string {
  let [done, rest] = ["", text];
  for (let found; (found = referencePattern.exec(rest));) {
    const [reference] = found;
    const name = reference.replace(/\W/g, "");
    const value = expanding.includes(name) ? undefined : values.get(name);
    done += rest.slice(0, found.index);
    rest = rest.slice(found.index + reference.length);
    if (reference === "$$") done += "$";
    else if (value !== undefined) done += expandText(value, values, [...expanding, name], ifUnknown);
    else if (ifUnknown) done += ifUnknown(reference);
    else if (reference === "$" && /^[{(]/.test(rest)) {
      const [expression, after] = splitGroup(rest);
      done += evaluate(expression, values, expanding);
      rest = after;
    } else if (reference === "$") done += "$";
  }
  return done + rest;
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

/**
 * Returns the arguments that make postconf print `text` with its references expanded. postconf only expands the values
 * of known parameters, so the text is passed as the value of a parameter that is unrelated to the node's addresses.
 */
export function expansionArguments(text: string): string[] {
  return ["-o", `${carrierParameter}=${text}`, "-h", "-x", carrierParameter];
}

const carrierParameter = "always_bcc";
