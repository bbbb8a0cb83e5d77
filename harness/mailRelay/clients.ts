/** The clients of a relay, outside of its nodes. None of them sends a message twice. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { inNamespace, type Lab } from "../../lab";
import { run } from "../../lab/command";
import { clientAddress } from "../../lab/plan";

export interface Letter {
  readonly from?: string;
  readonly to?: string;
  readonly source?: string;
  readonly port?: number;
  readonly startsTls?: boolean;
  readonly login?: readonly [user: string, password: string];
  readonly headers?: readonly string[];
  /** How long the client waits before its message. */
  readonly pauseSeconds?: number;
}

export interface Receipt {
  readonly messageId: string;
  /** Undefined if the message was accepted. */
  readonly error?: string;
  /** The serial number of the relay's certificate. */
  readonly serial?: string;
}

export class RelayClients {
  /** @param authority the file with the authority of the relay's certificate */
  constructor(
    private readonly lab: Lab,
    private readonly authority: string,
  ) {}

  async send(letter: Letter = {}): Promise<Receipt> {
    const messageId = `<${randomUUID()}@client.lab.example>`;
    const usual = { from: "app@example.org", to: "somebody@elsewhere.example", source: clientAddress, port: 25 };
    const stdin = JSON.stringify({
      ...usual,
      ...letter,
      messageId,
      host: this.lab.floatingAddress,
      authority: this.authority,
    });
    const output = await run(inNamespace(this.lab.namespace, ["python3", "-B", join(__dirname, "client.py")]), {
      stdin,
    });
    return { messageId, ...(JSON.parse(output) as object) };
  }

  /** One client for each letter sends it again and again while the work lasts, and at least once. */
  async during(letters: readonly Letter[], work: () => Promise<unknown>): Promise<Receipt[]> {
    const receipts: Receipt[] = [];
    const state = { isDone: false };
    const clients = letters.map(async (letter) => {
      do receipts.push(await this.send({ pauseSeconds: 1, ...letter }));
      while (!state.isDone);
    });
    try {
      await work();
    } finally {
      state.isDone = true;
      await Promise.all(clients);
    }
    return receipts;
  }
}
