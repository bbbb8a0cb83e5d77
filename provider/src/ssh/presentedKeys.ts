/** Fetches a host's public key without logging in, like ssh-keyscan. */
import { PacemakerError } from "../common/errors";
import { DEFAULT_SSH_TIMEOUTS, type SshTimeouts } from "./timeouts";
import { loginOverSsh, type Wire } from "./client";
import type { Endpoint } from "./endpoint";
import { hostKeyAlgorithms, keyFingerprint, formatPublicKeyLine, keyTypeOfBlob } from "./hostKey";
import { openTcpWire } from "./route";

/** The key that a host presented. It has not been verified. */
export interface PresentedKey {
  readonly type: string;
  /** The public key line, such as "ssh-ed25519 AAAA...", in the format that `hostKeys` accepts. */
  readonly line: string;
  readonly fingerprint: string;
}

/**
 * Fetches the host's key of the type that a login would prefer. The connection is closed during the key exchange, so no
 * user name and no credentials are sent.
 *
 * @throws PacemakerError (connect or configuration) if the host is unreachable or presents no usable key.
 */
export async function fetchHostKey(
  endpoint: Endpoint,
  timeouts: SshTimeouts = DEFAULT_SSH_TIMEOUTS,
  openWire: () => Promise<Wire> = () => openTcpWire(endpoint, timeouts),
): Promise<PresentedKey> {
  let keyBlob: Buffer | undefined;
  // Reject every key with this sentinel error, so that the login stops after the key is received.
  const keyReceived = new PacemakerError("trust", "the key has been seen");
  const verify = (key: Buffer): PacemakerError => {
    keyBlob = key;
    return keyReceived;
  };
  const wire = await openWire();
  try {
    const algorithms = hostKeyAlgorithms([]);
    await loginOverSsh(wire, endpoint, {}, { algorithms, verify }, timeouts);
  } catch (error) {
    if (error !== keyReceived) throw error;
  }
  const type = keyBlob && keyTypeOfBlob(keyBlob);
  if (!keyBlob || !type)
    throw new PacemakerError(
      "configuration",
      `${endpoint.label}: the host presented no key that can be read.`,
      endpoint.host,
    );
  return { type, line: formatPublicKeyLine({ type, blob: keyBlob }), fingerprint: keyFingerprint(keyBlob) };
}
