/** Recognizes the keys that ssh2 cannot log in with, so that messages can name them. */
import { keyTypeOfBlob } from "./hostKey";

export type UnsupportedKey = { readonly kind: "security key"; readonly type: string } | { readonly kind: "PuTTY" };

/** Whether a key type is that of a FIDO security key, such as "sk-ssh-ed25519@openssh.com". */
const isSecurityKey = (type: string): boolean => /^sk-[a-z0-9-]+@openssh\.com$/.test(type);

/**
 * Identifies a PuTTY key or a FIDO security key. Returns undefined for any other text.
 *
 * @param text the text of a private key file, or a public key line
 */
export function detectUnsupportedKey(text: string): UnsupportedKey | undefined {
  if (/^\s*PuTTY-User-Key-File-\d/.test(text)) return { kind: "PuTTY" };
  const publicKey = publicKeyOfKeyFile(text);
  const type = (publicKey && keyTypeOfBlob(publicKey)) ?? text.trim().split(/\s/, 1)[0]!;
  return isSecurityKey(type) ? { kind: "security key", type } : undefined;
}

/**
 * Returns the public key in an OpenSSH private key file. No passphrase is needed, because that part is never
 * encrypted (PROTOCOL.key in OpenSSH's source).
 */
export function publicKeyOfKeyFile(text: string): Buffer | undefined {
  const [, base64] = /-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)/.exec(text) ?? [];
  if (base64 === undefined) return undefined;
  const body = Buffer.from(base64, "base64").subarray("openssh-key-v1\0".length);
  // The cipher, the key derivation and its options come first, then the number of keys.
  const header = splitSshStrings(body).slice(0, 3);
  const keysOffset = header.reduce((offset, field) => offset + 4 + field.length, 0) + 4;
  return splitSshStrings(body.subarray(keysOffset))[0];
}

/** Returns the types of the FIDO security keys in the ssh agent's raw response to a request for its identities. */
export function findSecurityKeyTypes(response: Buffer): string[] {
  // The ssh agent's list of keys has a 9-byte header (length, message type, key count), and then a blob and a comment per key.
  const types = splitSshStrings(response.subarray(9))
    .filter((_, index) => index % 2 === 0)
    .map((blob) => keyTypeOfBlob(blob) ?? "");
  return [...new Set(types.filter(isSecurityKey))];
}

/** Splits data into the length-prefixed strings of the ssh protocol, as far as they are complete. */
function splitSshStrings(data: Buffer): Buffer[] {
  const strings: Buffer[] = [];
  for (let offset = 0; offset + 4 <= data.length;) {
    const end = offset + 4 + data.readUInt32BE(offset);
    if (end > data.length) break;
    strings.push(data.subarray(offset + 4, end));
    offset = end;
  }
  return strings;
}
