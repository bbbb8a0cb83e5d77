/** The client of the benchmarks. It sends complete messages from outside of mynetworks. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../lab";
import type { AttemptOutcome, SentMessage } from "../mail/ledger";
import { startClient } from "../mail/sender";

export interface RetryOptions {
  /** How long the client retries, as a mail server does after greylisting. */
  readonly seconds: number;
  readonly replySeconds: number;
  readonly pauseMs: number;
}

export const isAccepted = ({ attempts }: SentMessage): boolean => attempts.includes("accepted");

/** @param tag makes the recipient a new one, so that the message is greylisted */
export async function sendMessage(lab: Lab, tag: string, retry: RetryOptions): Promise<SentMessage> {
  const client = startClient(lab, undefined, `operator+${tag}@localhost`, retry.replySeconds);
  const message = { messageId: `<${tag}@soak.lab.example>`, attempts: [] as AttemptOutcome[] };
  const end = Date.now() + retry.seconds * 1000;
  try {
    for (;;) {
      message.attempts.push(await client.attempt(message.messageId));
      if (isAccepted(message) || Date.now() > end) return message;
      await sleep(retry.pauseMs);
    }
  } finally {
    client.close();
  }
}
