import { CHANNELS } from "./timeouts";
import type { Client } from "./client";
import type { Login, Way } from "./command";
import type { Session } from "./session";

/** The pooled connection turned out closed, or hangs; the command was not sent. */
export class NotSentError extends Error {}

/** A pooled connection: a client with its turns, and what was found out about its login. */
export interface Link {
  readonly client: Client;
  /** Whether `readInSessions()` has been called on the pool that owns this connection. */
  readSessionsEnabled(): boolean;
  /** Whether new commands must go elsewhere. */
  retired(): boolean;
  /** Sends no further command this way, and closes it after those that are under way. */
  retire(): void;
  /**
   * Runs a task in turn: a few at once, the others wait. Holds the process alive meanwhile.
   *
   * @throws NotSentError when the turn comes after the link was retired.
   */
  inTurn<T>(task: () => Promise<T>): Promise<T>;
  /**
   * Called by a task for which the node had no session: from now on, fewer run at once. False where it is the only one, so that
   * it would wait for nobody.
   */
  narrow(): boolean;
  /** Who the login user is; asked once. */
  login?: Promise<Login>;
  /** Runs what only reads, where that was asked for; undefined in the end where the node does not do that. */
  session?: Promise<Session | undefined>;
  /** How sudo is used there, once it has refused to keep a bound. */
  sudo?: Way;
}

export function linkOn(
  client: Client,
  readSessionsEnabled: () => boolean,
): Link {
  let running = 0;
  let atOnce = CHANNELS;
  let retired = false;
  const waiting: (() => void)[] = [];
  const closeWhenIdle = () => {
    if (retired && running === 0 && waiting.length === 0 && !client.closed)
      void client.end();
  };
  return {
    client,
    readSessionsEnabled,
    retired: () => retired || client.closed,
    retire() {
      retired = true;
      closeWhenIdle();
    },
    async inTurn(task) {
      client.ref();
      // A turn that ends is handed over; so the count is right at every moment.
      if (running >= atOnce)
        await new Promise<void>((resolve) => waiting.push(resolve));
      else running++;
      try {
        if (retired || client.closed) throw new NotSentError();
        return await task();
      } finally {
        const next = running > atOnce ? undefined : waiting.shift();
        if (next) next();
        else running--;
        client.unref();
        closeWhenIdle();
      }
    },
    narrow() {
      if (running < 2) return false;
      atOnce = Math.min(atOnce, running - 1);
      return true;
    },
  };
}
