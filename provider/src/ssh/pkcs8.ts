/** Converts private keys from PKCS#8, which ssh2 cannot read, to formats that it can. */
import { createPrivateKey, type KeyObject } from "node:crypto";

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
