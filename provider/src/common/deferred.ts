/** Promise helpers: a promise that is settled externally, and a timeout with a fallback. */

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
