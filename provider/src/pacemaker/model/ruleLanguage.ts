/**
 * Parses and formats the rule syntax of pcs, such as `#uname eq node-01 or (defined rack and not_defined spare)`.
 * Parsing locally finds errors before any node is contacted, and lets a rule in the CIB be compared with a declared
 * rule regardless of how each is written.
 */
import { child, type XmlElement } from "./xml";

const comparisons = ["lt", "gt", "lte", "gte", "eq", "ne"];
const types = ["string", "integer", "number", "version"];

/**
 * The maximum nesting depth of parentheses in a rule. It is limited because rules are parsed, compared and printed
 * recursively.
 */
export const maxRuleDepth = 64;

/**
 * Parses a rule in pcs syntax. Keywords are case-insensitive, as in pcs 0.12. Values are not checked here: see
 * `validateRuleValues`.
 *
 * @returns a `<rule>` element without ids
 * @throws Error that describes the syntax error.
 */
export function parseRule(text: string): XmlElement {
  if (/["']/.test(text)) throw new Error(`contains a quotation mark: no version of pcs accepts one in a location rule`);
  if (isRuleNestedTooDeep(text)) throw new Error(`has parentheses nested more than ${maxRuleDepth} deep`);
  const tokens = tokenizeRule(text);
  let position = 0;
  const describePosition = (): string => (tokens[position] === undefined ? "at its end" : `at "${tokens[position]}"`);
  const fail = (expected: string): never => {
    throw new Error(`is not a valid pcs rule ${describePosition()}: expected ${expected}`);
  };
  const consume = (expected: string): string => tokens[position++] ?? fail(expected);
  const peekKeyword = (): string => tokens[position]?.toLowerCase() ?? "";
  const nextIs = (...keywords: string[]): boolean => keywords.includes(peekKeyword());

  const parseOperand = (expected: string): string => {
    // Only lower-case operators are reserved here. In upper case they are valid names and values, as in "state eq OR".
    if (["(", ")", "and", "or", ...comparisons].includes(tokens[position] ?? "")) fail(expected);
    return consume(expected);
  };

  const parsePairs = (): Record<string, string> => {
    const pairs: Record<string, string> = {};
    while (/^[a-z]+=./.test(tokens[position] ?? "")) {
      const [name = "", ...value] = consume("").split("=");
      pairs[name] = value.join("=");
    }
    return Object.keys(pairs).length > 0 ? pairs : fail(`NAME=VALUE, such as hours=9-16`);
  };

  const parseDateExpression = (): XmlElement => {
    const operation = consume(`gt, lt or in_range`).toLowerCase();
    if (operation === "gt")
      return createElement("date_expression", { operation, start: consume("a date, such as 2026-01-01") });
    if (operation === "lt")
      return createElement("date_expression", { operation, end: consume("a date, such as 2026-01-01") });
    if (operation !== "in_range") {
      position -= 1;
      fail(`gt, lt or in_range`);
    }
    const start = nextIs("to") ? undefined : consume(`a date or "to"`);
    if (!nextIs("to")) fail(`"to"`);
    position += 1;
    const from = { operation, ...(start === undefined ? {} : { start }) };
    if (start !== undefined && nextIs("duration")) {
      position += 1;
      return createElement("date_expression", from, [createElement("duration", parsePairs())]);
    }
    return createElement("date_expression", { ...from, end: consume("a date, such as 2026-01-01") });
  };

  const parseTerm = (): XmlElement => {
    if (nextIs("(")) {
      position += 1;
      const inner = parseExpression();
      if (!nextIs(")")) fail(`)`);
      position += 1;
      return inner;
    }
    if (nextIs("defined", "not_defined")) {
      const operation = consume("").toLowerCase();
      return createElement("expression", { attribute: parseOperand("the name of a node attribute"), operation });
    }
    if (nextIs("date")) {
      position += 1;
      return parseDateExpression();
    }
    if (nextIs("date-spec", "date_spec")) {
      position += 1;
      return createElement("date_expression", { operation: "date_spec" }, [createElement("date_spec", parsePairs())]);
    }
    const name = parseOperand(`defined, not_defined, date, date-spec, the name of a node attribute or (`);
    if (!nextIs(...comparisons)) fail(comparisons.join(", "));
    const operation = consume("").toLowerCase();
    const isTyped = nextIs(...types) && !["and", "or", ")"].includes(tokens[position + 1] ?? ")");
    const type = isTyped ? consume("").toLowerCase() : undefined;
    return createElement("expression", {
      attribute: name,
      operation,
      value: parseOperand("a value"),
      ...(type === undefined ? {} : { type }),
    });
  };

  const parseExpression = (): XmlElement => {
    const parts = [parseTerm()];
    const operator = peekKeyword();
    while (nextIs("and", "or")) {
      if (!nextIs(operator))
        throw new Error(
          `mixes "and" and "or": use parentheses to group the conditions, such as "a eq 1 and (b eq 2 or c eq 3)"`,
        );
      position += 1;
      parts.push(parseTerm());
    }
    return combineConditions(operator === "or" ? "or" : "and", parts);
  };

  const rule = parseExpression();
  if (position < tokens.length) fail(`"and", "or" or the end of the rule`);
  return rule;
}

/** Splits the text of a rule into words and parentheses. */
export function tokenizeRule(text: string): string[] {
  return text.match(/[()]|[^\s()]+/g) ?? [];
}

/** Whether the parentheses of a rule are nested deeper than `maxRuleDepth`. */
export function isRuleNestedTooDeep(text: string): boolean {
  let depth = 0;
  for (const character of text) {
    if (character === "(" && ++depth > maxRuleDepth) return true;
    if (character === ")") depth -= 1;
  }
  return false;
}

function createElement(
  name: string,
  attributes: Readonly<Record<string, string>>,
  children: readonly XmlElement[] = [],
): XmlElement {
  return { name, attributes, children };
}

/**
 * Combines conditions into one `<rule>` with the given operator. A nested rule is flattened if it has only one
 * condition or uses the same operator.
 */
function combineConditions(operator: string, parts: readonly XmlElement[]): XmlElement {
  const flat = parts.flatMap((part) =>
    part.name === "rule" && (part.children.length === 1 || part.attributes["boolean-op"] === operator)
      ? part.children
      : [part],
  );
  const [only] = flat;
  return flat.length === 1 && only!.name === "rule" ? only! : createElement("rule", { "boolean-op": operator }, flat);
}

/** Whether two rules have the same structure after flattening. Ids, scores and roles are ignored. */
export function sameRule(rule: XmlElement, other: XmlElement): boolean {
  return JSON.stringify(canonicalForm(rule)) === JSON.stringify(canonicalForm(other));
}

/**
 * Returns a value whose JSON text is equal for equivalent rules: flattened, without ids, and with sorted attributes.
 */
function canonicalForm(part: XmlElement): unknown {
  if (part.name === "rule") {
    const rule = combineConditions(
      part.attributes["boolean-op"] ?? "and",
      part.children.map((inner) => (inner.name === "rule" ? flattenRule(inner) : inner)),
    );
    return [rule.children.length > 1 ? rule.attributes["boolean-op"] : "and", rule.children.map(canonicalForm)];
  }
  const { id, ...attributes } = part.attributes;
  void id;
  const implied = part.name === "date_expression" ? { operation: "in_range" } : {};
  return [
    part.name,
    Object.entries({ ...implied, ...attributes }).sort(([a], [b]) => (a < b ? -1 : 1)),
    part.children.map(canonicalForm),
  ];
}

function flattenRule(rule: XmlElement): XmlElement {
  return combineConditions(
    rule.attributes["boolean-op"] ?? "and",
    rule.children.map((inner) => (inner.name === "rule" ? flattenRule(inner) : inner)),
  );
}

/**
 * Returns a copy of a rule in which every element has an id, following the naming scheme of pcs.
 *
 * @param uniqueId returns an unused id that is based on the given one
 */
export function withRuleIds(rule: XmlElement, id: string, uniqueId: (wanted: string) => string): XmlElement {
  const elementId = uniqueId(id);
  return {
    ...rule,
    attributes: { id: elementId, ...rule.attributes },
    children: rule.children.map((part) =>
      withRuleIds(part, `${elementId}-${idSuffixes[part.name] ?? part.name}`, uniqueId),
    ),
  };
}

/** The suffix that pcs appends to the parent's id, by element name. */
const idSuffixes: Readonly<Record<string, string>> = {
  rule: "rule",
  expression: "expr",
  date_expression: "expr",
  date_spec: "datespec",
};

/** Formats a rule in pcs syntax, the way `pcs resource defaults config` prints it. */
export function formatRule({ attributes, children }: XmlElement): string {
  const operator = attributes["boolean-op"] === "or" ? " or " : " and ";
  return children.map(formatCondition).join(operator);
}

function formatCondition(part: XmlElement): string {
  const { attributes } = part;
  switch (part.name) {
    case "rule":
      return `(${formatRule(part)})`;
    case "expression":
      return /defined$/.test(attributes.operation ?? "")
        ? joinWords(attributes.operation, attributes.attribute)
        : joinWords(
            attributes.attribute,
            attributes.operation,
            attributes.type,
            / /.test(attributes.value ?? "") ? `"${attributes.value}"` : attributes.value,
          );
    case "date_expression":
      return formatDateExpression(part);
    case "op_expression":
      return joinWords("op", attributes.name, attributes.interval && `interval=${attributes.interval}`);
    case "rsc_expression":
      return `resource ${[attributes.class, attributes.provider, attributes.type].map((field) => field ?? "").join(":")}`;
    default:
      return part.name;
  }
}

function formatDateExpression(part: XmlElement): string {
  const { operation, start, end } = part.attributes;
  if (operation === "date_spec") return joinWords("date-spec", formatPairs(child(part, "date_spec")));
  if (operation !== "in_range") return joinWords("date", operation, compactDate(start), compactDate(end));
  const duration = child(part, "duration");
  return joinWords(
    "date in_range",
    compactDate(start),
    "to",
    compactDate(end),
    duration && `duration ${formatPairs(duration)}`,
  );
}

function formatPairs(element: XmlElement | undefined): string {
  return Object.entries(element?.attributes ?? {})
    .filter(([name]) => name !== "id")
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}

/**
 * Removes the spaces from a date so that it is one word: "2026-01-01 12:00 +01:00" becomes "2026-01-01T12:00+01:00".
 */
function compactDate(date: string | undefined): string | undefined {
  return date?.replace(/\s*([TZ:.+-])\s*/g, "$1").replace(/\s+/, "T");
}

function joinWords(...words: (string | undefined)[]): string {
  return words.filter((word) => word !== undefined && word !== "").join(" ");
}

/** Whether two rule texts are equal, ignoring differences in white space and in the case of "and" and "or". */
export function sameRuleText(left: string | undefined, right: string | undefined): boolean {
  const normalize = (text: string | undefined) =>
    text
      ?.trim()
      .replace(/\s+/g, " ")
      .replace(/\( /g, "(")
      .replace(/ \)/g, ")")
      .replace(/ (and|or) /gi, (word) => word.toLowerCase());
  return normalize(left) === normalize(right);
}
