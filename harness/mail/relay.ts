/** A relay outside of the nodes that records the messages which arrive. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { isIPv6 } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { basePath, inNamespace, type Lab } from "../../lab";
import { listeningPorts } from "../../lab/containers";
import { clientAddress } from "../../lab/plan";
import { waitUntil } from "../../lab/wait";

export const relayPort = 2525;

/** The value for Postfix's `relayhost`. */
export const relayHost = `[${clientAddress}]:${relayPort}`;

export interface Relay {
  /** Returns the Message-ID of each whole message that has arrived. */
  arrived(): string[];
  /** Makes the relay hang, or go on. The kernel still accepts connections. */
  freeze(isFrozen: boolean): void;
  stop(): Promise<void>;
}

export interface SinkRelay extends Relay {
  /** Returns the address from which a message has come, if it has arrived. */
  sourceOf(messageId: string): string | undefined;
}

/** Starts Postfix's smtp-sink at the client's address, which writes each message into a file. */
export async function startRelay(lab: Lab, address: string = clientAddress): Promise<SinkRelay> {
  const folder = mkdtempSync(join(tmpdir(), "soak-relay-"));
  chmodSync(folder, 0o777);
  const [host, table] = isIPv6(address) ? [`[${address}]`, "tcp6"] : [address, "tcp"];
  const sink = `/usr/sbin/smtp-sink -u nobody -d /mnt/message. '${host}:${relayPort}' 100`;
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
  const relay: SinkRelay = {
    arrived: () =>
      readdirSync(folder).flatMap(
        (name) =>
          /^Message-ID: (\S+)$[^]*^A test message\.$/m.exec(readFileSync(join(folder, name), "utf8"))?.[1] ?? [],
      ),
    sourceOf: (messageId) =>
      readdirSync(folder)
        .map((name) => readFileSync(join(folder, name), "utf8"))
        .find((text) => text.includes(messageId))
        ?.match(/^X-Client-Addr: (?:ipv6:)?(\S+)/im)?.[1],
    freeze: (isFrozen) => void child.kill(isFrozen ? "SIGSTOP" : "SIGCONT"),
    async stop() {
      child.kill("SIGKILL");
      await closed;
      rmSync(folder, { recursive: true });
    },
  };
  const listens = (): Promise<string | undefined> =>
    Promise.resolve(
      listeningPorts(readFileSync(`/proc/${String(child.pid)}/net/${table}`, "utf8")).has(relayPort)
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

/** Waits until the messages have arrived, and returns those that have not within the time. */
export async function missingAfter(relay: Relay, messageIds: readonly string[], timeoutMs: number): Promise<string[]> {
  let missing = [...messageIds];
  const look = (): Promise<string | undefined> => {
    const arrived = new Set(relay.arrived());
    missing = missing.filter((id) => !arrived.has(id));
    return Promise.resolve(missing.length > 0 ? `${missing.length} are missing` : undefined);
  };
  await waitUntil("the messages to arrive", look, { timeoutMs, intervalMs: 500 }).catch(() => undefined);
  return missing;
}
