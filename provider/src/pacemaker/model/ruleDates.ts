/**
 * Parses the dates in rules. Only the ISO 8601 forms that pcs and Pacemaker both accept, with the same meaning, are
 * valid.
 */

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
export function parseRuleDate(text: string): RuleDate | undefined {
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
