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
  /** The time of the first answer after the outage, or else the end of the drill, in milliseconds since the epoch. */
  readonly to: number;
}

/** A time without an answer is always an outage from this length on. TCP repeats a dropped SYN after this time. */
const longSilenceMs = 1000;

/** A time without an answer is an outage from this length on, if an attempt that began in it waited `longSilenceMs`. */
const shortSilenceMs = 250;

/** What the client has seen from the fault to the end of the drill. */
export interface ClientOutages {
  /** Every time between two answers that was long, or in which an attempt failed or was dropped, in their order. */
  readonly gaps: readonly Outage[];
  /** The longest time between two answers. */
  readonly outage?: Outage | undefined;
  /** The longest time between two answers that began before the fault was reverted. */
  readonly failoverOutage?: Outage | undefined;
  /** The longest time between two answers that began after the fault was reverted. */
  readonly onReturn?: Outage | undefined;
}

/** The times of a drill, in milliseconds since the epoch. */
export interface DrillTimes {
  readonly faultAt: number;
  readonly revertedAt: number;
  /** When the client stopped, if it was not served then. The last outage ends at this time. */
  readonly unservedAt?: number | undefined;
}

export function findOutages(
  probes: readonly ClientProbe[],
  { faultAt, revertedAt, unservedAt }: DrillTimes,
): ClientOutages {
  const times = [...answerTimesOf(probes), ...(unservedAt === undefined ? [] : [unservedAt])];
  const silences = times
    .slice(1)
    .map((to, index) => ({ from: times[index]!, to }))
    .filter(({ to }) => to >= faultAt);
  const withFailure = whereAttemptsBegan(
    silences,
    probes.filter(({ ok }) => !ok),
  );
  const withDelay = whereAttemptsBegan(
    silences,
    probes.filter(({ began, ended }) => ended - began >= longSilenceMs),
  );
  const gaps = silences.filter(
    (one) => withFailure.has(one) || one.to - one.from >= (withDelay.has(one) ? shortSilenceMs : longSilenceMs),
  );
  return {
    gaps,
    outage: longestOf(silences),
    failoverOutage: longestOf(silences.filter(({ from }) => from <= revertedAt)),
    onReturn: longestOf(silences.filter(({ from }) => from > revertedAt)),
  };
}

/**
 * Returns those periods without a greeting in which the drill's client began one of the given connection attempts.
 *
 * @param silences the periods without a greeting, sorted by time
 */
function whereAttemptsBegan(silences: readonly Outage[], attempts: readonly ClientProbe[]): Set<Outage> {
  const beginnings = attempts.map(({ began }) => began).sort((a, b) => a - b);
  let next = 0;
  return new Set(
    silences.filter(({ from, to }) => {
      while ((beginnings[next] ?? Infinity) < from) next += 1;
      return (beginnings[next] ?? Infinity) < to;
    }),
  );
}

const longestOf = (outages: readonly Outage[]): Outage | undefined =>
  outages.reduce<Outage | undefined>(
    (longest, one) => (!longest || one.to - one.from > longest.to - longest.from ? one : longest),
    undefined,
  );

const answerTimesOf = (probes: readonly ClientProbe[]): number[] =>
  probes
    .filter(({ ok }) => ok)
    .map(({ ended }) => ended)
    .sort((a, b) => a - b);

/**
 * Returns the intervals in which the client was served, for the timeline. Answers at most `maxGapMs` apart form one
 * interval.
 */
export function findServedIntervals(probes: readonly ClientProbe[], maxGapMs: number): Outage[] {
  const intervals: Outage[] = [];
  for (const time of answerTimesOf(probes)) {
    const last = intervals.at(-1);
    if (last && time - last.to <= maxGapMs) intervals[intervals.length - 1] = { from: last.from, to: time };
    else intervals.push({ from: time, to: time });
  }
  return intervals;
}
