/** Prepares the text of a login key for ssh2, and recognizes the keys that ssh2 cannot log in with. */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { keyTypeOfBlob } from "./hostKey";

/**
 * Restores the line breaks of a private key. A key that passed through a variable, a template or a form often has
 * spaces, indentation or a literal "\n" in their place. Text without a BEGIN and an END line is returned unchanged.
 */
export function restoreKeyLineBreaks(text: string): string {
  // Match only the private key block, because openssl writes a separate block of parameters before an EC key.
  const match = /(-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----)([^]+?)(-----END [A-Z ]+-----)/.exec(text);
  if (!match) return text;
  const [, beginLine = "", rawBody = "", endLine = ""] = match;
  const body = rawBody.replace(/\\[rn]/g, "\n");
  // An encrypted PEM key has headers, such as "Proc-Type: 4,ENCRYPTED" and "DEK-Info: AES-128-CBC,0123...".
  const headers = body.match(/[A-Za-z-]+: \S+/g) ?? [];
  const base64 = headers.reduce((rest, header) => rest.replace(header, ""), body);
  return [
    beginLine,
    ...(headers.length > 0 ? [...headers, ""] : []),
    ...(base64.replace(/\s/g, "").match(/.{1,64}/g) ?? []),
    endLine,
    "",
  ].join("\n");
}

/** Whether the text is a PEM-encoded PKCS#8 private key, encrypted or not. */
export function isPkcs8(text: string): boolean {
  return /-----BEGIN (ENCRYPTED )?PRIVATE KEY-----/.test(text);
}

/**
 * The converted key, or why the conversion failed. The problem "type" means an unreadable key or an unsupported
 * algorithm.
 */
export type Pkcs8Conversion =
  | { readonly text: string; readonly passphrase?: undefined }
  | { readonly problem: "no passphrase" | "wrong passphrase" | "type" };

/** Decrypts a PKCS#8 key if necessary, and converts it to a format that ssh2 reads. */
export function convertPkcs8Key(text: string, passphrase?: string): Pkcs8Conversion {
  if (/BEGIN ENCRYPTED/.test(text) && passphrase === undefined) return { problem: "no passphrase" };
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: text, ...(passphrase !== undefined && { passphrase }) });
  } catch {
    return { problem: /BEGIN ENCRYPTED/.test(text) ? "wrong passphrase" : "type" };
  }
  switch (key.asymmetricKeyType) {
    case "rsa":
      return { text: exportPem(key, "pkcs1") };
    case "ec":
      return { text: exportPem(key, "sec1") };
    case "ed25519":
      return { text: encodeOpenSshKey(key) };
    default:
      return { problem: "type" };
  }
}

function exportPem(key: KeyObject, type: "pkcs1" | "sec1"): string {
  return String(key.export({ format: "pem", type }));
}

/** Encodes an Ed25519 key in OpenSSH's private key format, which is specified in PROTOCOL.key in OpenSSH's source. */
function encodeOpenSshKey(key: KeyObject): string {
  const { x = "", d = "" } = key.export({ format: "jwk" });
  const [publicKey, seed] = [x, d].map((part) => Buffer.from(part, "base64url")) as [Buffer, Buffer];
  const encodeString = (value: Buffer | string): Buffer => {
    const bytes = Buffer.from(value as string);
    return Buffer.concat([encodeUint32(bytes.length), bytes]);
  };
  const encodeUint32 = (value: number): Buffer => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return bytes;
  };
  const type = "ssh-ed25519";
  const privateSection = Buffer.concat([
    // The two check integers. A parser compares them to verify that it has decrypted the section correctly.
    encodeUint32(0),
    encodeUint32(0),
    encodeString(type),
    encodeString(publicKey),
    encodeString(Buffer.concat([seed, publicKey])),
    encodeString(""),
  ]);
  const padding = Buffer.from(Array.from({ length: -privateSection.length & 7 }, (_, index) => index + 1));
  const keyFile = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    ...["none", "none", ""].map(encodeString),
    encodeUint32(1),
    encodeString(Buffer.concat([encodeString(type), encodeString(publicKey)])),
    encodeString(Buffer.concat([privateSection, padding])),
  ]);
  const lines = keyFile.toString("base64").match(/.{1,70}/g) ?? [];
  return ["-----BEGIN OPENSSH PRIVATE KEY-----", ...lines, "-----END OPENSSH PRIVATE KEY-----", ""].join("\n");
}

// Recognizes the keys that ssh2 cannot log in with, so that messages can name them.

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
