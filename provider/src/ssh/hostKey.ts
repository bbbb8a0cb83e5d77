/** Parses, formats and compares ssh host keys and their fingerprints. */
import { createHash } from "node:crypto";
import { findTextProblem } from "../common/textEncoding";

/** A host's public key. `blob` is the key in ssh's wire format, and `type` is the first field of the blob. */
export interface HostKey {
  type: string;
  blob: Buffer;
}

/** An entry of the connection's `hostKeys`: a complete public key, or its SHA-256 fingerprint. */
export type HostKeyPin = { key: HostKey } | { fingerprint: string };

/** The key types that ssh2 can verify, each with its signature algorithms, in ssh2's order of preference. */
const ALGORITHMS_BY_KEY_TYPE: Readonly<Record<string, readonly string[]>> = {
  "ssh-ed25519": ["ssh-ed25519"],
  "ecdsa-sha2-nistp256": ["ecdsa-sha2-nistp256"],
  "ecdsa-sha2-nistp384": ["ecdsa-sha2-nistp384"],
  "ecdsa-sha2-nistp521": ["ecdsa-sha2-nistp521"],
  "ssh-rsa": ["rsa-sha2-512", "rsa-sha2-256", "ssh-rsa"],
};

/**
 * Returns the host key algorithms to offer. The algorithms of the known keys come first, so that the node presents a
 * key that can be compared. The others follow, so that a replaced key is reported as a key mismatch and not as "no
 * common algorithm".
 *
 * @param excludedTypes key types whose algorithms are left out
 */
export function hostKeyAlgorithms(knownTypes: readonly string[], excludedTypes: readonly string[] = []): string[] {
  const types = Object.keys(ALGORITHMS_BY_KEY_TYPE).filter((type) => !excludedTypes.includes(type));
  const known = types.filter((type) => knownTypes.includes(type));
  const others = types.filter((type) => !knownTypes.includes(type));
  return [...known, ...others].flatMap((type) => ALGORITHMS_BY_KEY_TYPE[type] ?? []);
}

/** Returns the SHA-256 fingerprint of a key, as `ssh-keygen -l` prints it. */
export function keyFingerprint(blob: Buffer): string {
  return `SHA256:${createHash("sha256").update(blob).digest("base64").replace(/=+$/, "")}`;
}

/** Returns the key type from the first field of a key blob, or undefined if that field is malformed. */
export function keyTypeOfBlob(blob: Buffer): string | undefined {
  if (blob.length < 4) return undefined;
  const length = blob.readUInt32BE(0);
  if (length === 0 || length > 64 || blob.length < 4 + length) return undefined;
  return blob.toString("latin1", 4, 4 + length);
}

/** The number of fields in the blob of each key type. The other types that sshd supports have at least two. */
const FIELD_COUNTS: Readonly<Record<string, number>> = {
  "ssh-ed25519": 2,
  "ecdsa-sha2-nistp256": 3,
  "ecdsa-sha2-nistp384": 3,
  "ecdsa-sha2-nistp521": 3,
  "ssh-rsa": 3,
  "ssh-dss": 5,
};

/**
 * Whether a key blob is complete: it has the right number of length-prefixed fields, and the last field ends with the
 * blob.
 */
function isCompleteBlob(type: string, blob: Buffer): boolean {
  let offset = 0;
  let fieldCount = 0;
  while (offset + 4 <= blob.length) {
    offset += 4 + blob.readUInt32BE(offset);
    fieldCount++;
  }
  const expectedCount = FIELD_COUNTS[type];
  return offset === blob.length && (expectedCount === undefined ? fieldCount >= 2 : fieldCount === expectedCount);
}

/**
 * Parses a key from its type and base64 text. Returns undefined if the key is malformed, truncated or of another type.
 */
export function parseHostKey(type: string, base64: string): HostKey | undefined {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(base64) || base64.length % 4 !== 0) return undefined;
  const blob = Buffer.from(base64, "base64");
  return keyTypeOfBlob(blob) === type && isCompleteBlob(type, blob) ? { type, blob } : undefined;
}

/** Formats a key as the line of a `.pub` file, without a comment. */
export function formatPublicKeyLine(key: HostKey): string {
  return `${key.type} ${key.blob.toString("base64")}`;
}

/** Parses an entry of the connection's `hostKeys`. Returns a `problem` for the user if the entry is invalid. */
export function parseHostKeyPin(text: string): HostKeyPin | { problem: string } {
  const problem = findTextProblem(text);
  if (problem !== undefined) return { problem };
  const words = text.trim().split(/\s+/);
  const [first = "", second] = words;
  if (/^SHA256:/i.test(first)) {
    return words.length === 1 && /^SHA256:[A-Za-z0-9+/]{43}=?$/.test(first)
      ? { fingerprint: first.replace(/=$/, "") }
      : { problem: 'a fingerprint is "SHA256:" and 43 characters, as `ssh-keygen -lf` prints it' };
  }
  if (/^(MD5:)?([0-9a-f]{2}:){15}[0-9a-f]{2}$/i.test(first)) {
    return { problem: "an MD5 fingerprint is not secure enough; give the SHA256 fingerprint or the public key line" };
  }
  if (first.startsWith("-----BEGIN")) {
    return {
      problem: 'this is not a public key line such as "ssh-ed25519 AAAA..."; a private key does not belong here',
    };
  }
  if (first.startsWith("sk-")) {
    return { problem: "is a FIDO security key (sk-), which is not supported; give the host's Ed25519, EC or RSA key" };
  }
  if (!(first in ALGORITHMS_BY_KEY_TYPE)) {
    return second !== undefined && second in ALGORITHMS_BY_KEY_TYPE
      ? { problem: 'give the key line without the host in front: "ssh-ed25519 AAAA..."' }
      : { problem: 'must be a public key line such as "ssh-ed25519 AAAA..." or a fingerprint such as "SHA256:..."' };
  }
  const key = second === undefined ? undefined : parseHostKey(first, second);
  return key ? { key } : { problem: `the text after ${first} is not a complete key of that type` };
}

/** Whether the key that the host presented matches the pinned key or fingerprint. */
export function pinMatches(pin: HostKeyPin, presentedKey: Buffer): boolean {
  return "key" in pin ? pin.key.blob.equals(presentedKey) : pin.fingerprint === keyFingerprint(presentedKey);
}
