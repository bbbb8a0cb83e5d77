/** Sends one message after the other to the lab's address, from outside of the nodes, with Python's smtplib. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { inNamespace, basePath, type Lab } from "../../lab";
import type { AttemptOutcome, SentMessage } from "./ledger";

export const recipient = "operator@localhost";

/** The number of concurrent sessions. */
const workers = 2;

export interface Sender {
  /** How many messages were accepted by now. */
  accepted(): number;
  /** Stops sending new messages. Pending ones are retried until they are accepted or the timeout expires. */
  finish(): Promise<SentMessage[]>;
}

export interface Login {
  /** The user's name is also the address in the From header. */
  readonly user: string;
  readonly password: string;
}

/** How long pending messages are retried after `finish`. */
const timeoutMs = 120_000;

/**
 * @param run the prefix of each Message-ID
 * @param login if it is given, messages are submitted on port 587 instead of port 25
 */
export function startSender(lab: Lab, run: string, login?: Login): Sender {
  const messages: { messageId: string; attempts: AttemptOutcome[] }[] = [];
  let end = Infinity;
  const work = async (): Promise<void> => {
    const client = startClient(lab, login);
    while (end === Infinity) {
      const messageId = `<${run}-${messages.length}@soak.lab.example>`;
      const message = { messageId, attempts: [] as AttemptOutcome[] };
      messages.push(message);
      while (!message.attempts.includes("accepted") && Date.now() < end) {
        message.attempts.push(await client.attempt(messageId));
        await sleep(100);
      }
    }
    client.close();
  };
  const working = Array.from({ length: workers }, work);
  return {
    accepted: () => messages.filter(({ attempts }) => attempts.includes("accepted")).length,
    async finish() {
      end = Date.now() + timeoutMs;
      await Promise.all(working);
      return messages;
    },
  };
}

interface Client {
  /** Sends the message in a new session, with STARTTLS. */
  attempt(messageId: string): Promise<AttemptOutcome>;
  close(): void;
}

/** One process makes all attempts of a worker, because starting it costs more than a message does. */
export function startClient(lab: Lab, login: Login | undefined, to = recipient, replySeconds = 5): Client {
  const script = readFileSync(join(__dirname, "submit.py"), "utf8");
  const [program = "", ...argv] = inNamespace(lab.namespace, [
    "chroot",
    basePath(lab.suite),
    "/usr/bin/python3",
    "-IBc",
    script,
    String(replySeconds),
    lab.floatingAddress,
    ...(login ? ["587", login.user, to, login.user, login.password] : ["25", recipient, to]),
  ]);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const outcomes = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async attempt(messageId) {
      child.stdin.write(`${messageId}\n`);
      const line = await outcomes.next();
      if (line.done) throw new Error(`submit.py ended while it was sending ${messageId}.`);
      return line.value as AttemptOutcome;
    },
    close: () => child.stdin.end(),
  };
}
