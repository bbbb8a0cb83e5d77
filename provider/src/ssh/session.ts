/** The client side of session.py, which runs many read-only commands over a single ssh channel. */
import type { ClientChannel } from "ssh2";
import { pythonCommand } from "../common/python";
import { readNodeScript } from "../common/nodeScripts";
import type { RemoteCommandOutcome } from "./channel";
import type { SshClient } from "./client";
import type { LoginUser } from "./command";
import { quoteArgv } from "../common/quote";

/**
 * A long-running helper process on a node that runs read-only commands for as long as the connection lasts. This saves
 * each command the cost of its own ssh channel: two network round trips, sshd's session setup, and the start of a login
 * shell.
 */
export interface ReadSession {
  readonly loginUser: LoginUser;
  /**
   * Runs a command line. Never rejects.
   *
   * @param timeoutMs how long to wait for the command to end
   * @returns undefined if the session ended or failed before it reported a result. The caller can then run the
   *   read-only command again on its own channel.
   */
  run(line: string, stdin: string | undefined, timeoutMs: number): Promise<RemoteCommandOutcome | undefined>;
  /** Closes the session's channel. Pending `run` calls resolve to undefined. */
  end(): void;
}

/**
 * One line of JSON from session.py. The first line has `uid` and `groups`; each later line is the result of the request
 * `id`.
 */
interface SessionReply {
  readonly id?: number;
  readonly uid?: number;
  readonly groups?: string[];
  readonly code?: number;
  readonly stdout?: string;
  readonly stderr?: string;
  /** Whether the command was stopped because its output exceeded the limit. */
  readonly flood?: boolean;
}

const sessionCommandLine = (): string => quoteArgv(pythonCommand("-u", "-c", readNodeScript(__dirname, "session.py")));

/**
 * Starts session.py on the node. Never rejects.
 *
 * @param startTimeoutMs how long to wait for the script's first line
 * @returns undefined if sshd has no free channel, the node has no Python, the login shell prints text of its own, or
 *   the script does not start in time.
 */
export function openReadSession(client: SshClient, startTimeoutMs: number): Promise<ReadSession | undefined> {
  return new Promise((resolve) => {
    let channel: ClientChannel | undefined;
    let loginUser: LoginUser | undefined;
    let lastRequestId = 0;
    let hasEnded = false;
    const pendingRequests = new Map<number, (reply?: SessionReply) => void>();

    const end = (): void => {
      if (hasEnded) return;
      hasEnded = true;
      clearTimeout(startTimer);
      resolve(undefined);
      for (const resolveReply of pendingRequests.values()) resolveReply();
      pendingRequests.clear();
      try {
        channel?.close();
      } catch {
        // The channel is already closed.
      }
    };
    const startTimer = setTimeout(end, startTimeoutMs);

    const createSession = (user: LoginUser): ReadSession => ({
      loginUser: user,
      end,
      async run(line, stdin = "", timeoutMs) {
        if (hasEnded || !channel) return undefined;
        const id = (lastRequestId += 1);
        const startedAt = performance.now();
        let timer: NodeJS.Timeout | undefined;
        const reply = await new Promise<SessionReply | "overdue" | undefined>((resolveReply) => {
          pendingRequests.set(id, resolveReply);
          timer = setTimeout(() => resolveReply("overdue"), timeoutMs);
          channel!.write(`${JSON.stringify({ id, line, stdin })}\n`);
        });
        clearTimeout(timer);
        pendingRequests.delete(id);
        if (reply === "overdue") return { state: "overdue" };
        if (reply?.flood) return { state: "flood" };
        if (reply?.code === undefined) return undefined;
        const { code, stdout = "", stderr = "" } = reply;
        const elapsedMs = performance.now() - startedAt;
        return { state: "ended", code, stdout, stderr, elapsedMs };
      },
    });

    const handleLine = (text: string): void => {
      const reply = parseReply(text);
      if (loginUser) {
        if (reply?.id !== undefined) pendingRequests.get(reply.id)?.(reply);
        return;
      }
      // The first line must identify the login user. Anything else is output of the login shell: end the session, and
      // leave it to `queryLoginUser` in run.ts to report that problem.
      if (reply?.uid === undefined) return end();
      loginUser = { uid: reply.uid, groups: reply.groups ?? [] };
      clearTimeout(startTimer);
      resolve(createSession(loginUser));
    };

    try {
      client.ssh.exec(sessionCommandLine(), (error, openedChannel) => {
        if (error) return end();
        channel = openedChannel;
        openedChannel.on("error", end);
        // The channel opened after the start timeout had expired.
        if (hasEnded) return void openedChannel.close();
        let lineChunks: Buffer[] = [];
        openedChannel.stderr.on("error", () => {}).resume();
        openedChannel.on("data", (chunk: Buffer) => {
          // Split the stream at newlines (byte 10). A line can span several chunks.
          for (let lineStart = 0; ;) {
            const lineEnd = chunk.indexOf(10, lineStart);
            lineChunks.push(chunk.subarray(lineStart, lineEnd < 0 ? undefined : lineEnd));
            if (lineEnd < 0) return;
            const line = Buffer.concat(lineChunks).toString("utf8");
            lineChunks = [];
            lineStart = lineEnd + 1;
            handleLine(line);
          }
        });
        openedChannel.on("close", end);
      });
    } catch {
      // ssh2 throws if the connection is already closed.
      end();
    }
  });
}

function parseReply(text: string): SessionReply | undefined {
  try {
    return JSON.parse(text) as SessionReply;
  } catch {
    return undefined;
  }
}
