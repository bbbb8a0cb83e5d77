/** Helpers for promises: one that is settled externally, a timeout, a mutex for each key, and a cache. */

/** A promise together with the functions that settle it. */
export interface Deferred<Value> {
  readonly promise: Promise<Value>;
  readonly resolve: (value: Value) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Creates a promise with its `resolve` and `reject` functions, like `Promise.withResolvers`, which needs Node.js 22.
 */
export function deferred<Value = void>(): Deferred<Value> {
  let resolve: (value: Value) => void = () => undefined;
  let reject: (error: unknown) => void = () => undefined;
  const promise = new Promise<Value>((resolvePromise, rejectPromise) => {
    resolve = resolvePromise;
    reject = rejectPromise;
  });
  return { promise, resolve, reject };
}

/**
 * Returns the result of `work`, or the result of `onTimeout` if `work` takes longer than `timeoutMs`. The work is not
 * cancelled.
 */
export async function withTimeoutFallback<Value, Fallback>(
  timeoutMs: number,
  work: Promise<Value>,
  onTimeout: () => Fallback | Promise<Fallback>,
): Promise<Value | Fallback> {
  const { promise, resolve } = deferred<Fallback | Promise<Fallback>>();
  const timer = setTimeout(() => resolve(onTimeout()), timeoutMs);
  try {
    return await Promise.race([work, promise]);
  } finally {
    clearTimeout(timer);
  }
}

/** Runs tasks that have the same key one after the other, in the order in which they were submitted. */
export class KeyedMutex {
  private readonly lastTasks = new Map<string, Promise<unknown>>();

  /** Runs the task when the earlier tasks with this key have ended, whether they succeeded or failed. */
  run<Result>(key: string, task: () => Promise<Result>): Promise<Result> {
    const previous = this.lastTasks.get(key) ?? Promise.resolve();
    const result = previous.then(task, task);
    this.lastTasks.set(key, result);
    return result;
  }
}

/** Caches the results of remote queries by key. A query that fails is dropped, so that the next caller repeats it. */
export class PromiseCache<Value> {
  private readonly entries = new Map<string, Promise<Value>>();

  get(key: string, load: () => Promise<Value>): Promise<Value> {
    const cached = this.entries.get(key);
    if (cached) return cached;
    const loading = load();
    this.entries.set(key, loading);
    loading.catch(() => this.entries.delete(key));
    return loading;
  }
}
