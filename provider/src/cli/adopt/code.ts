/** Prints TypeScript expressions and statements with the layout that Prettier would give them. */

/**
 * A TypeScript expression: source text that is printed verbatim (such as `mail.resourceId`), an array, or an object. In
 * an object, the key "..." stands for a spread, and undefined values are skipped.
 */
export type Code = string | readonly Code[] | { readonly [name: string]: Code | undefined };

const printWidth = 80;

/** Returns a string literal for the text, with the kind of quotes that needs fewer escapes. */
export function stringLiteral(text: string): string {
  const count = (quote: string) => text.split(quote).length;
  const json = JSON.stringify(text)
    .replace(/\u2028/g, "\\u2028")
    .replace(/\u2029/g, "\\u2029");
  return count('"') > count("'") ? `'${json.slice(1, -1).replace(/\\"/g, '"').replace(/'/g, "\\'")}'` : json;
}

/** Returns a template literal that has the lines of the text as they are, and exactly its value. */
export function templateLiteral(text: string): string {
  const escaped = text
    .replace(/[\\`]|\$(?=\{)/g, "\\$&")
    .replace(/[^\P{Cc}\n\t]|[\u2028\u2029\uFEFF]/gu, (character) => {
      return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
    });
  return `\`${escaped}\``;
}

/** Turns the text into `//` comments. Splits at every JavaScript line terminator, so no text can escape the comment. */
export function lineComment(text: string): string {
  return text
    .split(/\r\n|[\n\r\u2028\u2029]/)
    .map((line) => `// ${line}`.trimEnd())
    .join("\n");
}

/** Prints `const VARIABLE = new CLASS(ARGUMENTS);`, or only the `new` expression if there is no variable. */
export function printNewStatement(variable: string | undefined, className: string, args: readonly Code[]): string {
  const start = `${variable === undefined ? "" : `const ${variable} = `}new ${className}(`;
  const flatArgs = args.map(printOneLine);
  const line = `${start}${flatArgs.join(", ")});`;
  if (!flatArgs.includes(undefined) && line.length <= printWidth) return line;
  const lastArg = args.at(-1)!;
  const leadingArgs = args.slice(0, -1);
  const firstLine = `${start}${leadingArgs.map((arg) => `${printOneLine(arg)}, `).join("")}`;
  // Prettier "hugs" a final object or array: it opens on the line of the call, and only its content is indented.
  const isHugged =
    typeof lastArg === "object" && leadingArgs.every((arg) => typeof arg === "string") && firstLine.length < printWidth;
  return isHugged
    ? `${firstLine}${printMultiline(lastArg, 0)});`
    : `${start}\n${args.map((arg) => `  ${printExpression(arg, 2, 2)},`).join("\n")}\n);`;
}

/** Prints `export const VARIABLE: TYPE = { ... };` with one property per line. */
export function printExport(variable: string, type: string, value: Exclude<Code, string>): string {
  return `export const ${variable}: ${type} = ${printMultiline(value, 0)};`;
}

/**
 * Prints the expression on one line. Returns undefined if it contains a line break, or an array that Prettier always
 * breaks.
 */
function printOneLine(code: Code): string | undefined {
  if (typeof code === "string") return code.includes("\n") ? undefined : code;
  const parts = isList(code)
    ? code.map(printOneLine)
    : definedEntries(code).map(([name, value]) => {
        const text = printOneLine(value);
        return text && `${printKey(name)}${text}`;
      });
  if (parts.includes(undefined) || (isList(code) && mustBreakArray(code))) return undefined;
  const inner = parts.join(", ");
  return isList(code) ? `[${inner}]` : inner === "" ? "{}" : `{ ${inner} }`;
}

/**
 * Prints the expression on one line if it fits, and on several lines otherwise.
 *
 * @param column The column at which the expression starts. One more column is reserved for a trailing comma.
 */
function printExpression(code: Code, indent: number, column: number): string {
  if (typeof code === "string") return code;
  const line = printOneLine(code);
  return line !== undefined && column + line.length < printWidth ? line : printMultiline(code, indent);
}

/** Prints an array or object with one element per line. */
function printMultiline(code: Exclude<Code, string>, indent: number): string {
  const innerIndent = indent + 2;
  const lines = isList(code)
    ? code.map((element) => printExpression(element, innerIndent, innerIndent))
    : definedEntries(code).map(([name, value]) => {
        const key = printKey(name);
        const text = printExpression(value, innerIndent, innerIndent + key.length);
        // Prettier moves a string that does not fit below its key, unless the key has fewer than five characters.
        const isTooLong =
          /^["']/.test(text) && innerIndent + key.length + text.length >= printWidth && key.length >= "abcde: ".length;
        return isTooLong ? `${key.trimEnd()}\n${" ".repeat(innerIndent + 2)}${text}` : `${key}${text}`;
      });
  const [open, close] = isList(code) ? "[]" : "{}";
  return [open, ...lines.map((line) => `${" ".repeat(innerIndent)}${line},`), `${" ".repeat(indent)}${close}`].join(
    "\n",
  );
}

const isList = (code: Code): code is readonly Code[] => Array.isArray(code);

const definedEntries = (code: Exclude<Code, string | readonly Code[]>): [string, Code][] =>
  Object.entries(code).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));

/** Returns the text before a value in an object literal: `key: `, quoted if necessary, or `...` for a spread. */
const printKey = (name: string): string =>
  name === "..." ? name : `${/^[A-Za-z_$][\w$]*$/.test(name) ? name : stringLiteral(name)}: `;

/**
 * Whether Prettier breaks this array even if it fits on one line. It does so for two or more arrays, or two or more
 * objects, that each have more than one element.
 */
function mustBreakArray(list: readonly Code[]): boolean {
  const isObject = (element: Code) => typeof element === "object" && !isList(element);
  const count = (element: Code) => (typeof element === "string" ? 0 : Object.keys(element).length);
  return list.length > 1 && (list.every(isList) || list.every(isObject)) && list.every((element) => count(element) > 1);
}
