/** The mail of the soak on virtual machines: a client, and a relay that is down until it is started. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";
import { waitUntil } from "../../lab/wait";
import { relayHost, startRelay } from "../mail/relay";
import { startClient } from "../mail/sender";
import { query, waitOn } from "./observe";

/** Makes a node accept the client's mail with STARTTLS and for any domain, and pass it to the relay. */
export async function useRelay(lab: Lab, node: string): Promise<void> {
  await query(
    lab,
    node,
    `postconf -e 'relayhost = ${relayHost}' 'mynetworks = 127.0.0.0/8 ${clientAddress}'
    if postfix tls all-default-server; then postfix tls enable-server; fi`,
  );
}

const recipient = "operator@elsewhere.example";

/** Returns a function that gives a numbered Message-ID for each call. */
function messageIds(): () => string {
  const run = randomBytes(4).toString("hex");
  let count = 0;
  return () => `<${run}-${(count += 1)}@soak.lab.example>`;
}

/** Sends messages until Postfix has accepted that many, and returns their Message-IDs. */
export async function sendMessages(lab: Lab, count: number): Promise<string[]> {
  const traffic = startTraffic(lab, 200);
  const look = (): Promise<string | undefined> =>
    Promise.resolve(traffic.accepted.length >= count ? undefined : `it has accepted ${traffic.accepted.length}`);
  await waitUntil(`Postfix to accept ${count} messages`, look, { timeoutMs: 420_000, intervalMs: 50 }).finally(() =>
    traffic.stop(),
  );
  return traffic.stop();
}

export interface Traffic {
  readonly accepted: readonly string[];
  /** When each of them was accepted, in milliseconds since the epoch. */
  readonly times: readonly number[];
  /** Returns the Message-IDs of the messages that were accepted. */
  stop(): Promise<string[]>;
}

/** Sends one message after the other, for half an hour at most. None is sent twice, so no copy can hide a loss. */
export function startTraffic(lab: Lab, pauseMs = 3_000): Traffic {
  const client = startClient(lab, undefined, recipient);
  const nextId = messageIds();
  const accepted: string[] = [];
  const times: number[] = [];
  let end = Date.now() + 1_800_000;
  const send = async (): Promise<string[]> => {
    while (Date.now() < end) {
      const id = nextId();
      if ((await client.attempt(id)) === "accepted") {
        accepted.push(id);
        times.push(Date.now());
      }
      await sleep(pauseMs);
    }
    client.close();
    return accepted;
  };
  const sending = send();
  return {
    accepted,
    times,
    stop() {
      end = 0;
      return sending;
    },
  };
}

/** Starts the relay until the active node's queue is empty. Returns those of the messages that have not arrived. */
export async function deliver(lab: Lab, node: string, accepted: readonly string[]): Promise<string[]> {
  const relay = await startRelay(lab);
  try {
    // Without the flush, Postfix would try again only after five minutes.
    await waitOn(lab, node, "an empty queue", "postqueue -f && postqueue -p | grep -q 'queue is empty'");
    const arrived = new Set(relay.arrived());
    return accepted.filter((id) => !arrived.has(id));
  } finally {
    await relay.stop();
  }
}
