/** Connects to one host: verifies its key, logs in, and retries if sshd drops the connection. */
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import type { SshTimeouts } from "./timeouts";
import { loginOverSsh, type Wire } from "./client";
import { createWarningLogger } from "./debug";
import { endpointOf, passwordCacheKey, type Endpoint } from "./endpoint";
import { DroppedError } from "./failures";
import { hostKeyAlgorithms, keyTypeOfBlob } from "./hostKey";
import { createCachingKeyParser, loadSshCredentials, type SshCredentials } from "./identity";
import { createPooledLink, type PooledLink } from "./link";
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
