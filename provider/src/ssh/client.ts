/** Logs in to an ssh server with the ssh2 library, and monitors the connection with keepalives. */
import { Client as Ssh, type AnyAuthMethod, type AuthHandlerMiddleware, type ConnectConfig } from "ssh2";
import type { PacemakerError } from "../common/errors";
import type { SshTimeouts } from "./timeouts";
import type { Endpoint } from "./endpoint";
import { closedDuringLoginError, toLoginError, loginTimeoutError, type SshError, type LoginStage } from "./failures";
import { createLoginSteps, type SshCredentials, type LoginRecord } from "./identity";
import { createPasswordGuard, type PasswordGuard } from "./passwords";
import type { HostKeyVerifier } from "./trust";
import type { Duplex } from "node:stream";
import { withTimeoutFallback } from "../common/promises";

/** The byte stream that carries an ssh connection. It keeps the process alive until `unref` is called. */
export interface Wire {
  stream: Duplex;
  ref(): void;
  unref(): void;
}

/** An authenticated ssh connection. */
export interface SshClient {
  readonly endpoint: Endpoint;
  readonly ssh: Ssh;
  /** Whether the connection can no longer run commands. A closed client never reopens. */
  closed: boolean;
  /** Why the connection closed, as text for error messages, if the cause is known. */
  cause: string | undefined;
  /** The `performance.now()` time at which data last arrived from the server. */
  lastReceivedAt: number;
  /** Whether the connection was aborted because the host stopped responding. A new connection would hang as well. */
  isUnresponsive: boolean;
  /** Called once if the connection is aborted because the host stopped responding. */
  onUnresponsive: (() => void) | undefined;
  /**
   * Sends a keepalive request. `onReply` is called when the server replies, and never if the connection closes first.
   */
  ping(onReply?: () => void): void;
  /**
   * Destroys the connection immediately, because the server no longer responds.
   *
   * @param wasSuspended whether the local machine was suspended. The host is then not marked as unresponsive, because a
   *   new connection may work.
   */
  abort(cause: string, wasSuspended?: boolean): void;
  /** Keeps the process alive until a matching `unref` call. A new client starts with one reference. */
  ref(): void;
  unref(): void;
  /** Disconnects cleanly, and resolves once the connection is closed. */
  end(): Promise<void>;
}

/**
 * ssh2 prefers group exchange to the fixed Diffie-Hellman groups. With group exchange, Node tests the server's prime,
 * which blocks the whole process, for more than a minute if the prime is large. ssh2 applies `remove` and then `append`
 * to its default list, which moves group exchange to the end.
 */
const groupExchange = "diffie-hellman-group-exchange-sha256";
const fixedGroupsFirst = { remove: [groupExchange], append: [groupExchange] };

/** Verifies the host key and authenticates over an open byte stream. Destroys the stream if the login fails. */
export function loginOverSsh(
  wire: Wire,
  endpoint: Endpoint,
  identity: SshCredentials,
  verifier: HostKeyVerifier,
  timeouts: SshTimeouts,
  passwordGuard: PasswordGuard = createPasswordGuard(0),
): Promise<SshClient> {
  return new Promise((resolve, reject) => {
    const ssh = new Ssh();
    const client = createClient(ssh, wire, endpoint, timeouts);
    const record: LoginRecord = { tried: [], allowed: [] };
    const steps = createLoginSteps(identity, endpoint, record, passwordGuard);
    const notes: string[] = [];
    let stage: LoginStage = "banner";
    let bannerText = "";
    let hostKeyError: PacemakerError | undefined;
    let settled = false;

    const fail = (error: PacemakerError) => {
      if (settled) return;
      settled = true;
      clearTimeout(timer);
      client.closed = true;
      // Any `auth` error counts as a refused password, because a server may disconnect or demand a password change
      // instead of refusing the attempt.
      if (error.kind === "auth") steps.refused();
      else steps.undecided();
      reject(error);
      wire.stream.destroy();
      wire.unref();
    };
    const timer = setTimeout(() => fail(loginTimeoutError(endpoint, stage, timeouts, record)), timeouts.ready);

    // Never remove this listener: ssh2 can emit errors after the login has ended, and several errors for one cause.
    ssh.on("error", (error: SshError) => {
      client.cause ??= error.message;
      if (error.level === "agent" || /^Error signing/.test(error.message)) {
        notes.push(error.level === "agent" ? `the ssh agent: ${error.message}` : error.message);
      } else {
        fail(hostKeyError ?? toLoginError(endpoint, stage, error, { record, notes, bannerText }));
      }
    });
    // Some servers close the connection without reporting an error.
    ssh.on("close", () => fail(hostKeyError ?? closedDuringLoginError(endpoint, stage, bannerText)));
    ssh.once("handshake", () => (stage = "authentication"));
    ssh.on("change password", () => {
      notes.push("the password has expired");
      fail(
        toLoginError(endpoint, stage, Object.assign(new Error(), { level: "client-authentication" }), {
          record,
          notes,
          bannerText,
        }),
      );
    });
    ssh.once("ready", () => {
      if (settled) return;
      settled = true;
      clearTimeout(timer);
      steps.accepted();
      startKeepalive(client, timeouts);
      resolve(client);
    });

    const verify = (key: Buffer): boolean => {
      const verdict = verifier.verify(key);
      if (verdict !== "accepted") hostKeyError = verdict;
      // ssh2 accepts the key unless the callback returns exactly `false`.
      return verdict === "accepted";
    };

    const config: ConnectConfig = {
      sock: wire.stream as NonNullable<ConnectConfig["sock"]>,
      username: endpoint.user,
      hostVerifier: verify,
      algorithms: { kex: fixedGroupsFirst as never, serverHostKey: verifier.algorithms as never },
      // The cast is needed because ssh2's types omit the answer `false` and the null arguments of the first call.
      authHandler: ((
        methodsLeft: string[] | null,
        partialSuccess: boolean | null,
        answer: (method: AnyAuthMethod | false) => void,
      ) => {
        void steps.next(methodsLeft, partialSuccess).then((method) => {
          if (!settled) answer(method);
        });
      }) as unknown as AuthHandlerMiddleware,
      // Disable ssh2's timers, which would keep the process alive. This file implements both timeouts itself.
      readyTimeout: 0,
      keepaliveInterval: 0,
    };
    try {
      ssh.connect(config);
    } catch (error) {
      fail(toLoginError(endpoint, stage, error as SshError, { record, notes, bannerText }));
      return;
    }
    // Add this listener only after `connect`, which pauses the stream. Otherwise it would consume bytes before ssh2
    // reads them.
    wire.stream.on("data", (chunk: Buffer) => {
      client.lastReceivedAt = performance.now();
      if (stage !== "banner") return;
      bannerText = (bannerText + chunk.toString("latin1")).slice(0, 4096);
      if (/^SSH-/m.test(bannerText)) stage = "key exchange";
    });
  });
}

