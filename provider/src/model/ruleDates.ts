/** Dates in rules, in the forms of ISO 8601 that both pcs and Pacemaker read, and read alike. */

const day = 86_400_000;

export interface RuleDate {
  /** Milliseconds since 1970. A date without a zone is counted as UTC. */
  readonly time: number;
  readonly hasZone: boolean;
}

/** Returns undefined if the text is no such date, or names a day or a time that does not exist. */
export function parseRuleDate(text: string): RuleDate | undefined {
  const match = /^([\dW-]+)(?:T([\d:.]+)(Z|[+-][\d:]+)?)?$/.exec(text);
  if (!match) return undefined;
  const [, date = "", clock = "00", zone] = match;
  const offset =
    zone === undefined || zone === "Z"
      ? 0
      : timeOfDay(zone.slice(1)) * (zone.startsWith("-") ? -1 : 1);
  const time = startOfDay(date) + timeOfDay(clock) - offset;
  return Number.isNaN(time) ? undefined : { time, hasZone: zone !== undefined };
}

/** Returns NaN for anything but a calendar date, an ordinal date or a week date. */
function startOfDay(text: string): number {
  const calendar =
    numbersIn(text, /^(\d{4})-(\d\d?)-(\d\d?)$/) ??
    numbersIn(text, /^(\d{4})(\d\d)(\d\d)$/);
  if (calendar) {
    const [year = 0, month = 0, date = 0] = calendar;
    const time = Date.UTC(year, month - 1, date);
    return new Date(time).getUTCMonth() === month - 1 ? time : NaN;
  }
  // Pacemaker reads "2027-12" as the twelfth day of the year and pcs as December, so three digits are required.
  const ordinal = numbersIn(text, /^(\d{4})-(\d{3})$/);
  if (ordinal) {
    const [year = 0, date = 0] = ordinal;
    const time = Date.UTC(year, 0, date);
    return new Date(time).getUTCFullYear() === year ? time : NaN;
  }
  const weekDate = numbersIn(text, /^(\d{4})-W(\d\d)-([1-7])$/);
  if (!weekDate) return NaN;
  const [year = 0, week = 0, weekday = 0] = weekDate;
  // Week 1 contains January 4, and a week belongs to the year of its Thursday.
  const fourth = new Date(Date.UTC(year, 0, 4));
  const monday =
    fourth.getTime() + ((week - 1) * 7 - ((fourth.getUTCDay() + 6) % 7)) * day;
  return new Date(monday + 3 * day).getUTCFullYear() === year
    ? monday + (weekday - 1) * day
    : NaN;
}

/** Returns milliseconds since midnight, or NaN. Pacemaker drops fractions of a second. */
function timeOfDay(text: string): number {
  const parts =
    numbersIn(text, /^(\d\d?)(?::(\d\d)(?::(\d\d)(?:\.\d+)?)?)?$/) ??
    numbersIn(text, /^(\d\d)(\d\d)(?:(\d\d)(?:\.\d+)?)?$/);
  if (!parts) return NaN;
  const [hours = 0, minutes = 0, seconds = 0] = parts;
  const time = ((hours * 60 + minutes) * 60 + seconds) * 1000;
  return minutes < 60 && seconds < 60 && time <= day ? time : NaN;
}

function numbersIn(text: string, pattern: RegExp): number[] | undefined {
  return pattern
    .exec(text)
    ?.slice(1)
    .map((part) => Number(part ?? 0));
}
