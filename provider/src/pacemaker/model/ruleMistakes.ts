/**
 * Validates the values in a rule. Location rules are written to the CIB as XML, so pcs never validates them, and
 * Pacemaker's schema accepts any text as a date or a range. The checks match those of pcs 0.12
 * (pcs/lib/cib/rule/validator.py).
 */
import { parseRuleDate } from "./ruleDates";
import { parseRule, tokenizeRule } from "./ruleLanguage";
import { descendants, type XmlElement } from "./xml";

/** The minimum and maximum value of each field of a date-spec. */
const dateSpecLimits = new Map<string, readonly [number, number]>([
  ["years", [0, 9999]],
  ["weekyears", [0, 9999]],
  ["months", [1, 12]],
  ["weeks", [1, 53]],
  ["yeardays", [1, 366]],
  ["monthdays", [1, 31]],
  ["weekdays", [1, 7]],
  ["hours", [0, 23]],
  ["minutes", [0, 59]],
  ["seconds", [0, 59]],
]);

const durationFields = ["years", "months", "weeks", "days", "hours", "minutes", "seconds"];

/** For each value type of an expression: the pattern of valid values, and their description for error messages. */
const valueFormats = new Map<string, readonly [RegExp, string]>([
  ["integer", [/^[+-]?\d+$/, "an integer, such as 5"]],
  ["number", [/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i, "a number, such as 2.5"]],
  ["version", [/^\d+(\.\d+)*$/, "a version, such as 2.1.5"]],
]);

/**
 * Returns one error message for each invalid value in a rule.
 *
 * @throws Error if the rule has a syntax error.
 */
export function validateRuleValues(text: string): string[] {
  return [...[...descendants(parseRule(text))].flatMap(validateElement), ...findRepeatedFields(text)];
}

function validateElement({ name, attributes }: XmlElement): string[] {
  switch (name) {
    case "expression":
      return validateTypedValue(attributes);
    case "date_expression":
      return validateDates(attributes);
    case "date_spec":
      return Object.entries(attributes).flatMap(validateDateSpecField);
    case "duration":
      return Object.entries(attributes).flatMap(validateDurationField);
    default:
      return [];
  }
}

type Attributes = XmlElement["attributes"];

function validateTypedValue({ type = "", value = "" }: Attributes): string[] {
  const [pattern, expected] = valueFormats.get(type) ?? [];
  return pattern && !pattern.test(value) ? [`${value} is not ${expected}`] : [];
}

function validateDates({ start, end }: Attributes): string[] {
  const invalid = [start, end].filter((text) => text !== undefined && !parseRuleDate(text));
  if (invalid.length > 0)
    return invalid.map((text) => `${text} is not an ISO 8601 date, such as 2027-12-31 or 2027-12-31T18:00:00Z`);
  const [from, to] = [start, end].map((text) => parseRuleDate(text ?? ""));
  if (!from || !to) return [];
  // A date without a zone may be in the nodes' time zone, which is at most 14 hours from UTC.
  const marginMs = from.hasZone === to.hasZone ? 0 : 14 * 3_600_000;
  return from.time >= to.time + marginMs ? [`the range starts at ${start}, which is not before its end, ${end}`] : [];
}

function validateDateSpecField([name, value]: [string, string]): string[] {
  const limits = dateSpecLimits.get(name);
  if (!limits) return [`date-spec has no field ${name}: its fields are ${[...dateSpecLimits.keys()].join(", ")}`];
  const [lowest, highest] = limits;
  const bounds = value.split("-").map(Number);
  if (!/^\d+(-\d+)?$/.test(value) || bounds.some((bound) => bound < lowest || bound > highest))
    return [
      `${name}=${value} must be a number from ${lowest} to ${highest}, or a range of two such numbers` +
        (name === "weekdays" ? " (1 is Monday)" : ""),
    ];
  const [from = 0, to] = bounds;
  if (to === undefined || from < to) return [];
  if (from === to) return [`${name}=${value} must be written ${name}=${from}`];
  const formatRange = (first: number, last: number): string =>
    `date-spec ${name}=${first === last ? first : `${first}-${last}`}`;
  return [
    `${name}=${value} must go from the lower number to the higher one` +
      (name.endsWith("years")
        ? ""
        : `: to wrap around, write (${formatRange(from, highest)} or ${formatRange(lowest, to)})`),
  ];
}

function validateDurationField([name, value]: [string, string]): string[] {
  if (!durationFields.includes(name))
    return [`duration has no field ${name}: its fields are ${durationFields.join(", ")}`];
  return /^\+?\d+$/.test(value) && Number(value) > 0
    ? []
    : [`${name}=${value} in a duration must be a whole number above 0`];
}

/**
 * Reports fields that occur twice in one date-spec or duration. This check needs the rule's text, because the parsed
 * element keeps only one attribute per name.
 */
function findRepeatedFields(text: string): string[] {
  const mistakes: string[] = [];
  let seen: Set<string> | undefined;
  for (const word of tokenizeRule(text)) {
    const name = /^([a-z]+)=./.exec(word)?.[1];
    if (name === undefined) seen = /^(date[-_]spec|duration)$/i.test(word) ? new Set() : undefined;
    else if (seen?.has(name)) mistakes.push(`${name} is given more than once`);
    else seen?.add(name);
  }
  return mistakes;
}
