/** Ten real mail clients outside of the nodes, whose sessions last seconds. None of them sends a message twice. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { basePath, inNamespace, type Lab } from "../../lab";
import { recipeOf } from "../../lab/recipes";
import { waitUntil } from "../../lab/wait";

export const clientCount = 10;

export interface Session {
  readonly messageId: string;
  /** In milliseconds since the epoch. */
  readonly began: number;
  /** The time until the greeting. Undefined if there was none. */
  readonly waitMs?: number;
  readonly isAccepted: boolean;
  readonly error?: string;
}

export interface LoadOptions {
  readonly recipient: string;
  /** The shortest and the longest session. Default 2 s for both. */
  readonly seconds?: readonly [number, number];
  /** Default: the lab's floating address, and port 25. */
  readonly host?: string;
  readonly port?: number;
  /** How long a client waits. Default 30 s, like a sending Postfix (smtp_connect_timeout). */
  readonly patienceSeconds?: number;
}

export interface Load {
  /** Waits until each client could have had a message accepted in a session that begins after this call. */
  served(): Promise<void>;
  /** Lets the open sessions end, and returns all. */
  stop(): Promise<Session[]>;
}

export function startLoad(
  lab: Lab,
  { recipient, seconds = [2, 2], host = lab.floatingAddress, port = 25, patienceSeconds = 30 }: LoadOptions,
): Load {
  const script = readFileSync(join(__dirname, "load.py"), "utf8");
  const run = randomBytes(4).toString("hex");
  const args = [host, port, recipient, run, clientCount, patienceSeconds, ...seconds].map(String);
  const python = ["chroot", basePath(lab.suite, recipeOf(lab)), "/usr/bin/python3", "-IBc", script, ...args];
  const [program = "", ...argv] = inNamespace(lab.namespace, python);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  child.stdin.on("error", () => undefined);
  const sessions: Session[] = [];
  createInterface(child.stdout).on("line", (line) => sessions.push(JSON.parse(line) as Session));
  return {
    served() {
      const since = Date.now();
      const look = (): Promise<string | undefined> => {
        const count = sessions.filter(({ began, isAccepted }) => isAccepted && began >= since).length;
        return Promise.resolve(
          count >= clientCount ? undefined : `it has accepted ${count} (${sessions.at(-1)?.error ?? "no error"})`,
        );
      };
      return waitUntil(`Postfix to accept ${clientCount} messages`, look, { timeoutMs: 180_000, intervalMs: 50 });
    },
    async stop() {
      child.stdin.end();
      await closed;
      return sessions;
    },
  };
}

export interface LoadSummary {
  /** The Message-IDs. */
  readonly accepted: readonly string[];
  /** The connections that got no greeting. */
  readonly refused: number;
  readonly broken: number;
  readonly longestWaitSeconds: number;
  /** Each different error. */
  readonly errors: readonly string[];
}

export function summarize(sessions: readonly Session[]): LoadSummary {
  const failed = sessions.filter(({ error }) => error !== undefined);
  const refused = failed.filter(({ waitMs }) => waitMs === undefined).length;
  return {
    accepted: sessions.filter(({ isAccepted }) => isAccepted).map(({ messageId }) => messageId),
    refused,
    broken: failed.length - refused,
    longestWaitSeconds: sessions.reduce((longest, { waitMs = 0 }) => Math.max(longest, waitMs), 0) / 1000,
    errors: [...new Set(failed.map(({ error }) => error!))],
  };
}

export const describeLoad = ({ accepted, refused, broken, longestWaitSeconds }: LoadSummary): string =>
  `${accepted.length} messages accepted, ${refused} connections refused, ${broken} sessions broken, ` +
  `longest wait ${longestWaitSeconds.toFixed(2)} s`;

/** Runs the work under load, from when the clients are served until they are served again. */
export async function underLoad(
  lab: Lab,
  options: LoadOptions,
  work: (load: Load) => Promise<unknown>,
): Promise<LoadSummary> {
  const load = startLoad(lab, options);
  try {
    await load.served();
    await work(load);
    await load.served();
  } finally {
    await load.stop();
  }
  return summarize(await load.stop());
}
