/** Runs one command line on its own ssh channel, and collects its output and exit status. */
import { constants } from "node:os";
import type { ClientChannel } from "ssh2";
import { OUTPUT_LIMIT_BYTES, type SshTimeouts } from "./timeouts";
import type { SshClient } from "./client";
import type { SshError } from "./failures";

/** The result of trying to run a command line on a node. */
export type RemoteCommandOutcome =
  | {
      state: "ended";
      code: number;
      stdout: string;
      stderr: string;
      /** How long the command ran, in milliseconds. */
      elapsedMs: number;
    }
  /** The connection closed before the command was sent. */
  | { state: "not-sent" }
  /** sshd has no free session (MaxSessions). The command did not run. */
  | { state: "no-session"; detail: string }
  /** sshd refuses to run commands for this user. The command did not run. */
  | { state: "refused"; detail: string }
  /** The command was sent, but the channel closed before the exit status and the complete output had arrived. */
  | { state: "lost" }
  /** No exit status arrived before the client-side timeout. The command may still be running. */
  | { state: "overdue" }
  /** The command was stopped because its output exceeded the limit. */
  | { state: "flood" };

/** Runs one command line on a new channel, and waits at most `timeoutMs` for the result. Never rejects. */
export function runOnNewChannel(
  client: SshClient,
  line: string,
  stdin: string | undefined,
  timeoutMs: number,
  timeouts: SshTimeouts,
): Promise<RemoteCommandOutcome> {
  return new Promise((resolve) => {
    // Undefined until the server has opened the channel, which takes a network round trip.
    let channel: ClientChannel | undefined;
    let settled = false;
    const settle = (outcome: RemoteCommandOutcome) => {
      if (settled) return;
      settled = true;
      clearTimeout(timer);
      resolve(outcome);
    };
    const timer = setTimeout(() => {
      settle({ state: "overdue" });
      if (channel) abortCommand(channel);
    }, timeoutMs);
    try {
      client.ssh.exec(line, (error, openedChannel) => {
        if (error) return settle(classifyChannelError(error, client.closed));
        channel = openedChannel;
        if (settled) return abortCommand(openedChannel);
        collectOutput(client, openedChannel, stdin, timeouts, settle);
      });
    } catch {
      // ssh2 throws if the connection is already closed.
      settle({ state: "not-sent" });
    }
  });
}

/** Converts an error from ssh2's `exec` into the outcome of the command. */
export function classifyChannelError(error: SshError, isConnectionClosed: boolean): RemoteCommandOutcome {
  // These are channel open failure codes. sshd sends 2 if MaxSessions is exceeded, and 4 means "resource shortage".
  if (error.reason === 2 || error.reason === 4) return { state: "no-session", detail: error.message };
  if (typeof error.reason === "number") return { state: "refused", detail: error.message };
  // ssh2 reports this error after it has sent the command: either the server refused the command, or the connection
  // broke before the reply.
  if (error.message === "Unable to exec") {
    return isConnectionClosed
      ? { state: "lost" }
      : { state: "refused", detail: "the request to run a command was refused" };
  }
  return { state: "not-sent" };
}

/** Writes stdin to a running command, collects its output, and calls `settle` with the outcome. */
function collectOutput(
  client: SshClient,
  channel: ClientChannel,
  stdin: string | undefined,
  timeouts: SshTimeouts,
  settle: (outcome: RemoteCommandOutcome) => void,
): void {
  const startedAt = performance.now();
  const stdoutChunks: Buffer[] = [];
  const stderrChunks: Buffer[] = [];
  let exit: { code: number; elapsedMs: number } | undefined;
  let drainTimer: NodeJS.Timeout | undefined;
  let receivedBytes = 0;
  let isOutputComplete = false;

  const finish = () => {
    clearTimeout(drainTimer);
    settle(
      exit && isOutputComplete
        ? { state: "ended", ...exit, stdout: decodeChunks(stdoutChunks), stderr: decodeChunks(stderrChunks) }
        : { state: "lost" },
    );
  };
  /**
   * Restarts the wait for remaining output after the command has exited. A background process may keep the output open
   * forever, so the end of the stream cannot be awaited. But sshd reports the exit before it has sent all output, and
   * much can still arrive over a slow link. The output is therefore complete only if nothing arrives during
   * `outputDrain`, nor before the reply to a subsequent ping.
   */
  const restartDrainTimer = () => {
    clearTimeout(drainTimer);
    drainTimer = setTimeout(() => {
      const bytesBeforePing = receivedBytes;
      client.ping(() => {
        if (receivedBytes !== bytesBeforePing) return;
        isOutputComplete = true;
        finish();
        abortCommand(channel);
      });
    }, timeouts.outputDrain).unref();
  };
  const createCollector = (chunks: Buffer[]) => {
    let size = 0;
    return (chunk: Buffer) => {
      if (size > OUTPUT_LIMIT_BYTES) return;
      size += chunk.length;
      receivedBytes += chunk.length;
      if (size <= OUTPUT_LIMIT_BYTES) {
        chunks.push(chunk);
        if (exit) restartDrainTimer();
      } else {
        clearTimeout(drainTimer);
        settle({ state: "flood" });
        abortCommand(channel);
      }
    };
  };
  // Ignore channel errors. A "close" event follows each of them, and its handler decides the outcome.
  channel.on("error", () => {});
  channel.stderr.on("error", () => {});
  channel.on("data", createCollector(stdoutChunks));
  channel.stderr.on("data", createCollector(stderrChunks));
  channel.on("exit", (code: number | null, signal?: string) => {
    exit = { code: code ?? 128 + signalNumber(signal), elapsedMs: performance.now() - startedAt };
    restartDrainTimer();
  });
  // The stream also ends if the connection breaks, and the output may then be truncated.
  channel.on("end", () => (isOutputComplete = !client.closed));
  channel.on("close", () => {
    if (channel.stderr.readableEnded || channel.stderr.destroyed) finish();
    else channel.stderr.once("end", finish);
  });
  channel.end(stdin ?? "");
}

function decodeChunks(chunks: Buffer[]): string {
  return Buffer.concat(chunks).toString("utf8");
}

/** Returns the number of a signal, such as 15 for "SIGTERM", or 0 if the local system does not know the signal. */
export function signalNumber(signal: string | undefined): number {
  return (constants.signals as Record<string, number | undefined>)[signal ?? ""] ?? 0;
}

/** Sends SIGTERM to the command and closes its channel. Closing the channel alone would leave the command running. */
function abortCommand(channel: ClientChannel): void {
  channel.on("error", () => {});
  try {
    channel.signal("TERM");
    channel.close();
  } catch {
    // The channel is already closed.
  }
}
