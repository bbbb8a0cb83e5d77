/** A mail client in the lab's network, which asks the address for its banner every 50 ms, or as often as it is told. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Writable } from "node:stream";
import { inNamespace, type Lab } from "../../lab";
import { eventually } from "./wait";

export const smtpPort = 25;

export interface Answer {
  /** Seconds since the epoch, when it was asked. */
  t: number;
  /** Milliseconds since the epoch, when the answer came or the attempt failed. */
  endedMs: number;
  ok: boolean;
  /** The reply of the server, or why there was no answer. */
  banner: string;
}

interface Timing {
  /** The time from an answer to the next connection, or between two connections if they overlap. */
  readonly pauseMs: number;
  readonly connectMs: number;
  /** How long a server that has accepted the connection may take to greet. */
  readonly greetingMs: number;
  /** Whether the next connection is made without waiting for the answer. */
  readonly overlaps: boolean;
}

const defaultTiming: Timing = { pauseMs: 50, connectMs: 500, greetingMs: 500, overlaps: false };

export class Prober {
  readonly answers: Answer[] = [];
  private readonly input: Writable;
  private readonly closed: Promise<unknown>;

  constructor(lab: Lab, timing: Partial<Timing> = {}) {
    const settings = JSON.stringify({ host: lab.floatingAddress, port: smtpPort, ...defaultTiming, ...timing });
    const [program = "", ...args] = inNamespace(lab.namespace, [
      process.execPath,
      join(__dirname, "prober.mjs"),
      settings,
    ]);
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.closed = once(child, "close");
    // A signal to the process group may have ended the client before it is stopped.
    this.input = child.stdin.on("error", () => undefined);
    createInterface(child.stdout).on("line", (line) => this.answers.push(JSON.parse(line) as Answer));
  }

  /** Makes one connection at a time. */
  static every(lab: Lab, pauseMs: number, greetingMs = defaultTiming.greetingMs): Prober {
    return new Prober(lab, { pauseMs, greetingMs });
  }

  /** Connects at a fixed rate, so that a connection without an answer does not delay the next one. */
  static overlapping(lab: Lab, pauseMs: number): Prober {
    // This is longer than the time after which a lost SYN is sent again.
    const patienceMs = 2_000;
    return new Prober(lab, { pauseMs, connectMs: patienceMs, greetingMs: patienceMs, overlaps: true });
  }

  /** Waits for a banner that was asked for from now on, and whose server is the node where one is given. */
  answered(node?: string, seconds = 30): Promise<Answer> {
    const now = Date.now() / 1000;
    return eventually(
      `a 220 banner${node ? ` of ${node}` : ""}`,
      () => {
        const found = this.answers.find(
          ({ t, ok, banner }) => t >= now && ok && (node === undefined || banner.includes(node)),
        );
        if (!found && this.answers.length > 0) throw new Error(`the last answer: ${this.answers.at(-1)!.banner}`);
        return found;
      },
      seconds,
    );
  }

  async stop(): Promise<void> {
    this.input.end();
    await this.closed;
  }
}

/** The address's banner, once. */
export async function banner(lab: Lab, seconds = 10): Promise<string> {
  const prober = new Prober(lab);
  try {
    return (await prober.answered(undefined, seconds)).banner;
  } finally {
    await prober.stop();
  }
}
