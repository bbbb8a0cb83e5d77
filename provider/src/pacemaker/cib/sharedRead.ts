/** Lets many waiting resources share one poll of the cluster. */
import { setTimeout as sleep } from "node:timers/promises";

/** After each read, pause for this multiple of its duration. A node then spends at most a fifth of one core on polls. */
const pauseFactor = 4;

/** The longest pause. A read that an unreachable host has delayed must not delay the next one as well. */
const maxPauseMs = 1000;

/** Runs one read at a time. Callers share a read only if it starts after their call, so none gets an outdated result. */
export class SharedRead<Result> {
  private current?: Promise<Result>;
  private next?: Promise<Result>;
  /** The earliest start of the next read, in milliseconds since the epoch. */
  private notBefore = 0;

  /** @param read is not called if another caller's read is already waiting to start */
  run(read: () => Promise<Result>): Promise<Result> {
    const start = (): Promise<Result> => this.start(read);
    const previous: Promise<unknown> = this.current ?? Promise.resolve();
    return (this.next ??= previous.then(start, start));
  }

  private async start(read: () => Promise<Result>): Promise<Result> {
    // The limit also protects against a clock that was set back.
    await sleep(Math.max(0, Math.min(maxPauseMs, this.notBefore - Date.now())));
    delete this.next;
    const startedAt = Date.now();
    const current = read();
    this.current = current;
    try {
      return await current;
    } finally {
      const pauseMs = pauseFactor * (Date.now() - startedAt);
      this.notBefore = Date.now() + Math.min(maxPauseMs, pauseMs);
      if (this.current === current) delete this.current;
    }
  }
}
