/**
 * The pool of ssh connections. It opens one connection per host and set of credentials, and caches connection failures.
 */
import type { Connection } from "../common/connection";
import { PacemakerError, type ErrorKind } from "../common/errors";
import { DEFAULT_SSH_TIMEOUTS, type SshTimeouts } from "./timeouts";
import { loginOverSsh, type SshClient } from "./client";
import { createWarningLogger } from "./debug";
import { connectionCacheKey, endpointOf, passwordCacheKey, type Endpoint } from "./endpoint";
import type { Host } from "./exec";
import { DroppedError } from "./failures";
import { AllFailedError, firstSuccessful } from "./hedge";
import { hostKeyAlgorithms, keyTypeOfBlob } from "./hostKey";
import { loadSshCredentials, type SshCredentials } from "./identity";
import { createPooledLink, type PooledLink } from "./link";
import { createPasswordGuard, type PasswordGuard } from "./passwords";
import { fetchHostKey } from "./presentedKeys";
import { createHostExec } from "./run";
import { loadHostTrust, mayHaveOtherPinnedKey, createHostKeyVerifier, type HostKeyVerifier } from "./trust";
import { openJumpWire, SilentJumpError, openTcpWire, type Wire } from "./wire";

export interface Pool {
  /**
   * Returns a handle for running commands on a node. Connects first, unless the pool already has a connection to it.
   */
  openHost(connection: Connection, address: string): Promise<Host>;
  /** Returns the public key line of the key that a host presents, without verifying it and without logging in. */
  presentedKey(connection: Connection, address: string): Promise<string>;
  /** Opens a byte stream to an ssh server, through the connection's jump host if it has one. */
  wireTo(connection: Connection, endpoint: Endpoint): Promise<Wire>;
  /** Closes every connection, and clears the cached failures and password results. */
  closeAll(): Promise<void>;
  /**
   * From now on, runs read-only commands in one `ReadSession` per connection, including the connections that are
   * already open. This is meant for previews, which read a lot and change nothing. An update needs the connection's
   * channels for its changes as well.
   */
  readInSessions(): void;
}

interface PoolEntry {
  /** The connection attempt. After a failure, this promise is rejected with the cached error. */
  link: Promise<PooledLink>;
  /** Set while the connection is established. */
  established?: PooledLink;
  /** Set if connecting failed or the host stopped responding. `at` is a `performance.now()` time. */
  failed?: { at: number; isPermanent: boolean };
}

/**
 * Errors that stay cached until the pool is closed. Retrying a refused login could lock the account, and retrying a
 * rejected host key would only find the same key.
 */
const PERMANENT_ERROR_KINDS: readonly ErrorKind[] = ["auth", "trust"];

