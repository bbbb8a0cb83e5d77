/** A real Postfix outside of the nodes that relays a backlog to the floating address, and so reuses its connections. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { basePath, inNamespace, type Lab } from "../../lab";
import { waitUntil } from "../../lab/wait";

export interface SenderOptions {
  /** The recipient of each message in turn. The last one gets all further messages. */
  readonly recipients: readonly string[];
  readonly connections: number;
  /** How many messages are kept in the queue. */
  readonly backlog: number;
  /** Default: messages are added until `finish`. */
  readonly total?: number;
  /** Whether it demands STARTTLS, and reuses those connections too. */
  readonly usesTls?: boolean;
}

export interface SenderOutcome {
  /** The Message-IDs. */
  readonly accepted: readonly string[];
  /** Postfix's words for each attempt that has deferred or bounced a message. */
  readonly failures: readonly string[];
  /** How many messages have had an attempt. */
  readonly tried: number;
}

export interface SendingPostfix {
  /** Waits until a message has been sent over a cached connection. */
  reuses(): Promise<void>;
  /** Waits until each message has been tried. */
  finish(): Promise<void>;
  outcome(): SenderOutcome;
  stop(): Promise<void>;
}

/** The cache of connections and the timeout of a new one have their defaults. */
const mainCf = (lab: Lab, connections: number): string => `compatibility_level = 3.6
myhostname = sender.lab.example
mydestination =
alias_maps =
local_recipient_maps =
inet_protocols = ipv4
queue_directory = /mnt/queue
data_directory = /mnt/data
maillog_file = /mnt/log
maillog_file_prefixes = /mnt
enable_long_queue_ids = yes
in_flow_delay = 0
smtpd_relay_restrictions = check_client_access static:OK, reject
relayhost = [${lab.floatingAddress}]
smtp_dns_support_level = disabled
smtp_destination_concurrency_limit = ${connections}
smtp_data_done_timeout = 60s
`;

const tlsParameters = `smtp_tls_security_level = encrypt
smtp_tls_connection_reuse = yes
`;

const masterCf = `feed unix n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
flush unix n - n - 0 flush
proxymap unix - - n - - proxymap
smtp unix - - n - - smtp
error unix - - n - - error
retry unix - - n - - error
anvil unix - - n - 1 anvil
scache unix - - n - 1 scache
tlsmgr unix - - n 1000? 1 tlsmgr
tlsproxy unix - - n - 0 tlsproxy
postlog unix-dgram n - n - 1 postlogd
`;

/** $1 is the sender's folder, and $2 the lab's image, which stays unchanged. */
const startScript = `folder=$1 image=$2
shift 2
mount --bind -o ro "$image" "$image"
mount --rbind /dev "$image/dev"
mount --bind "$folder" "$image/mnt"
mount --bind "$folder/etc" "$image/etc/postfix"
chroot "$image" sh -ec 'mkdir -p /mnt/queue/pid; cd /mnt/queue
  install -d -o postfix ../data active bounce corrupt defer deferred flush hold incoming maildrop private public saved trace'
exec chroot "$image" "$@"`;

function parseLog(log: string): SenderOutcome {
  const messageIds = new Map(
    [...log.matchAll(/: (\w+): message-id=(<\S+@soak\.lab\.example>)/g)].map(([, id, messageId]) => [id, messageId!]),
  );
  const attempts = [...log.matchAll(/: (\w+): to=<.*?, status=(.*)\n/g)].flatMap(([, id, status = ""]) => {
    const messageId = messageIds.get(id);
    return messageId === undefined ? [] : [{ messageId, status, isSent: status.startsWith("sent ") }];
  });
  return {
    accepted: attempts.filter(({ isSent }) => isSent).map(({ messageId }) => messageId),
    failures: attempts.filter(({ isSent }) => !isSent).map(({ status }) => status),
    tried: new Set(attempts.map(({ messageId }) => messageId)).size,
  };
}

export function startSendingPostfix(
  lab: Lab,
  { recipients, connections, backlog, total = 0, usesTls = false }: SenderOptions,
): SendingPostfix {
  const folder = mkdtempSync(join(tmpdir(), "soak-sender-"));
  chmodSync(folder, 0o755);
  mkdirSync(join(folder, "etc"));
  const main = mainCf(lab, connections) + (usesTls ? tlsParameters : "");
  const files = { "etc/main.cf": main, "etc/master.cf": masterCf, log: "", submitted: "" };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const read = (name: keyof typeof files): string => readFileSync(join(folder, name), "utf8");
  const script = readFileSync(join(__dirname, "sendingPostfix.py"), "utf8");
  const args = [randomBytes(4).toString("hex"), backlog, total, ...recipients].map(String);
  // The script is the first process of a PID namespace, so all of Postfix ends with it.
  const isolated = ["unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", startScript, "sh"];
  const python = ["/usr/bin/python3", "-IBc", script, ...args];
  const [program = "", ...argv] = inNamespace(lab.namespace, [...isolated, folder, basePath(lab.suite), ...python]);
  const child = spawn(program, argv, { stdio: ["pipe", "ignore", "inherit"] });
  const closed = once(child, "close");
  const outcome = (): SenderOutcome => parseLog(read("log"));
  const waitFor = (what: string, isDone: () => boolean): Promise<void> =>
    waitUntil(
      `the sending Postfix to ${what}`,
      () => Promise.resolve(isDone() ? undefined : `its log ends with: ${read("log").slice(-500)}`),
      { timeoutMs: 180_000, intervalMs: 200 },
    );
  return {
    outcome,
    reuses: () => waitFor("reuse a connection", () => read("log").includes(" conn_use=")),
    finish() {
      writeFileSync(join(folder, "finish"), "");
      return waitFor("try each message", () => read("submitted") === String(outcome().tried));
    },
    async stop() {
      child.kill("SIGKILL");
      await closed;
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}
