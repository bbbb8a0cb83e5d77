import type { ClientChannel } from "ssh2";
import { pythonCommand } from "../common/python";
import { shipped } from "../common/nodeScripts";
import type { Outcome } from "./channel";
import type { Client } from "./client";
import type { Login } from "./command";
import { quoteArgv } from "./quote";

/**
 * One command on a node that runs others, for as long as the connection lasts. Each of these is spared a channel of its own: two ways
 * through the net and back, a login's bookkeeping, and a shell's start.
 */
export interface Session {
  readonly login: Login;
  /**
   * Runs a command line. It never rejects.
   *
   * @param limit how long its end is waited for, in milliseconds
   * @returns undefined where nothing is known of it, since the session has ended: one that only reads may be run again
   */
  run(
    line: string,
    stdin: string | undefined,
    limit: number,
  ): Promise<Outcome | undefined>;
  /** Frees the node's session; whoever waits has no answer. */
  end(): void;
}

interface Answer {
  readonly id?: number;
  readonly uid?: number;
  readonly groups?: string[];
  readonly code?: number;
  readonly stdout?: string;
  readonly stderr?: string;
  readonly flood?: boolean;
}

const command = (): string =>
  quoteArgv(pythonCommand("-u", "-c", shipped(__dirname, "session.py")));

/**
 * Opens a session. Undefined where the node has none to give, no Python, or a login shell that says something else.
 *
 * @param limit how long the node may take, in milliseconds
 */
export function openSession(
  client: Client,
  limit: number,
): Promise<Session | undefined> {
  return new Promise((resolve) => {
    let channel: ClientChannel | undefined;
    let login: Login | undefined;
    let count = 0;
    let isOver = false;
    const waiting = new Map<number, (answer?: Answer) => void>();

    const end = (): void => {
      if (isOver) return;
      isOver = true;
      clearTimeout(late);
      resolve(undefined);
      for (const answered of waiting.values()) answered();
      waiting.clear();
      try {
        channel?.close();
      } catch {
        // Closed already.
      }
    };
    const late = setTimeout(end, limit);

    const session = (found: Login): Session => ({
      login: found,
      end,
      async run(line, stdin = "", longest) {
        if (isOver || !channel) return undefined;
        const id = (count += 1);
        const started = performance.now();
        let timer: NodeJS.Timeout | undefined;
        const answer = await new Promise<Answer | "overdue" | undefined>(
          (answered) => {
            waiting.set(id, answered);
            timer = setTimeout(() => answered("overdue"), longest);
            channel!.write(`${JSON.stringify({ id, line, stdin })}\n`);
          },
        );
        clearTimeout(timer);
        waiting.delete(id);
        if (answer === "overdue") return { state: "overdue" };
        if (answer?.flood) return { state: "flood" };
        if (answer?.code === undefined) return undefined;
        const { code, stdout = "", stderr = "" } = answer;
        const elapsed = performance.now() - started;
        return { state: "ended", code, stdout, stderr, elapsed };
      },
    });

    const hear = (text: string): void => {
      const answer = parsed(text);
      if (login) {
        if (answer?.id !== undefined) waiting.get(answer.id)?.(answer);
        return;
      }
      // What a login shell prints stands in front of everything, and is found out by who needs to know.
      if (answer?.uid === undefined) return end();
      login = { uid: answer.uid, groups: answer.groups ?? [] };
      clearTimeout(late);
      resolve(session(login));
    };

    try {
      client.ssh.exec(command(), (error, opened) => {
        if (error) return end();
        channel = opened;
        opened.on("error", end);
        // It has come too late.
        if (isOver) return void opened.close();
        let rest: Buffer[] = [];
        opened.stderr.on("error", () => {}).resume();
        opened.on("data", (chunk: Buffer) => {
          for (let from = 0; ;) {
            const to = chunk.indexOf(10, from);
            rest.push(chunk.subarray(from, to < 0 ? undefined : to));
            if (to < 0) return;
            const line = Buffer.concat(rest).toString("utf8");
            rest = [];
            from = to + 1;
            hear(line);
          }
        });
        opened.on("close", end);
      });
    } catch {
      // ssh2 throws when the connection is closed already.
      end();
    }
  });
}

function parsed(text: string): Answer | undefined {
  try {
    return JSON.parse(text) as Answer;
  } catch {
    return undefined;
  }
}