/** Creates an empty pool. Idle connections do not keep the process alive. */
export function createPool(timeouts: SshTimeouts = DEFAULT_SSH_TIMEOUTS): Pool {
  const entries = new Map<string, PoolEntry>();
  const passwordGuards = new Map<string, PasswordGuard>();
  const warnOnce = createWarningLogger();
  let readSessionsEnabled = false;

  // Returns the pooled connection to a host, and connects if there is none. Rejects with the cached error of a recent
  // failure.
  function acquire(connection: Connection, address: string): Promise<PooledLink> {
    const key = connectionCacheKey(connection, address);
    const existing = entries.get(key);
    if (existing && isEntryValid(existing, connection, address)) return existing.link;

    const entry: PoolEntry = { link: connect(connection, address) };
    entries.set(key, entry);
    entry.link.then(
      (link) => {
        entry.established = link;
        link.client.onUnresponsive = () => {
          // Do not cache the failure for a host behind a jump host: it may be the jump host that stopped responding.
          if (!connection.proxy) cacheFailure(entry, unresponsiveHostError(link));
        };
      },
      (error: unknown) => cacheFailure(entry, error),
    );
    return entry.link;
  }

  function cacheFailure(entry: PoolEntry, error: unknown): void {
    const isPermanent = error instanceof PacemakerError && PERMANENT_ERROR_KINDS.includes(error.kind);
    entry.failed = { at: performance.now(), isPermanent };
    delete entry.established;
    entry.link = Promise.reject(error as Error);
    entry.link.catch(() => undefined);
  }

  // Whether the entry is still valid: its connection is opening or usable, or its cached failure has not expired.
  function isEntryValid(entry: PoolEntry, connection: Connection, address: string): boolean {
    if (!entry.failed) return !entry.established?.isRetired();
    if (entry.failed.isPermanent) return true;
    const cacheDurationMs = connection.hosts.some(
      (otherAddress) => otherAddress !== address && isConnected(connection, otherAddress),
    )
      ? timeouts.failure
      : timeouts.failureAlone;
    return performance.now() - entry.failed.at < cacheDurationMs;
  }

  function isConnected(connection: Connection, address: string): boolean {
    const link = entries.get(connectionCacheKey(connection, address))?.established;
    return link !== undefined && !link.isRetired();
  }

  // Loads the credentials and the trusted host keys, and connects to the host.
  async function connect(connection: Connection, address: string): Promise<PooledLink> {
    const endpoint = endpointOf(connection, address);
    const identity = loadSshCredentials(connection, endpoint);
    const trust = loadHostTrust(connection, endpoint);
    const rejectedKeyTypes: string[] = [];
    let firstMismatch: PacemakerError | undefined;
    // A pinned fingerprint does not tell the key's type. If the presented key matches no pin, reconnect and ask for a
    // key of another type. In all other cases this loop runs once.
    for (;;) {
      let presentedKey: Buffer | undefined;
      const { algorithms, verify } = createHostKeyVerifier(trust, endpoint, warnOnce, rejectedKeyTypes);
      const recordingVerifier = { algorithms, verify: (key: Buffer) => verify((presentedKey = key)) };
      try {
        return await connectWithRetry(connection, endpoint, identity, recordingVerifier);
      } catch (error) {
        if (!(error instanceof PacemakerError)) throw error;
        // The key exchange failed because the host has no key of the remaining types. Report the first mismatch.
        if (firstMismatch && error.kind === "configuration") throw firstMismatch;
        const type = presentedKey && keyTypeOfBlob(presentedKey);
        const isLastAttempt =
          !presentedKey ||
          !type ||
          rejectedKeyTypes.includes(type) ||
          !mayHaveOtherPinnedKey(trust, presentedKey) ||
          hostKeyAlgorithms([], [...rejectedKeyTypes, type]).length === 0;
        if (isLastAttempt) throw error.kind === "trust" ? (firstMismatch ?? error) : error;
        firstMismatch ??= error;
        rejectedKeyTypes.push(type);
      }
    }
  }

  // Connects and logs in. Retries if sshd drops the connection before its banner, as it does when MaxStartups is
  // exceeded.
  async function connectWithRetry(
    connection: Connection,
    endpoint: Endpoint,
    identity: SshCredentials,
    verifier: HostKeyVerifier,
  ): Promise<PooledLink> {
    for (let attempt = 0; ; attempt++) {
      try {
        const client = await loginOverSsh(
          await wireTo(connection, endpoint),
          endpoint,
          identity,
          verifier,
          timeouts,
          getPasswordGuard(connection),
        );
        client.unref();
        return createPooledLink(client, () => readSessionsEnabled);
      } catch (error) {
        const delayMs = timeouts.reconnectDelays[attempt];
        if (!(error instanceof DroppedError) || delayMs === undefined) throw error;
        // The random jitter keeps connections that were dropped together from retrying together.
        await sleep(delayMs * (0.5 + Math.random()));
      }
    }
  }

  function getPasswordGuard(connection: Connection): PasswordGuard {
    const key = passwordCacheKey(connection);
    let guard = passwordGuards.get(key);
    if (!guard) passwordGuards.set(key, (guard = createPasswordGuard(timeouts.headStart)));
    return guard;
  }

  /** Opens a byte stream to a host: a direct TCP connection, or a tunnel through the first jump host that responds. */
  async function wireTo({ proxy }: Connection, endpoint: Endpoint): Promise<Wire> {
    if (!proxy) return openTcpWire(endpoint, timeouts);
    for (let hosts = proxy.hosts; ;) {
      const jump = await acquireJumpHost(proxy, hosts);
      try {
        return await openJumpWire(jump, endpoint, timeouts, hosts.length > 1);
      } catch (error) {
        if (!(error instanceof SilentJumpError)) throw error;
        // Try the other jump hosts. The unresponsive one stays open for its current users until its keepalives fail.
        hosts = hosts.filter((host) => host !== jump.endpoint.host);
      }
    }
  }

  /** Returns the connection to the first jump host that responds. */
  async function acquireJumpHost(proxy: Connection, hosts: readonly string[]): Promise<SshClient> {
    try {
      const link = await firstSuccessful(
        hosts,
        timeouts.headStart,
        (address) => acquire(proxy, address),
        (error) => !(error instanceof PacemakerError && error.kind === "connect"),
      );
      return link.client;
    } catch (error) {
      if (error instanceof PacemakerError)
        throw new PacemakerError(error.kind, `jump host ${error.message}`, error.host);
      if (!(error instanceof AllFailedError)) throw error;
      const errors = error.errors as PacemakerError[];
      const messages = errors.map((hostError) => hostError.message).join("\n");
      throw new PacemakerError("connect", `no jump host can be reached: ${messages}`, errors[0]?.host);
    }
  }

  async function openHost(connection: Connection, address: string): Promise<Host> {
    await acquire(connection, address);
    return {
      address,
      label: endpointOf(connection, address).label,
      exec: createHostExec(connection, () => acquire(connection, address), timeouts),
    };
  }

  async function presentedKey(connection: Connection, address: string): Promise<string> {
    const endpoint = endpointOf(connection, address);
    const openWire = () => wireTo(connection, endpoint);
    return (await fetchHostKey(endpoint, timeouts, openWire)).line;
  }

  async function closeAll(): Promise<void> {
    const openEntries = [...entries.values()];
    entries.clear();
    passwordGuards.clear();
    const links = await Promise.all(openEntries.map(({ link }) => link.catch(() => undefined)));
    // Close in reverse order of opening, so that tunneled connections close before their jump host's connection.
    for (const link of links.reverse()) await link?.client.end();
  }

  function readInSessions(): void {
    readSessionsEnabled = true;
  }

  return { openHost, presentedKey, wireTo, closeAll, readInSessions };
}

/** Builds the error that is cached for a host that stopped responding. */
function unresponsiveHostError({ client: { endpoint, cause = "" } }: PooledLink): PacemakerError {
  return new PacemakerError(
    "connect",
    `${endpoint.label}: the connection stopped responding: ${cause}. Is the node up and reachable?`,
    endpoint.host,
  );
}

function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
