/**
 * Checks the values in a rule. Location rules are written to the CIB as XML, so pcs never sees them, and Pacemaker's schema
 * takes any text as a date or a range. The checks are those of pcs 0.12 (pcs/lib/cib/rule/validator.py).
 */
import { parseRuleDate } from "./ruleDates";
import { parseRule, wordsOf } from "./ruleLanguage";
import { descendants, type XmlElement } from "./xml";

/** The lowest and the highest value of each part of a date-spec. */
const dateSpecParts = new Map<string, readonly [number, number]>([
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

const durationParts = [
  ...["years", "months", "weeks", "days"],
  ...["hours", "minutes", "seconds"],
];

const typedValues = new Map<string, readonly [RegExp, string]>([
  ["integer", [/^[+-]?\d+$/, "an integer, such as 5"]],
  [
    "number",
    [/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i, "a number, such as 2.5"],
  ],
  ["version", [/^\d+(\.\d+)*$/, "a version, such as 2.1.5"]],
]);

/**
 * Returns one sentence for each wrong value in a rule.
 *
 * @throws Error if the text does not have the syntax of a rule.
 */
export function ruleMistakes(text: string): string[] {
  return [
    ...[...descendants(parseRule(text))].flatMap(mistakesIn),
    ...repeatedParts(text),
  ];
}

function mistakesIn({ name, attributes }: XmlElement): string[] {
  switch (name) {
    case "expression":
      return valueMistakes(attributes);
    case "date_expression":
      return dateMistakes(attributes);
    case "date_spec":
      return Object.entries(attributes).flatMap(dateSpecMistakes);
    case "duration":
      return Object.entries(attributes).flatMap(durationMistakes);
    default:
      return [];
  }
}

type Attributes = XmlElement["attributes"];

function valueMistakes({ type = "", value = "" }: Attributes): string[] {
  const [pattern, expected] = typedValues.get(type) ?? [];
  return pattern && !pattern.test(value) ? [`${value} is not ${expected}`] : [];
}

function dateMistakes({ start, end }: Attributes): string[] {
  const invalid = [start, end].filter(
    (text) => text !== undefined && !parseRuleDate(text),
  );
  if (invalid.length > 0)
    return invalid.map(
      (text) =>
        `${text} is not an ISO 8601 date, such as 2027-12-31 or 2027-12-31T18:00:00Z`,
    );
  const [from, to] = [start, end].map((text) => parseRuleDate(text ?? ""));
  if (!from || !to) return [];
  // A date without a zone may be in the nodes' zone, which is at most 14 hours from UTC.
  const margin = from.hasZone === to.hasZone ? 0 : 14 * 3_600_000;
  return from.time >= to.time + margin
    ? [`the range starts at ${start}, which is not before its end, ${end}`]
    : [];
}

function dateSpecMistakes([name, value]: [string, string]): string[] {
  const limits = dateSpecParts.get(name);
  if (!limits)
    return [
      `date-spec has no part ${name}: it has ${[...dateSpecParts.keys()].join(", ")}`,
    ];
  const [lowest, highest] = limits;
  const bounds = value.split("-").map(Number);
  if (
    !/^\d+(-\d+)?$/.test(value) ||
    bounds.some((bound) => bound < lowest || bound > highest)
  )
    return [
      `${name}=${value} must be a number from ${lowest} to ${highest}, or a range of two such numbers` +
        (name === "weekdays" ? " (1 is Monday)" : ""),
    ];
  const [from = 0, to] = bounds;
  if (to === undefined || from < to) return [];
  if (from === to) return [`${name}=${value} must be written ${name}=${from}`];
  const range = (first: number, last: number): string =>
    `date-spec ${name}=${first === last ? first : `${first}-${last}`}`;
  return [
    `${name}=${value} must go from the lower number to the higher one` +
      (name.endsWith("years")
        ? ""
        : `: to wrap around, write (${range(from, highest)} or ${range(lowest, to)})`),
  ];
}

function durationMistakes([name, value]: [string, string]): string[] {
  if (!durationParts.includes(name))
    return [`duration has no part ${name}: it has ${durationParts.join(", ")}`];
  return /^\+?\d+$/.test(value) && Number(value) > 0
    ? []
    : [`${name}=${value} in a duration must be a whole number above 0`];
}

/** An XML element holds a name once, so repeated parts show only in the text. */
function repeatedParts(text: string): string[] {
  const mistakes: string[] = [];
  let seen: Set<string> | undefined;
  for (const word of wordsOf(text)) {
    const name = /^([a-z]+)=./.exec(word)?.[1];
    if (name === undefined)
      seen = /^(date[-_]spec|duration)$/i.test(word) ? new Set() : undefined;
    else if (seen?.has(name)) mistakes.push(`${name} is given more than once`);
    else seen?.add(name);
  }
  return mistakes;
}
