/** A pooled ssh connection, which limits how many commands run on it at the same time. */
import { CHANNELS } from "./timeouts";
import type { Client } from "./client";
import type { Login, Way } from "./command";
import type { Session } from "./session";

/** The command was not sent, because the pooled connection was already closed or retired. */
export class NotSentError extends Error {}

/** A connection in the pool: the ssh client, its queue of commands, and cached facts about the login user. */
export interface Link {
  readonly client: Client;
  /** Whether `readInSessions()` has been called on the pool that owns this connection. */
  readSessionsEnabled(): boolean;
  /** Whether the connection is retired or closed, so that new commands need a new connection. */
  retired(): boolean;
  /** Stops accepting commands, and closes the connection once the running commands have finished. */
  retire(): void;
  /**
   * Runs a task as soon as one of the connection's channel slots is free. Keeps the process alive until the task ends.
   *
   * @throws NotSentError if the connection is retired before the task starts.
   */
  inTurn<T>(task: () => Promise<T>): Promise<T>;
  /**
   * Lowers the number of tasks that may run at once. A task calls this if sshd refused to open a channel for it.
   *
   * @returns false if the caller is the only running task, so that waiting for another task would not free a channel.
   */
  narrow(): boolean;
  /** The login user's uid and groups, which are queried once per connection. */
  login?: Promise<Login>;
  /**
   * The session for read-only commands, if the pool enables it. Resolves to undefined if the session could not be
   * started, or was closed to free its channel.
   */
  session?: Promise<Session | undefined>;
  /** The fallback way to run sudo on this node. Set once sudo has rejected its `-T` timeout option. */
  sudo?: Way;
}

/** Wraps a logged-in client for use in the pool. */
export function linkOn(
  client: Client,
  readSessionsEnabled: () => boolean,
): Link {
  let running = 0;
  let maxConcurrent = CHANNELS;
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
      // A finishing task hands its slot directly to the next waiting task, so `running` is always accurate.
      if (running >= maxConcurrent)
        await new Promise<void>((resolve) => waiting.push(resolve));
      else running++;
      try {
        if (retired || client.closed) throw new NotSentError();
        return await task();
      } finally {
        const wakeNextTask =
          running > maxConcurrent ? undefined : waiting.shift();
        if (wakeNextTask) wakeNextTask();
        else running--;
        client.unref();
        closeWhenIdle();
      }
    },
    narrow() {
      if (running < 2) return false;
      maxConcurrent = Math.min(maxConcurrent, running - 1);
      return true;
    },
  };
}
