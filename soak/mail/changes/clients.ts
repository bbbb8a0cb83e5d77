/** The senders of numbered messages: remote clients, and sendmail on a node. None of them sends a message twice. */
import { randomBytes } from "node:crypto";
import { sh } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import { startScript } from "./outside";

export interface Envelope {
  readonly sender: string;
  readonly recipient: string;
}

export interface Attempt extends Envelope {
  readonly messageId: string;
  readonly isAccepted: boolean;
  readonly error?: string;
}

export interface Clients {
  attempts(): Attempt[];
  /** Lets the open sessions end. */
  stop(): Promise<void>;
}

interface Pace {
  /** The time between two messages of a client. */
  readonly pauseSeconds?: number;
  /** How long a client waits for a reply. */
  readonly patienceSeconds?: number;
}

const newPrefix = (): string => randomBytes(4).toString("hex");

export function startClients(lab: Lab, envelopes: readonly Envelope[], pace: Pace = {}): Clients {
  const { pauseSeconds = 0.2, patienceSeconds = 60 } = pace;
  const args = [lab.floatingAddress, newPrefix(), JSON.stringify(envelopes), pauseSeconds, patienceSeconds];
  const script = startScript(lab, "clients.py", args.map(String));
  return { attempts: () => script.lines.map((line) => JSON.parse(line) as Attempt), stop: () => script.stop() };
}

const queuedPerEnvelope = 6;

/** Hands messages in on a node, which the hops defer until `takeQueued`. */
export async function queueMail(lab: Lab, node: string, envelopes: readonly Envelope[]): Promise<Attempt[]> {
  const attempts = envelopes.flatMap((envelope) => {
    const prefix = newPrefix();
    return Array.from({ length: queuedPerEnvelope }, (_, index) => ({
      ...envelope,
      messageId: `<queued-${prefix}-${index + 1}@soak.lab.example>`,
      isAccepted: true,
    }));
  });
  const commands = attempts.map(
    ({ messageId, sender, recipient }) =>
      `printf 'Message-ID: ${messageId}\\n\\nA test message.\\n' | sendmail -f ${sender} ${recipient}`,
  );
  await sh(lab, node, commands.join("\n"));
  return attempts;
}
