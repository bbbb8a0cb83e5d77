/** Turns the options of `trace` into a query. */
import { printableName } from "../../common/toolOutput";
import { parseIntegerOption, type OptionValues } from "../command";
import { UsageError } from "../usage";
import type { Query } from "./model";

// As lists, they let a second value be refused instead of replacing the first.
export const queryOptions = {
  from: { type: "string", multiple: true },
  to: { type: "string", multiple: true },
  "message-id": { type: "string", multiple: true },
  "queue-id": { type: "string", multiple: true },
  since: { type: "string", multiple: true },
  until: { type: "string", multiple: true },
  limit: { type: "string", multiple: true },
} as const;

export const defaultLimit = 50;
export const maxLimit = 1000;

/**
 * @param now in epoch milliseconds
 * @throws UsageError if a value is invalid. An empty one is, because it may come from an unset shell variable.
 */
export function parseQuery(values: OptionValues<typeof queryOptions>, now: number): Query {
  const read = <Value>(
    name: keyof typeof queryOptions,
    expected: string,
    parse: (text: string) => Value | undefined,
  ): Value | undefined => {
    const [text, second] = values[name] ?? [];
    if (text === undefined) return undefined;
    if (second !== undefined) throw new UsageError(`--${name} can be given only once`);
    const value = text === printableName(text) && text.length <= 1000 ? parse(text) : undefined;
    if (value === undefined) throw new UsageError(`--${name} "${printableName(text)}": must be ${expected}`);
    return value;
  };
  const withoutBrackets = (text: string): string | undefined => text.replace(/^<(.*)>$/, "$1") || undefined;
  const address = "an address, or @ and a domain";
  const time = `an age such as 30m, 2h or 7d, or a time such as 14:30, 2027-01-08 or "2027-01-08 14:30"`;
  const query = {
    sender: read("from", `${address}, or <>`, (text) => (text === "<>" ? "" : withoutBrackets(text))),
    recipient: read("to", address, withoutBrackets),
    messageId: read("message-id", "the value of a Message-ID header", withoutBrackets),
    queueIds: read("queue-id", "a queue id, such as 4F2A81C0D3", (text) =>
      /^[0-9A-Za-z]{6,32}$/.test(text) ? [text] : undefined,
    ),
    since: read("since", time, (text) => parsePeriod(text, now)?.first),
    until: read("until", time, (text) => parsePeriod(text, now)?.last),
    limit: read("limit", "a number", (text) => parseIntegerOption("limit", text, 1, maxLimit)) ?? defaultLimit,
  };
  if ((query.since ?? -Infinity) > (query.until ?? Infinity)) throw new UsageError("--since is later than --until");
  if ((query.since ?? 0) > now / 1000) throw new UsageError("--since is in the future");
  return query;
}

const secondsPerUnit: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };

/** Returns the first and the last second of the day, the minute or the second that the text names. */
function parsePeriod(text: string, now: number): { first: number; last: number } | undefined {
  const [, count, unit] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
  if (unit) {
    const moment = Math.floor(now / 1000) - Number(count) * secondsPerUnit[unit]!;
    return { first: moment, last: moment };
  }
  const today = new Date(now - new Date(now).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
  const [, day, minute, second, zone = ""] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(?:\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$/.exec(
      /^\d\d:/.test(text) ? `${today} ${text}` : text,
    ) ?? [];
  const first = Date.parse(`${day}T${minute ?? "00:00"}${second ?? ":00"}${zone}`) / 1000;
  const last = Date.parse(`${day}T${minute ?? "23:59"}${second ?? ":59"}${zone}`) / 1000;
  // Date.parse takes the 30th of February for a day in March.
  return Number.isNaN(first + last) || !new Date(day!).toISOString().startsWith(day!) ? undefined : { first, last };
}
