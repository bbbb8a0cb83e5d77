/** A pooled ssh connection, which limits how many commands run on it at the same time. */
import { MAX_CONCURRENT_CHANNELS } from "./timeouts";
import type { SshClient } from "./client";
import type { LoginUser, SudoMode } from "./command";
import type { ReadSession } from "./session";

/** The command was not sent, because the pooled connection was already closed or retired. */
export class NotSentError extends Error {}

/** A connection in the pool: the ssh client, its queue of commands, and cached facts about the login user. */
export interface PooledLink {
  readonly client: SshClient;
  /** Whether `readInSessions()` has been called on the pool that owns this connection. */
  readSessionsEnabled(): boolean;
  /** Whether the connection is retired or closed, so that new commands need a new connection. */
  isRetired(): boolean;
  /** Stops accepting commands, and closes the connection once the running commands have finished. */
  retire(): void;
  /**
   * Runs a task as soon as one of the connection's channel slots is free. Keeps the process alive until the task ends.
   *
   * @throws NotSentError if the connection is retired before the task starts.
   */
  withChannelSlot<T>(task: () => Promise<T>): Promise<T>;
  /**
   * Lowers the number of tasks that may run at once. A task calls this if sshd refused to open a channel for it.
   *
   * @returns false if the caller is the only running task, so that waiting for another task would not free a channel.
   */
  reduceConcurrency(): boolean;
  /** The login user's uid and groups, which are queried once per connection. */
  loginUser?: Promise<LoginUser>;
  /**
   * The session for read-only commands, if the pool enables it. Resolves to undefined if the session could not be
   * started, or was closed to free its channel.
   */
  readSession?: Promise<ReadSession | undefined>;
  /** The fallback way to run sudo on this node. Set once sudo has rejected its `-T` timeout option. */
  sudoMode?: SudoMode;
}

/** Wraps a logged-in client for use in the pool. */
export function createPooledLink(client: SshClient, readSessionsEnabled: () => boolean): PooledLink {
  let running = 0;
  let maxConcurrent = MAX_CONCURRENT_CHANNELS;
  let retired = false;
  const waiting: (() => void)[] = [];
  const closeWhenIdle = () => {
    if (retired && running === 0 && waiting.length === 0 && !client.closed) void client.end();
  };
  return {
    client,
    readSessionsEnabled,
    isRetired: () => retired || client.closed,
    retire() {
      retired = true;
      closeWhenIdle();
    },
    async withChannelSlot(task) {
      client.ref();
      // A finishing task hands its slot directly to the next waiting task, so `running` is always accurate.
      if (running >= maxConcurrent) await new Promise<void>((resolve) => waiting.push(resolve));
      else running++;
      try {
        if (retired || client.closed) throw new NotSentError();
        return await task();
      } finally {
        const wakeNextTask = running > maxConcurrent ? undefined : waiting.shift();
        if (wakeNextTask) wakeNextTask();
        else running--;
        client.unref();
        closeWhenIdle();
      }
    },
    reduceConcurrency() {
      if (running < 2) return false;
      maxConcurrent = Math.min(maxConcurrent, running - 1);
      return true;
    },
  };
}
