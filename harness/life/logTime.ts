/** Reads the time of a line of pacemaker.log, which has no year. */

/** Two leap days are at most eight years apart. */
const yearOffsets = [-4, -3, -2, -1, 0, 1, 2, 3, 4];

/**
 * Returns the milliseconds of a line that begins like `Nov 23 21:58:22.540`, or NaN. Of the years that have this date,
 * it takes the one that puts the line nearest to `now`.
 */
export function logTime(line: string, now = Date.now()): number {
  const [, month, day, time] = /^(\w+) +(\d+) ([\d:.]+)/.exec(line) ?? [];
  const year = new Date(now).getUTCFullYear();
  const [nearest = NaN] = yearOffsets
    .map((offset) => Date.parse(`${month} ${day} ${year + offset} ${time} UTC`))
    .filter((moment) => new Date(moment).getUTCDate() === Number(day))
    .sort((a, b) => Math.abs(a - now) - Math.abs(b - now));
  return nearest;
}
