/** A client behind the router for each address family. It sends numbered messages, and none of them twice. */
import { setTimeout as sleep } from "node:timers/promises";
import { recipient } from "../../../harness/delivery/stack";
import { startClient } from "../../../harness/mail/sender";
import type { Lab } from "../../../lab";
import { families, onServiceNetwork } from "../../../lab/serviceNetwork";
import type { ClientRecord } from "./judge";

const pauseMs = 400;
const replySeconds = 3;

interface Attempt {
  readonly messageId: string;
  readonly began: number;
  /** When it has ended. */
  readonly time: number;
  readonly isAccepted: boolean;
}

export class Clients {
  private readonly attempts = families.map((): Attempt[] => []);
  private readonly sending: Promise<unknown>;
  private isStopped = false;

  /** @param run the prefix of each Message-ID */
  constructor(lab: Lab, run: string) {
    this.sending = Promise.all(
      families.map((family, index) =>
        this.send(onServiceNetwork(lab, family), `${run}-ipv${family}`, this.attempts[index]!),
      ),
    );
    // `stop` reports the error.
    this.sending.catch(() => undefined);
  }

  get records(): ClientRecord[] {
    return families.map((family, index) => ({
      name: `IPv${family}`,
      accepted: this.attempts[index]!.filter(({ isAccepted }) => isAccepted),
    }));
  }

  /** Whether the latest message of each client was begun after this moment, and was accepted. */
  areServedSince(sinceMs: number): boolean {
    return this.attempts.map((list) => list.at(-1)).every((last) => last?.isAccepted && last.began >= sinceMs);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.sending;
  }

  private async send(lab: Lab, prefix: string, attempts: Attempt[]): Promise<void> {
    const client = startClient(lab, undefined, recipient, replySeconds);
    while (!this.isStopped) {
      const [messageId, began] = [`<${prefix}-${attempts.length}@soak.lab.example>`, Date.now()];
      const isAccepted = (await client.attempt(messageId)) === "accepted";
      attempts.push({ messageId, began, time: Date.now(), isAccepted });
      await sleep(pauseMs);
    }
    client.close();
  }
}
