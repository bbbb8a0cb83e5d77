/**
 * The drill's client. It connects to an address repeatedly, keeps an SMTP session open, and optionally sends test
 * messages.
 */
import { connect, type Socket } from "node:net";
import type { ClientProbe } from "./outage";

/** The time between two connection attempts. */
const probeIntervalMs = 20;
/**
 * How long an attempt may take, and how long a held session may be silent. The kernel accepts connections for a hung
 * service, so up to `replyTimeoutMs / probeIntervalMs` attempts can be open at once.
 */
const replyTimeoutMs = 2000;

/**
 * How long each held session lasts before a new one replaces it. If Postfix's master is killed, the session's smtpd
 * keeps running, and systemd reports the service as active until it exits. An endless session would delay the measured
 * failover.
 */
const heldSessionMs = 3000;

/** How often the drill opens a connection that waits up to `patienceMs` for its answer, as a sending MTA does. */
const patientIntervalMs = 200;
/** How long a sending Postfix waits for a connection (smtp_connect_timeout). */
const patienceMs = 30_000;

export interface SentMail {
  readonly messageId: string;
  /** The id of the message in the server's queue, if it was accepted. */
  readonly queueId?: string;
  readonly outcome: "accepted" | "refused" | "unanswered";
}

export interface DrillClientOptions {
  readonly ip: string;
  readonly port: number;
  /** Whether an attempt succeeds only on an SMTP greeting. If false, a TCP connection is enough. */
  readonly greets: boolean;
  readonly mail?: {
    readonly to: string;
    readonly from: string;
    readonly count: number;
    /** The pause between two messages, in milliseconds. */
    readonly every: number;
  };
}

