/**
 * The pool of ssh connections. It opens one connection per host and set of credentials, and caches connection failures.
 */
import type { Connection } from "../common/connection";
import { PacemakerError, type ErrorKind } from "../common/errors";
import { timeoutAdvice } from "../common/timeoutFactor";
import { loginOverSsh, type Wire } from "./client";
import { DEFAULT_SSH_TIMEOUTS, scaleSshTimeouts, type SshTimeouts } from "./timeouts";
import { connectionCacheKey, endpointOf, passwordCacheKey, type Endpoint } from "./endpoint";
import type { Host } from "./exec";
import { createPooledLink, type PooledLink } from "./link";
import { fetchHostKey } from "./presentedKeys";
import { openRoutedWire } from "./route";
import { createHostExec } from "./run";
import { createWarningLogger } from "./debug";
import { DroppedError } from "./failures";
import { hostKeyAlgorithms, keyTypeOfBlob } from "./hostKey";
import { createCachingKeyParser, loadSshCredentials, type SshCredentials } from "./identity";
import { createPasswordGuard, type PasswordGuard } from "./passwords";
import { loadHostTrust, mayHaveOtherPinnedKey, createHostKeyVerifier, type HostKeyVerifier } from "./trust";

/** Opens new connections for a pool. It remembers between them which passwords were accepted. */
export class Connector {
  private readonly passwordGuards = new Map<string, PasswordGuard>();
  private readonly warnOnce = createWarningLogger();
  private readonly parseKey = createCachingKeyParser();
  private readSessionsEnabled = false;

  constructor(
    private readonly timeoutsOf: (connection: Connection) => SshTimeouts,
    private readonly wireTo: (connection: Connection, endpoint: Endpoint) => Promise<Wire>,
  ) {}

  /** See `Pool.readInSessions`. */
  readInSessions(): void {
    this.readSessionsEnabled = true;
  }

  forgetPasswordResults(): void {
    this.passwordGuards.clear();
  }

