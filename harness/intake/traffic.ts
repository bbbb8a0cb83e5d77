/** The remote clients of an intake round. They send whole messages to the lab's address, from outside of mynetworks. */
import { spawn, type ChildProcessByStdio } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { basePath, inNamespace, type Lab } from "../../lab";
import { readScript } from "./nodes";
import { clients, recipientIn, user, type DomainClass, type RemoteClient } from "./site";

/** How long a client waits for each reply. */
const patienceSeconds = 15;

/** What traffic.py prints. */
interface Outcome {
  readonly messageId: string;
  readonly isAccepted: boolean;
  /** The node that has greeted, or "". */
  readonly node: string;
  /** The last step of the session, with its reply or error. */
  readonly step: "greeting" | "EHLO" | "STARTTLS" | "MAIL" | "RCPT" | "DATA" | "end of data";
  readonly reply: string;
}

/** One message, including its retries after greylisting and without TLS. The times are those of `Date.now()`. */
export interface Attempt extends Outcome {
  readonly client: string;
  readonly domainClass: DomainClass;
  readonly began: number;
  readonly ended: number;
}

export interface Envelope extends RemoteClient {
  readonly sender: string;
  readonly recipient: string;
}

export class Traffic {
  /** The attempts that have ended. */
  readonly attempts: Attempt[] = [];
  private readonly started: { began: number; attempt: Promise<Attempt> }[] = [];
  private readonly waiting = new Map<string, (outcome: Outcome) => void>();
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly ended: Promise<never>;
  private timer?: NodeJS.Timeout;

  constructor(
    lab: Lab,
    private readonly classes: readonly DomainClass[],
    private readonly vary = (envelope: Envelope): Envelope => envelope,
  ) {
    const python = ["/usr/bin/python3", "-IBc", readScript("traffic.py"), lab.floatingAddress, String(patienceSeconds)];
    const [program = "", ...args] = inNamespace(lab.namespace, ["chroot", basePath(lab.suite), ...python]);
    this.child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.child.stdin.on("error", () => undefined);
    this.ended = new Promise((_, reject) => this.child.on("close", () => reject(new Error("traffic.py has ended."))));
    this.ended.catch(() => undefined);
    createInterface(this.child.stdout).on("line", (line) => {
      const outcome = JSON.parse(line) as Outcome;
      this.waiting.get(outcome.messageId)?.(outcome);
    });
  }

  /** Sends one message from each client to each class of domain, all at once. */
  sendToAll(): Promise<Attempt[]> {
    return Promise.all(Array.from({ length: clients.length * this.classes.length }, () => this.sendNext()));
  }

  /** Starts a message each second, whether or not the earlier ones have ended. */
  startSteady(): void {
    this.timer ??= setInterval(() => void this.sendNext(), 1000);
  }

  /** Waits for the attempts that began in this period, or only until one of them is accepted. */
  async between(from: number, to: number): Promise<Attempt[]> {
    const isInside = ({ began }: { began: number }): boolean => began >= from && began <= to;
    const pending = this.started.filter(isInside).map(({ attempt }) => attempt);
    const all = Promise.all(pending);
    await Promise.race([all, ...pending.map(async (attempt) => (await attempt).isAccepted || all)]);
    return this.attempts.filter(isInside);
  }

  /** Abandons the open sessions. */
  close(): void {
    clearInterval(this.timer);
    this.child.stdin.end();
  }

  /** Consecutive messages differ in their client and in their class, and all pairs occur in turn. */
  private sendNext(): Promise<Attempt> {
    const index = this.started.length;
    const column = index % this.classes.length;
    const domainClass = this.classes[column]!;
    const client = clients[(Math.floor(index / this.classes.length) + column) % clients.length]!;
    const messageId = `<${randomUUID()}@soak.lab.example>`;
    const began = Date.now();
    const envelope = { ...client, sender: `${user}@${client.name}`, recipient: recipientIn(domainClass) };
    const message = { messageId, ...this.vary(envelope) };
    const answered = new Promise<Outcome>((resolve) => this.waiting.set(messageId, resolve));
    this.child.stdin.write(`${JSON.stringify(message)}\n`);
    const attempt = Promise.race([answered, this.ended]).then((outcome) => {
      const ended = { ...outcome, client: client.name, domainClass, began, ended: Date.now() };
      this.attempts.push(ended);
      return ended;
    });
    attempt.catch(() => undefined);
    this.started.push({ began, attempt });
    return attempt;
  }
}

/** Returns a line for each kind of ending, with its count. */
export function describeAttempts(attempts: readonly Attempt[]): string[] {
  const groups = new Map<string, Attempt[]>();
  for (const attempt of attempts) {
    const { isAccepted, node, step, reply } = attempt;
    const ending = isAccepted ? "accepted" : `refused at ${step} (${reply.replace(/<\S+>: |\n/g, "").slice(0, 90)})`;
    const key = `${ending}${node && ` by ${node}`}`;
    groups.set(key, [...(groups.get(key) ?? []), attempt]);
  }
  return [...groups].map(([key, group]) => {
    const list = (field: "client" | "domainClass"): string => [...new Set(group.map((one) => one[field]))].join(", ");
    return `${group.length} ${key}${groups.size > 1 ? ` from ${list("client")} to ${list("domainClass")}` : ""}`;
  });
}
