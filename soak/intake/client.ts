/** The judge of the mail soak: a client outside of mynetworks that sends whole messages. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../lab";
import type { AttemptOutcome, SentMessage } from "../mail/ledger";
import { startClient, type Login } from "../mail/sender";

export interface Patience {
  /** For how long further attempts are begun, as a mail server makes them after greylisting. */
  readonly seconds: number;
  readonly replySeconds: number;
  readonly pauseMs: number;
}

export const isAccepted = ({ attempts }: SentMessage): boolean => attempts.includes("accepted");

/** @param tag makes the recipient a new one, so that the message is greylisted */
export async function sendMessage(lab: Lab, tag: string, patience: Patience, login?: Login): Promise<SentMessage> {
  const client = startClient(lab, login, `operator+${tag}@localhost`, patience.replySeconds);
  const message = { messageId: `<${tag}@soak.lab.example>`, attempts: [] as AttemptOutcome[] };
  const end = Date.now() + patience.seconds * 1000;
  try {
    for (;;) {
      message.attempts.push(await client.attempt(message.messageId));
      if (isAccepted(message) || Date.now() > end) return message;
      await sleep(patience.pauseMs);
    }
  } finally {
    client.close();
  }
}
