/** The mail of the soak on virtual machines: a client, and a relay that is down until it is started. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { basePath, inNamespace, type Lab } from "../../lab";
import { clientAddress } from "../../lab/plan";
import { waitUntil } from "../../lab/wait";
import { startClient } from "../mail/sender";
import { query } from "./observe";

const relayPort = 2525;

/** Makes a node accept the client's mail for any domain, and pass it to the relay. */
export async function useRelay(lab: Lab, node: string): Promise<void> {
  const settings = [`relayhost = [${clientAddress}]:${relayPort}`, `mynetworks = 127.0.0.0/8 ${clientAddress}`];
  await query(lab, node, ["postconf", "-e", ...settings]);
}

/** Sends each message until Postfix has accepted it, and returns their Message-IDs. */
export async function sendMessages(lab: Lab, count: number): Promise<string[]> {
  const run = randomBytes(4).toString("hex");
  const messageIds = Array.from({ length: count }, (_, index) => `<${run}-${index}@soak.lab.example>`);
  const client = startClient(lab, undefined, "operator@elsewhere.example");
  try {
    for (const messageId of messageIds) {
      const attempt = async (): Promise<string | undefined> => {
        const outcome = await client.attempt(messageId);
        return outcome === "accepted" ? undefined : outcome;
      };
      await waitUntil(`Postfix to accept ${messageId}`, attempt, { timeoutMs: 600_000, intervalMs: 2_000 });
    }
  } finally {
    client.close();
  }
  return messageIds;
}

export interface Relay {
  /** Returns the Message-ID of each whole message that has arrived. */
  arrived(): string[];
  stop(): Promise<void>;
}

/** Starts Postfix's smtp-sink at the client's address, which writes each message into a file. */
export async function startRelay(lab: Lab): Promise<Relay> {
  const folder = mkdtempSync(join(tmpdir(), "soak-relay-"));
  chmodSync(folder, 0o777);
  const sink = `/usr/sbin/smtp-sink -u nobody -d /mnt/message. ${clientAddress}:${relayPort} 100`;
  const [program = "", ...args] = inNamespace(lab.namespace, [
    ...["unshare", "--mount", "sh", "-c", `mount --bind "$1" "$2/mnt" && exec chroot "$2" ${sink}`],
    ...["sh", folder, basePath(lab.suite)],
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
