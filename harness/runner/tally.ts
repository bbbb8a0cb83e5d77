/** Test counts, and the closing line that .ci/run reads. */

export interface Tally {
  passed: number;
  failed: number;
  skipped: number;
}

export function sum(tallies: readonly Tally[]): Tally {
  const total = (key: keyof Tally): number => tallies.reduce((count, tally) => count + tally[key], 0);
  return { passed: total("passed"), failed: total("failed"), skipped: total("skipped") };
}

/** In CI a skipped test counts as a failure, because nobody would read the notice. */
export function withSkipsAsFailures({ passed, failed, skipped }: Tally): Tally {
  return { passed, failed: failed + skipped, skipped: 0 };
}

export function closingLine({ passed, failed, skipped }: Tally): string {
  const line = `${passed} passed, ${failed} failed`;
  return skipped > 0 ? `${line}, ${skipped} skipped` : line;
}

/** A run without a single test proves nothing, so it fails. */
export function exitCode({ passed, failed, skipped }: Tally): number {
  return failed > 0 || passed + skipped === 0 ? 1 : 0;
}

export function isCI(env: NodeJS.ProcessEnv): boolean {
  return !["", "0", "false"].includes((env.CI ?? "").toLowerCase());
}
