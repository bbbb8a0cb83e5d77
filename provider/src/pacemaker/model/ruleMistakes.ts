/**
 * Validates the values and the dates in a rule. Location rules are written to the CIB as XML, so pcs never validates
 * them, and Pacemaker's schema accepts any text as a date or a range. The checks match those of pcs 0.12
 * (pcs/lib/cib/rule/validator.py).
 */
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

// Parses the dates in rules. Only the ISO 8601 forms that pcs and Pacemaker both accept, with the same meaning, are
// valid.

const dayMs = 86_400_000;

export interface RuleDate {
  /** Milliseconds since the epoch. A date without a time zone is treated as UTC. */
  readonly time: number;
  readonly hasZone: boolean;
}

/**
 * Parses an ISO 8601 date with an optional time and zone. Returns undefined if the format is not supported, or if the
 * day or time does not exist.
 */
function parseRuleDate(text: string): RuleDate | undefined {
  const match = /^([\dW-]+)(?:T([\d:.]+)(Z|[+-][\d:]+)?)?$/.exec(text);
  if (!match) return undefined;
  const [, date = "", clock = "00", zone] = match;
  const offset =
    zone === undefined || zone === "Z" ? 0 : parseTimeOfDay(zone.slice(1)) * (zone.startsWith("-") ? -1 : 1);
  const time = parseDay(date) + parseTimeOfDay(clock) - offset;
  return Number.isNaN(time) ? undefined : { time, hasZone: zone !== undefined };
}

/**
 * Returns midnight UTC of an ISO 8601 calendar date, ordinal date or week date, in milliseconds since the epoch.
 * Returns NaN for any other text.
 */
function parseDay(text: string): number {
  const calendar = matchNumbers(text, /^(\d{4})-(\d\d?)-(\d\d?)$/) ?? matchNumbers(text, /^(\d{4})(\d\d)(\d\d)$/);
  if (calendar) {
    const [year = 0, month = 0, date = 0] = calendar;
    const time = Date.UTC(year, month - 1, date);
    return new Date(time).getUTCMonth() === month - 1 ? time : NaN;
  }
  // Pacemaker reads "2027-12" as the twelfth day of the year and pcs as December, so three digits are required.
  const ordinal = matchNumbers(text, /^(\d{4})-(\d{3})$/);
  if (ordinal) {
    const [year = 0, date = 0] = ordinal;
    const time = Date.UTC(year, 0, date);
    return new Date(time).getUTCFullYear() === year ? time : NaN;
  }
  const weekDate = matchNumbers(text, /^(\d{4})-W(\d\d)-([1-7])$/);
  if (!weekDate) return NaN;
  const [year = 0, week = 0, weekday = 0] = weekDate;
  // Week 1 contains January 4, and a week belongs to the year of its Thursday.
  const januaryFourth = new Date(Date.UTC(year, 0, 4));
  const monday = januaryFourth.getTime() + ((week - 1) * 7 - ((januaryFourth.getUTCDay() + 6) % 7)) * dayMs;
  return new Date(monday + 3 * dayMs).getUTCFullYear() === year ? monday + (weekday - 1) * dayMs : NaN;
}

/**
 * Parses a time of day to milliseconds since midnight, or NaN if it is invalid. Fractions of a second are dropped, as
 * Pacemaker does.
 */
function parseTimeOfDay(text: string): number {
  const parts =
    matchNumbers(text, /^(\d\d?)(?::(\d\d)(?::(\d\d)(?:\.\d+)?)?)?$/) ??
    matchNumbers(text, /^(\d\d)(\d\d)(?:(\d\d)(?:\.\d+)?)?$/);
  if (!parts) return NaN;
  const [hours = 0, minutes = 0, seconds = 0] = parts;
  const time = ((hours * 60 + minutes) * 60 + seconds) * 1000;
  return minutes < 60 && seconds < 60 && time <= dayMs ? time : NaN;
}

/**
 * Returns the pattern's capture groups as numbers, with 0 for an unmatched group, or undefined if the text does not
 * match.
 */
function matchNumbers(text: string, pattern: RegExp): number[] | undefined {
  return pattern
    .exec(text)
    ?.slice(1)
    .map((part) => Number(part ?? 0));
}
