/** The mail of the soak on virtual machines: a client, and a relay that is down until it is started. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { basePath, inNamespace, type Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";
import { waitUntil } from "../../lab/wait";
import { startClient } from "../mail/sender";
import { query, waitOn } from "./observe";

const relayPort = 2525;

/** Makes a node accept the client's mail with STARTTLS and for any domain, and pass it to the relay. */
export async function useRelay(lab: Lab, node: string): Promise<void> {
  await query(
    lab,
    node,
    `postconf -e 'relayhost = [${clientAddress}]:${relayPort}' 'mynetworks = 127.0.0.0/8 ${clientAddress}'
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
  /** Returns the Message-IDs of the messages that were accepted. */
  stop(): Promise<string[]>;
}

/** Sends one message after the other, for half an hour at most. None is sent twice, so no copy can hide a loss. */
export function startTraffic(lab: Lab, pauseMs = 3_000): Traffic {
  const client = startClient(lab, undefined, recipient);
  const nextId = messageIds();
  const accepted: string[] = [];
  let end = Date.now() + 1_800_000;
  const send = async (): Promise<string[]> => {
    while (Date.now() < end) {
      const id = nextId();
      if ((await client.attempt(id)) === "accepted") accepted.push(id);
      await sleep(pauseMs);
    }
    client.close();
    return accepted;
  };
  const sending = send();
  return {
    accepted,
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

interface Relay {
  /** Returns the Message-ID of each whole message that has arrived. */
  arrived(): string[];
  stop(): Promise<void>;
}

/** Starts Postfix's smtp-sink at the client's address, which writes each message into a file. */
async function startRelay(lab: Lab): Promise<Relay> {
  const folder = mkdtempSync(join(tmpdir(), "soak-relay-"));
  chmodSync(folder, 0o777);
  const sink = `/usr/sbin/smtp-sink -u nobody -d /mnt/message. ${clientAddress}:${relayPort} 100`;
  const [program = "", ...args] = inNamespace(lab.namespace, [
    "unshare",
    "--mount",
    "sh",
    "-c",
    `mount --bind "$1" "$2/mnt" && exec chroot "$2" ${sink}`,
    "sh",
    folder,
    basePath(lab.suite),
  ]);
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "inherit"] });
  const closed = once(child, "close");
  const relay: Relay = {
    arrived: () =>
      readdirSync(folder).flatMap(
        (name) =>
          /^Message-ID: (\S+)$[^]*^A test message\.$/m.exec(readFileSync(join(folder, name), "utf8"))?.[1] ?? [],
      ),
    async stop() {
      child.kill();
      await closed;
      rmSync(folder, { recursive: true });
    },
  };
  const listens = (): Promise<string | undefined> =>
    Promise.resolve(
      readFileSync(`/proc/${String(child.pid)}/net/tcp`, "utf8").includes(
        `:${relayPort.toString(16).toUpperCase().padStart(4, "0")} 00000000:0000 0A`,
      )
        ? undefined
        : "it does not listen",
    );
  await waitUntil("the relay to start", listens, { timeoutMs: 30_000, intervalMs: 100 }).catch(
    async (error: unknown) => {
      await relay.stop();
      throw error;
    },
  );
  return relay;
}