  /** Loads the credentials and the trusted host keys, and connects to the host. */
  async connect(connection: Connection, address: string): Promise<PooledLink> {
    const endpoint = endpointOf(connection, address);
    const identity = loadSshCredentials(connection, endpoint, this.parseKey);
    const trust = loadHostTrust(connection, endpoint);
    const rejectedKeyTypes: string[] = [];
    let firstMismatch: PacemakerError | undefined;
    // A pinned fingerprint does not tell the key's type. If the presented key matches no pin, reconnect and ask for a
    // key of another type. In all other cases this loop runs once.
    for (;;) {
      let presentedKey: Buffer | undefined;
      const { algorithms, verify } = createHostKeyVerifier(trust, endpoint, this.warnOnce, rejectedKeyTypes);
      const recordingVerifier = { algorithms, verify: (key: Buffer) => verify((presentedKey = key)) };
      try {
        return await this.connectWithRetry(connection, endpoint, identity, recordingVerifier);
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

  /**
   * Connects and logs in. Retries if sshd drops the connection before its banner, as it does when MaxStartups is
   * exceeded.
   */
  private async connectWithRetry(
    connection: Connection,
    endpoint: Endpoint,
    identity: SshCredentials,
    verifier: HostKeyVerifier,
  ): Promise<PooledLink> {
    for (let attempt = 0; ; attempt++) {
      try {
        const client = await loginOverSsh(
          await this.wireTo(connection, endpoint),
          endpoint,
          identity,
          verifier,
          this.timeoutsOf(connection),
          this.getPasswordGuard(connection),
        );
        client.unref();
        return createPooledLink(client, () => this.readSessionsEnabled);
      } catch (error) {
        const delayMs = this.timeoutsOf(connection).reconnectDelays[attempt];
        if (!(error instanceof DroppedError) || delayMs === undefined) throw error;
        // The random jitter keeps connections that were dropped together from retrying together.
        await sleep(delayMs * (0.5 + Math.random()));
      }
    }
  }

  private getPasswordGuard(connection: Connection): PasswordGuard {
    const key = passwordCacheKey(connection);
    let guard = this.passwordGuards.get(key);
    if (!guard) this.passwordGuards.set(key, (guard = createPasswordGuard(this.timeoutsOf(connection).headStart)));
    return guard;
  }
}

function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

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

/** How a deployment reaches the nodes: an SSH connection pool, or a fake in tests. */
export type Transport = Pick<Pool, "openHost" | "presentedKey" | "readInSessions">;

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
  const timeoutsOf = (connection: Connection): SshTimeouts => scaleSshTimeouts(connection, timeouts);
  const connector = new Connector(timeoutsOf, wireTo);
  const links = new LinkCache(timeouts, connector);

  function wireTo(connection: Connection, endpoint: Endpoint): Promise<Wire> {
    return openRoutedWire(connection, endpoint, timeoutsOf(connection), (proxy, address) =>
      links.acquire(proxy, address),
    );
  }

  async function openHost(connection: Connection, address: string): Promise<Host> {
    await links.acquire(connection, address);
    return {
      address,
      label: endpointOf(connection, address).label,
      timeoutFactor: connection.timeoutFactor,
      exec: createHostExec(connection, () => links.acquire(connection, address), timeoutsOf(connection)),
    };
  }

  async function presentedKey(connection: Connection, address: string): Promise<string> {
    const endpoint = endpointOf(connection, address);
    const openWire = () => wireTo(connection, endpoint);
    return (await fetchHostKey(endpoint, timeoutsOf(connection), openWire)).line;
  }

  function closeAll(): Promise<void> {
    connector.forgetPasswordResults();
    return links.closeAll();
  }

  return { openHost, presentedKey, wireTo, closeAll, readInSessions: () => connector.readInSessions() };
}

/** The open connections and the recent failures, by host and set of credentials. */
class LinkCache {
  private readonly entries = new Map<string, PoolEntry>();

  constructor(
    private readonly timeouts: SshTimeouts,
    private readonly connector: Connector,
  ) {}

  /**
   * Returns the pooled connection to a host, and connects if there is none. Rejects with the cached error of a recent
   * failure.
   */
  acquire(connection: Connection, address: string): Promise<PooledLink> {
    const key = connectionCacheKey(connection, address);
    const existing = this.entries.get(key);
    if (existing && this.isEntryValid(existing, connection, address)) return existing.link;

    const entry: PoolEntry = { link: this.connector.connect(connection, address) };
    this.entries.set(key, entry);
    entry.link.then(
      (link) => {
        entry.established = link;
        link.client.onUnresponsive = () => {
          // Do not cache the failure for a host behind a jump host: it may be the jump host that stopped responding.
          if (!connection.proxy) this.cacheFailure(entry, unresponsiveHostError(link));
        };
      },
      (error: unknown) => this.cacheFailure(entry, error),
    );
    return entry.link;
  }

  private cacheFailure(entry: PoolEntry, error: unknown): void {
    const isPermanent = error instanceof PacemakerError && PERMANENT_ERROR_KINDS.includes(error.kind);
    entry.failed = { at: performance.now(), isPermanent };
    delete entry.established;
    entry.link = Promise.reject(error as Error);
    entry.link.catch(() => undefined);
  }

  /** Whether the entry is still valid: its connection is opening or usable, or its cached failure has not expired. */
  private isEntryValid(entry: PoolEntry, connection: Connection, address: string): boolean {
    if (!entry.failed) return !entry.established?.isRetired();
    if (entry.failed.isPermanent) return true;
    const cacheDurationMs = connection.hosts.some(
      (otherAddress) => otherAddress !== address && this.isConnected(connection, otherAddress),
    )
      ? this.timeouts.failure
      : this.timeouts.failureAlone;
    return performance.now() - entry.failed.at < cacheDurationMs;
  }

  private isConnected(connection: Connection, address: string): boolean {
    const link = this.entries.get(connectionCacheKey(connection, address))?.established;
    return link !== undefined && !link.isRetired();
  }

  async closeAll(): Promise<void> {
    const openEntries = [...this.entries.values()];
    this.entries.clear();
    const links = await Promise.all(openEntries.map(({ link }) => link.catch(() => undefined)));
    // Close in reverse order of opening, so that tunneled connections close before their jump host's connection.
    for (const link of links.reverse()) await link?.client.end();
  }
}

/** Builds the error that is cached for a host that stopped responding. */
function unresponsiveHostError({ client: { endpoint, cause = "" } }: PooledLink): PacemakerError {
  return new PacemakerError(
    "connect",
    `${endpoint.label}: the connection stopped responding: ${cause}. Is the node up and reachable? ${timeoutAdvice}`,
    endpoint.host,
  );
}
