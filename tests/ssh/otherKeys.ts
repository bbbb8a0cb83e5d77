/** Keys that ssh-keygen cannot make here: those of a FIDO device, and PuTTY's. */
import { createHash, createHmac, generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeKey, run } from "./keys";
import { scratch } from "./scratch";

function uint32(value: number) {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

const strings = (...values: (string | Buffer)[]) =>
  Buffer.concat(values.flatMap((value) => [uint32(value.length), Buffer.from(value as string)]));

export const securityKeyTypes = ["sk-ssh-ed25519@openssh.com", "sk-ecdsa-sha2-nistp256@openssh.com"] as const;

/** A key file as PROTOCOL.u2f of OpenSSH describes it. ssh-keygen reads it and writes it again. Only signing needs a device. */
export function makeSecurityKey(type: string, passphrase = "") {
  const plain = makeKey(type.includes("ecdsa") ? "ecdsa" : "ed25519");
  const [plainType = "", base64 = ""] = plain.public.split(" ");
  const fields = Buffer.from(base64, "base64").subarray(4 + plainType.length);
  const blob = Buffer.concat([strings(type), fields, strings("ssh:")]);
  const secret = Buffer.concat([uint32(1), uint32(1), blob, Buffer.from([1]), strings("key handle", "", "")]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7].slice(0, -secret.length & 7));
  const body = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    strings("none", "none", ""),
    uint32(1),
    strings(blob, Buffer.concat([secret, padding])),
  ]);
  const folder = scratch();
  try {
    const file = join(folder.path, "key");
    writeFileSync(
      file,
      `-----BEGIN OPENSSH PRIVATE KEY-----\n${body.toString("base64")}\n-----END OPENSSH PRIVATE KEY-----\n`,
      { mode: 0o600 },
    );
    const line = run("ssh-keygen", ["-y", "-f", file]).trim();
    run("ssh-keygen", ["-q", "-p", "-P", "", "-N", passphrase, "-f", file]);
    return { private: readFileSync(file, "utf8"), public: line };
  } finally {
    folder.remove();
  }
}

/** An unencrypted .ppk file. Its MAC is that of format 2, the only format that is read as far as the MAC. */
export function makePuttyKey(type: "ssh-rsa" | "ssh-ed25519", format: 2 | 3) {
  const { privateKey } =
    type === "ssh-rsa" ? generateKeyPairSync("rsa", { modulusLength: 2048 }) : generateKeyPairSync("ed25519");
  const jwk = privateKey.export({ format: "jwk" }) as Record<string, string>;
  const bytes = (name: string) => Buffer.from(jwk[name]!, "base64url");
  const number = (name: string) =>
    bytes(name)[0]! < 128 ? bytes(name) : Buffer.concat([Buffer.alloc(1), bytes(name)]);
  const [blob, secret] =
    type === "ssh-rsa"
      ? [strings(type, ...["e", "n"].map(number)), strings(...["d", "p", "q", "qi"].map(number))]
      : [strings(type, bytes("x")), strings(bytes("d"))];
  const section = (name: string, data: Buffer) => {
    const lines = data.toString("base64").match(/.{1,64}/g)!;
    return [`${name}-Lines: ${lines.length}`, ...lines];
  };
  const macKey = createHash("sha1").update("putty-private-key-file-mac-key").digest();
  const mac = createHmac("sha1", macKey)
    .update(strings(type, "none", "test", blob, secret))
    .digest("hex");
  return {
    private: [
      `PuTTY-User-Key-File-${format}: ${type}`,
      "Encryption: none",
      "Comment: test",
      ...section("Public", blob),
      ...section("Private", secret),
      `Private-MAC: ${mac}\r\n`,
    ].join("\r\n"),
    public: `${type} ${blob.toString("base64")}`,
  };
}
