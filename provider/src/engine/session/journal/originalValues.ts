/**
 * The values that settings had before the program set them, for settings that move from one resource to another. A
 * value of undefined means that the setting was not set.
 */
export class OriginalValues {
  /** By claim: the original value, as the previous owner passed it on. */
  private readonly transferred = new Map<string, string | undefined>();
  /** By claim: the value that the new owner took for the original, because none had been passed on yet. */
  private readonly assumed = new Map<string, string | undefined>();

  /**
   * Passes the original value of a setting on to its next owner.
   *
   * @returns the wrong value, if the next owner came first and has taken another value for the original. Each is
   *   returned only once.
   */
  transfer(claim: string, original: string | undefined): { assumed: string | undefined } | undefined {
    this.transferred.set(claim, original);
    if (!this.assumed.has(claim)) return undefined;
    const assumed = this.assumed.get(claim);
    this.assumed.delete(claim);
    return assumed === original ? undefined : { assumed };
  }

  /** Returns the original value for a new owner: the one that was passed on, or else the one that it has read from the CIB. */
  resolve(claim: string, observed: string | undefined): string | undefined {
    if (this.transferred.has(claim)) return this.transferred.get(claim);
    this.assumed.set(claim, observed);
    return observed;
  }
}
