/** Evaluates Pacemaker rules (`<rule>` elements) without contacting the cluster. */
import type { NodeFacts } from "./placement";
import type { XmlElement } from "./xml";

/** The node, resource agent and time for which a rule is evaluated. */
export interface RuleContext {
  readonly node?: NodeFacts;
  /** The resource's agent as `class:provider:type`. Rules in resource and operation defaults can match on it. */
  readonly agent?: string;
  /** The current time, in milliseconds since the epoch. */
  readonly now: number;
}

/** Whether a rule is satisfied, or undefined if the available information is not enough to decide. */
export type RuleResult = boolean | undefined;

/**
 * Evaluates a rule as Pacemaker would. Returns undefined if the result depends on information that the context lacks.
 *
 * @see https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/rules.html
 */
export function evaluateRule(rule: XmlElement, context: RuleContext): RuleResult {
  const operator = rule.attributes["boolean-op"];
  const results = rule.children.map((condition) => evaluateCondition(condition, context));
  const [decisiveResult, defaultResult] = operator === "or" ? [true, false] : [false, true];
  if (results.includes(decisiveResult)) return decisiveResult;
  return results.includes(undefined) ? undefined : defaultResult;
}

function evaluateCondition(condition: XmlElement, context: RuleContext): RuleResult {
  switch (condition.name) {
    case "rule":
      return evaluateRule(condition, context);
    case "expression":
      return evaluateAttributeExpression(condition, context);
    case "date_expression":
      return evaluateDateExpression(condition, context);
    case "rsc_expression":
      return evaluateResourceExpression(condition, context);
    default:
      return undefined;
  }
}

/** Evaluates an `<expression>`, which tests a node attribute. */
function evaluateAttributeExpression({ attributes }: XmlElement, { node }: RuleContext): RuleResult {
  const { attribute = "", operation, value, type } = attributes;
  const source = attributes["value-source"] ?? "literal";
  if (!node || source !== "literal") return undefined;
  const actual = nodeAttributeValue(node, attribute);
  if (actual === unknownValue) return undefined;
  if (operation === "defined") return actual !== undefined;
  if (operation === "not_defined") return actual === undefined;
  const isOrderingOperator = /^[lg]te?$/.test(operation ?? "");
  if (actual === undefined || value === undefined)
    return isOrderingOperator ? false : (actual === value) === (operation === "eq");
  const sign = compareValues(actual, value, type ?? (isOrderingOperator ? "number" : "string"));
  if (sign === undefined) return undefined;
  switch (operation) {
    case "eq":
      return sign === 0;
    case "ne":
      return sign !== 0;
    case "lt":
      return sign < 0;
    case "lte":
      return sign <= 0;
    case "gt":
      return sign > 0;
    case "gte":
      return sign >= 0;
    default:
      return undefined;
  }
}

const unknownValue = Symbol("not told by the configuration");

/**
 * Returns the value of a node attribute, undefined if it is not set, or `unknownValue` for a built-in attribute that
 * only the scheduler can supply.
 */
function nodeAttributeValue(node: NodeFacts, attribute: string): string | undefined | typeof unknownValue {
  if (attribute === "#uname") return node.name;
  if (attribute === "#id") return node.id;
  if (attribute === "#kind") return node.kind;
  const value = node.attributes.get(attribute)?.value;
  return value === undefined && /^#(is_dc|cluster-name|site-name|role)$/.test(attribute) ? unknownValue : value;
}

/**
 * Compares two values as the given rule type. Returns a negative number if `a` is less than `b`, zero if they are
 * equal, a positive number if `a` is greater, and undefined if a numeric value cannot be parsed.
 */
function compareValues(a: string, b: string, type: string): number | undefined {
  if (type === "string") {
    const [left, right] = [a.toLowerCase(), b.toLowerCase()];
    return left < right ? -1 : left > right ? 1 : 0;
  }
  if (type === "version") return compareVersions(a, b);
  const difference = Number.parseFloat(a) - Number.parseFloat(b);
  return Number.isNaN(difference) ? undefined : difference;
}

function compareVersions(a: string, b: string): number {
  const [left, right] = [a, b].map((text) => text.split(".").map(Number));
  for (let index = 0; index < Math.max(left!.length, right!.length); index++) {
    const difference = (left![index] ?? 0) - (right![index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Evaluates a `<date_expression>`. */
function evaluateDateExpression({ attributes, children }: XmlElement, { now }: RuleContext): RuleResult {
  const { operation = "in_range", start, end } = attributes;
  // A date_spec or a duration would have to be evaluated with the node's own clock and calendar.
  if (operation === "date_spec" || children.length > 0) return undefined;
  const [from, to] = [start, end].map((text) => (text === undefined ? undefined : Date.parse(toIso8601(text))));
  if (Number.isNaN(from) || Number.isNaN(to)) return undefined;
  if (dependsOnTimeZone(start, from, now) || dependsOnTimeZone(end, to, now)) return undefined;
  if (operation === "gt") return from === undefined ? undefined : now > from;
  if (operation === "lt") return to === undefined ? undefined : now < to;
  return (from === undefined || now >= from) && (to === undefined || now <= to);
}

/**
 * Whether comparing the date with `now` could depend on the node's time zone. Pacemaker interprets a time as local
 * unless it is followed by "Z" or by a space and an offset. Time zones differ by at most 26 hours, so the zone does not
 * matter for dates further from `now` than that.
 */
function dependsOnTimeZone(text = "", date = Infinity, now: number): boolean {
  const time = text.trim().replace(/^[\dW-]+[T ]?/, "");
  return time !== "" && !/[Z ]/.test(time) && Math.abs(date - now) < 26 * 3_600_000;
}

/**
 * Converts a date in Pacemaker's format, such as "2026-01-01 12:00:00 +01:00", to ISO 8601, which has no spaces. A time
 * without a zone is treated as UTC.
 */
function toIso8601(text: string): string {
  const joined = text
    .trim()
    .replace(/ (?=[+-]\d|Z)/, "")
    .replace(" ", "T");
  return /T/.test(joined) && !/(Z|[+-]\d\d(:?\d\d)?)$/.test(joined) ? `${joined}Z` : joined;
}

/** Evaluates an `<rsc_expression>`, which matches the class, provider and type of the resource agent. */
function evaluateResourceExpression({ attributes }: XmlElement, { agent }: RuleContext): RuleResult {
  if (agent === undefined) return undefined;
  const parts = agent.split(":");
  const [standard, type] = [parts[0], parts.at(-1)];
  const provider = parts.length > 2 ? parts[1] : undefined;
  return (
    (attributes.class === undefined || attributes.class === standard) &&
    (attributes.provider === undefined || attributes.provider === provider) &&
    (attributes.type === undefined || attributes.type === type)
  );
}