/** Wraps an ssh2 client, which has not connected yet, and its byte stream as an `SshClient`. */
function createClient(ssh: Ssh, wire: Wire, endpoint: Endpoint, timeouts: SshTimeouts): SshClient {
  let refCount = 1;
  const closed = new Promise<void>((resolve) => {
    ssh.on("close", () => {
      client.closed = true;
      resolve();
    });
    ssh.on("end", () => (client.closed = true));
  });
  const client: SshClient = {
    endpoint,
    ssh,
    closed: false,
    cause: undefined,
    lastReceivedAt: performance.now(),
    isUnresponsive: false,
    onUnresponsive: undefined,
    ping(onReply) {
      try {
        // Cancel a port forwarding that does not exist. This request has no effect, and every server must reply to it.
        ssh.unforwardIn("", 0, () => {
          if (!client.closed) onReply?.();
        });
      } catch {
        // The connection has closed in the meantime, and ssh2 will emit "close".
      }
    },
    abort(cause, wasSuspended = false) {
      if (client.closed) return;
      client.cause = cause;
      client.isUnresponsive = !wasSuspended;
      client.closed = true;
      if (!wasSuspended) client.onUnresponsive?.();
      wire.stream.destroy();
    },
    ref() {
      if (refCount++ === 0) wire.ref();
    },
    unref() {
      if (--refCount === 0) wire.unref();
    },
    async end() {
      client.closed = true;
      client.ref();
      ssh.end();
      await withTimeoutFallback(timeouts.close, closed, () => void wire.stream.destroy());
      client.unref();
    },
  };
  return client;
}

/**
 * If two keepalive ticks are more than this many intervals apart, the local machine is assumed to have been suspended.
 */
const suspendThresholdIntervals = 5;

/**
 * Sends keepalives, also while the connection is idle, and aborts the connection after three go unanswered. Any
 * received byte counts as an answer. ssh2's own keepalive is not used, because its timer would keep the process alive.
 */
function startKeepalive(client: SshClient, timeouts: SshTimeouts): void {
  let unanswered = 0;
  let firstUnansweredAt = performance.now();
  // Detect a suspend of the local machine by the wall clock. During a suspend, timers stop and the network drops idle
  // connections.
  let lastTickAt = Date.now();
  let wasSuspended = false;
  const timer = setInterval(() => {
    if (client.lastReceivedAt > firstUnansweredAt) {
      unanswered = 0;
      wasSuspended = false;
    }
    const now = Date.now();
    wasSuspended ||= now - lastTickAt > suspendThresholdIntervals * timeouts.keepalive;
    lastTickAt = now;
    if (unanswered >= 3) {
      client.abort("three keepalives were not answered", wasSuspended);
      return;
    }
    // Record the time of the first unanswered keepalive only. Any data received after that time resets the count.
    if (unanswered === 0) firstUnansweredAt = performance.now();
    unanswered++;
    client.ping();
  }, timeouts.keepalive);
  timer.unref();
  client.ssh.once("close", () => clearInterval(timer));
}
