/** Recognizes the keys that ssh2 cannot log in with, so that messages can name them. */
import { keyType } from "./hostKey";

export type UnsupportedKey =
  | { readonly kind: "security key"; readonly type: string }
  | { readonly kind: "PuTTY" };

/** Whether a key type is that of a FIDO security key, such as "sk-ssh-ed25519@openssh.com". */
const isSecurityKey = (type: string): boolean =>
  /^sk-[a-z0-9-]+@openssh\.com$/.test(type);

/** @param text a private key file, or a public key line */
export function unsupportedKey(text: string): UnsupportedKey | undefined {
  if (/^\s*PuTTY-User-Key-File-\d/.test(text)) return { kind: "PuTTY" };
  const type = privateKeyType(text) ?? text.trim().split(/\s/, 1)[0]!;
  return isSecurityKey(type) ? { kind: "security key", type } : undefined;
}

/** The type in an OpenSSH private key file. Its public key is never encrypted (PROTOCOL.key in OpenSSH's source). */
function privateKeyType(text: string): string | undefined {
  const [, base64] =
    /-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)/.exec(text) ?? [];
  if (base64 === undefined) return undefined;
  const body = Buffer.from(base64, "base64").subarray(
    "openssh-key-v1\0".length,
  );
  // The cipher, the key derivation and its options come first, then the number of keys.
  const header = stringsIn(body).slice(0, 3);
  const keysAt = header.reduce((at, field) => at + 4 + field.length, 0) + 4;
  const [publicKey] = stringsIn(body.subarray(keysAt));
  return publicKey && keyType(publicKey);
}

/** The types of the security keys in an agent's answer to the request for its identities. */
export function securityKeysIn(answer: Buffer): string[] {
  // The ssh agent's list of keys has a 9-byte header (length, message type, key count), and then a blob and a comment per key.
  const types = stringsIn(answer.subarray(9))
    .filter((_, index) => index % 2 === 0)
    .map((blob) => keyType(blob) ?? "");
  return [...new Set(types.filter(isSecurityKey))];
}

/** Splits data into the length-prefixed strings of the ssh protocol, as far as they are complete. */
function stringsIn(data: Buffer): Buffer[] {
  const strings: Buffer[] = [];
  for (let at = 0; at + 4 <= data.length;) {
    const end = at + 4 + data.readUInt32BE(at);
    if (end > data.length) break;
    strings.push(data.subarray(at + 4, end));
    at = end;
  }
  return strings;
}
