/** Runs staggered, overlapping attempts against several hosts, and takes the first success. */

/**
 * Calls `attempt` for the items in order, and resolves with the first successful result. The next attempt starts when
 * the previous one fails or has run for `headStartMs`, so a host that hangs delays the result by at most that time.
 *
 * @throws the first error for which `isFatal` is true, or `AllFailedError` if every attempt fails.
 */
export function firstSuccessful<Item, Result>(
  items: readonly Item[],
  headStartMs: number,
  attempt: (item: Item) => Promise<Result>,
  isFatal: (error: unknown) => boolean,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const errors: unknown[] = [];
    const timers = new Set<NodeJS.Timeout>();
    let nextIndex = 0;
    let failureCount = 0;
    const cancelRemaining = (): void => {
      nextIndex = items.length;
      for (const timer of timers) clearTimeout(timer);
    };
    const startNextAttempt = (): void => {
      const index = nextIndex;
      if (index >= items.length) return;
      nextIndex++;
      let hasAdvanced = false;
      const advanceOnce = (): void => {
        if (hasAdvanced) return;
        hasAdvanced = true;
        clearTimeout(timer);
        timers.delete(timer);
        startNextAttempt();
      };
      const timer = setTimeout(advanceOnce, headStartMs);
      timers.add(timer);
      attempt(items[index]!).then(
        (result) => {
          cancelRemaining();
          resolve(result);
        },
        (error: unknown) => {
          errors[index] = error;
          failureCount++;
          if (isFatal(error)) {
            cancelRemaining();
            reject(error as Error);
          } else if (failureCount === items.length) {
            cancelRemaining();
            reject(new AllFailedError(errors));
          } else advanceOnce();
        },
      );
    };
    startNextAttempt();
  });
}

/** Every attempt of `firstSuccessful` failed. `errors` has the error of each attempt, in the order of the items. */
export class AllFailedError extends Error {
  constructor(readonly errors: readonly unknown[]) {
    super();
  }
}
