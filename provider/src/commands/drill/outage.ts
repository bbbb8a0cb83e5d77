/** Computes outages from the connection attempts of the drill's client. */

/** One connection attempt of the drill's client. It is unrelated to Pacemaker's probe operation. */
export interface ClientProbe {
  /** When the attempt began, in milliseconds since the epoch. */
  readonly began: number;
  /** When the attempt was answered or failed, in milliseconds since the epoch. */
  readonly ended: number;
  readonly ok: boolean;
}

export interface Outage {
  /** The time of the last answer before the outage, in milliseconds since the epoch. */
  readonly from: number;
  /** The time of the first answer after the outage, in milliseconds since the epoch. */
  readonly to: number;
}

/**
 * Returns the longest gap between two consecutive answers, among the gaps that end at or after `since`. Returns
 * undefined if there is no such gap.
 */
export function findLongestOutage(probes: readonly ClientProbe[], since: number): Outage | undefined {
  const answerTimes = probes
    .filter(({ ok }) => ok)
    .map(({ ended }) => ended)
    .sort((a, b) => a - b);
  const before = answerTimes.filter((time) => time < since).at(-1);
  const after = answerTimes.filter((time) => time >= since);
  const times = before === undefined ? after : [before, ...after];
  let longest: Outage | undefined;
  for (let index = 1; index < times.length; index++) {
    const gap = { from: times[index - 1]!, to: times[index]! };
    if (!longest || gap.to - gap.from > longest.to - longest.from) longest = gap;
  }
  return longest;
}

/**
 * Returns the intervals in which the client was served, for the timeline. Answers at most `maxGapMs` apart form one
 * interval.
 */
export function findServedIntervals(probes: readonly ClientProbe[], maxGapMs: number): Outage[] {
  const answerTimes = probes
    .filter(({ ok }) => ok)
    .map(({ ended }) => ended)
    .sort((a, b) => a - b);
  const intervals: Outage[] = [];
  for (const time of answerTimes) {
    const last = intervals.at(-1);
    if (last && time - last.to <= maxGapMs) intervals[intervals.length - 1] = { from: last.from, to: time };
    else intervals.push({ from: time, to: time });
  }
  return intervals;
}
