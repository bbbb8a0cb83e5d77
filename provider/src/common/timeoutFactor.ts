/** Applies a connection's `timeoutFactor` to our own time limits. */

/** A `Connection`, or a `Host` that was opened with it. */
export interface TimeoutScale {
  readonly timeoutFactor?: number | undefined;
}

/**
 * Multiplies a time limit, in any unit, by the factor. A whole number is rounded up to a whole number, because shells
 * and several tools on the nodes accept no fraction.
 *
 * Do not pass the result to `Host.exec`, which scales its `timeoutSeconds` itself.
 */
export function scaleLimit({ timeoutFactor = 1 }: TimeoutScale, limit: number): number {
  // This removes floating-point errors, such as that of 100 * 1.1.
  const product = Number((limit * timeoutFactor).toPrecision(12));
  return Number.isInteger(limit) ? Math.ceil(product) : product;
}

/** The sentence for every error about a limit that the factor scales. */
export const timeoutAdvice = "If the nodes are slow, raise timeoutFactor in the connection.";
