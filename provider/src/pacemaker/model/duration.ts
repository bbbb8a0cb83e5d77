/** Parses and compares Pacemaker durations. */

/** Milliseconds per unit. Pacemaker matches only the beginning of a unit's name, and ignores case. */
const millisecondsPerUnit: readonly (readonly [RegExp, number])[] = [
  [/^(ms|msec)/i, 1],
  [/^(us|usec)/i, 0.001],
  [/^($|s)/i, 1000],
  [/^m/i, 60_000],
  [/^h/i, 3_600_000],
];

const isoDurationPattern = /^P(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/i;

/**
 * Parses a Pacemaker duration ("30", "30s", "5min", "500ms", or ISO 8601 "PT30S") into milliseconds. A number without a
 * unit means seconds ("Pacemaker Explained", time specification). Returns undefined if the text is not a duration.
 */
export function parseDuration(text: string): number | undefined {
  const period = isoDurationPattern.exec(text.trim());
  if (period) {
    const parts = period.slice(1).map((part) => Number(part ?? 0));
    const [weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] = parts;
    return period.slice(1).every((part) => part === undefined)
      ? undefined
      : ((((weeks * 7 + days) * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
  }
  const match = /^(\d+)\s*([a-z]*)$/i.exec(text.trim());
  if (!match) return undefined;
  const unit = millisecondsPerUnit.find(([pattern]) => pattern.test(match[2] ?? ""));
  return unit && Number(match[1]) * unit[1];
}

/** Whether the text is a duration in a form that pcs also accepts: a whole number with an optional unit. */
export function isPcsDuration(text: string): boolean {
  return /^\d+\s*(us|usec|ms|msec|s|sec|m|min|h|hr)?$/.test(text.trim()) && parseDuration(text) !== undefined;
}

/**
 * Whether two durations are equal, such as "60" and "60s", or "1min" and "PT1M". Invalid durations are compared as
 * text.
 */
export function sameDuration(a: string, b: string): boolean {
  const [left, right] = [parseDuration(a), parseDuration(b)];
  return left === undefined || right === undefined ? a === b : left === right;
}