export interface DrillClient {
  readonly probes: readonly ClientProbe[];
  readonly mails: readonly SentMail[];
  /** Returns how many held sessions were broken off or went silent. */
  resets(): number;
  /** Returns how many attempts were refused. */
  refusals(): number;
  /** Returns the longest time that a patient connection has waited for its answer, or for its failure. */
  longestWaitMs(): number;
  /** Returns how many attempts succeeded that began at or after `since`, in milliseconds since the epoch. */
  served(since: number): number;
  /** Sends no further test message, and waits for the outcome of the current one. The attempts continue. */
  finishMail(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * Starts the client, which runs until `stop` is called. `drillId` makes the Message-IDs of the test messages unique.
 */
export function startDrillClient(options: DrillClientOptions, drillId: string): DrillClient {
  const probes: ClientProbe[] = [];
  const mails: SentMail[] = [];
  let resets = 0;
  let refusals = 0;
  let longestWaitMs = 0;
  let isStopped = false;
  let isMailFinished = false;
  const sockets = new Set<Socket>();
  const openSocket = (): Socket => {
    const socket = connect(options.port, options.ip);
    sockets.add(socket);
    socket.setEncoding("utf8");
    socket.on("error", () => socket.destroy());
    socket.on("close", () => sockets.delete(socket));
    return socket;
  };
  const onAnswer = (socket: Socket, listener: () => void): void => {
    if (options.greets)
      socket.on("data", (text: string) => {
        if (text.startsWith("220")) listener();
      });
    else socket.on("connect", listener);
  };
  const probe = (): void => {
    const began = Date.now();
    const socket = openSocket();
    let isRecorded = false;
    const recordResult = (ok: boolean): void => {
      // An attempt that the end of the client cuts short has not failed.
      if (isRecorded || isStopped) return;
      isRecorded = true;
      probes.push({ began, ended: Date.now(), ok });
      if (ok) socket.end(options.greets ? "QUIT\r\n" : "");
    };
    // The timeout also closes a connection whose service hangs after its greeting.
    const deadline = setTimeout(() => socket.destroy(), replyTimeoutMs);
    onAnswer(socket, () => recordResult(true));
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED") refusals += 1;
    });
    socket.on("close", () => {
      clearTimeout(deadline);
      recordResult(false);
    });
  };
  const waitPatiently = (): void => {
    const began = Date.now();
    const socket = openSocket();
    let isWaiting = true;
    const endWait = (): void => {
      if (isWaiting) longestWaitMs = Math.max(longestWaitMs, Date.now() - began);
      isWaiting = false;
    };
    const deadline = setTimeout(() => socket.destroy(), patienceMs);
    onAnswer(socket, () => {
      endWait();
      socket.end(options.greets ? "QUIT\r\n" : "");
    });
    socket.on("close", () => {
      clearTimeout(deadline);
      endWait();
    });
  };
  // Keeps one SMTP session open with NOOP commands, and counts a reset if the server drops it or stops replying.
  const holdSession = (): void => {
    if (isStopped) return;
    const socket = openSocket();
    let hasReplied = false;
    let isQuitting = false;
    let hasSuccessor = false;
    let rotationTimer = setTimeout(() => {
      // Open the next session before this one closes, so that a session is open at all times.
      hasSuccessor = true;
      holdSession();
      rotationTimer = setTimeout(() => {
        isQuitting = true;
        socket.end("QUIT\r\n");
      }, 500);
    }, heldSessionMs);
    const noopTimer = setInterval(() => {
      if (hasReplied && !isQuitting) socket.write("NOOP\r\n");
    }, 250);
    // The socket's own timeout would not work here, because each NOOP that is written restarts it.
    let isSilent = false;
    const silenceTimer = setTimeout(() => {
      isSilent = true;
      socket.destroy();
    }, replyTimeoutMs);
    socket.on("data", () => {
      hasReplied = true;
      silenceTimer.refresh();
    });
    socket.on("close", () => {
      clearInterval(noopTimer);
      clearTimeout(rotationTimer);
      clearTimeout(silenceTimer);
      if (hasReplied && (isSilent || !isQuitting) && !isStopped) resets += 1;
      if (!hasSuccessor && !isStopped) setTimeout(holdSession, 100);
    });
  };
  const probeTimer = setInterval(probe, probeIntervalMs);
  const patientTimer = setInterval(waitPatiently, patientIntervalMs);
  if (options.greets) holdSession();
  const sending = options.mail && sendTestMessages(options, drillId, mails, () => isMailFinished);
  const finishMail = async (): Promise<void> => {
    isMailFinished = true;
    await sending;
  };
  return {
    probes,
    mails,
    resets: () => resets,
    refusals: () => refusals,
    longestWaitMs: () => longestWaitMs,
    served: (since) => probes.filter(({ ok, began }) => ok && began >= since).length,
    finishMail,
    async stop() {
      isStopped = true;
      clearInterval(probeTimer);
      clearInterval(patientTimer);
      await finishMail();
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function sendTestMessages(
  options: DrillClientOptions,
  drillId: string,
  mails: SentMail[],
  isStopped: () => boolean,
): Promise<void> {
  const mail = options.mail!;
  for (let index = 0; index < mail.count && !isStopped(); index++) {
    const messageId = `<${drillId}-${index}@drill.invalid>`;
    mails.push(await sendTestMessage(options, messageId));
    await new Promise((resolve) => setTimeout(resolve, mail.every));
  }
}

/** Sends one test message in its own SMTP session, without retrying, and returns the outcome. */
function sendTestMessage(options: DrillClientOptions, messageId: string): Promise<SentMail> {
  const mail = options.mail!;
  const steps = [
    "EHLO drill.invalid",
    `MAIL FROM:<${mail.from}>`,
    `RCPT TO:<${mail.to}>`,
    "DATA",
    [
      `From: <${mail.from}>`,
      `To: <${mail.to}>`,
      "Subject: failover drill",
      `Message-ID: ${messageId}`,
      `Date: ${new Date().toUTCString()}`,
      "",
      "A failover drill.",
      ".",
    ].join("\r\n"),
  ];
  return new Promise((resolve) => {
    const socket = connect(options.port, options.ip);
    let partialLine = "";
    let step = 0;
    let outcome: SentMail | undefined;
    socket.setEncoding("utf8");
    socket.setTimeout(patienceMs, () => socket.destroy());
    socket.on("error", () => socket.destroy());
    socket.on("close", () => resolve(outcome ?? { messageId, outcome: "unanswered" }));
    socket.on("data", (text: string) => {
      const lines = (partialLine + text).split("\r\n");
      partialLine = lines.pop() ?? "";
      for (const line of lines) {
        // Ignore the reply to QUIT, which says nothing about the message.
        if (outcome) return;
        if (/^\d{3}-/.test(line)) continue;
        if (/^[45]/.test(line)) outcome = { messageId, outcome: "refused" };
        if (/^[45]/.test(line) || step >= steps.length) {
          const [, queueId] = /queued as (\w+)/.exec(line) ?? [];
          if (/^2/.test(line))
            outcome = { messageId, outcome: "accepted", ...(queueId === undefined ? {} : { queueId }) };
          socket.end("QUIT\r\n");
          return;
        }
        socket.write(`${steps[step]}\r\n`);
        step += 1;
      }
    });
  });
}
