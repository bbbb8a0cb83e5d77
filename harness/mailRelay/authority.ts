/** A certificate authority of a test. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { run } from "../../lab/command";

export interface Issued {
  readonly key: string;
  readonly cert: string;
  /** A file with both. */
  readonly path: string;
}

export interface Authority {
  /** The file with its certificate. */
  readonly path: string;
  issue(name: string): Promise<Issued>;
}

export async function makeAuthority(t: TestContext): Promise<Authority> {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-authority-"));
  t.after(() => rmSync(folder, { recursive: true }));
  let count = 0;
  async function request(name: string, options: readonly string[]): Promise<Issued> {
    const path = join(folder, String((count += 1)));
    const newKey = ["-newkey", "rsa:2048", "-noenc", "-keyout", `${path}.key`];
    await run([
      "openssl",
      "req",
      "-x509",
      "-days",
      "90",
      ...newKey,
      "-out",
      `${path}.crt`,
      "-subj",
      `/CN=${name}`,
      ...options,
    ]);
    const [key = "", cert = ""] = ["key", "crt"].map((ending) => readFileSync(`${path}.${ending}`, "utf8"));
    writeFileSync(path, key + cert);
    return { key, cert, path };
  }
  const { path } = await request("An authority of the lab", []);
  const signed = ["-CA", `${path}.crt`, "-CAkey", `${path}.key`, "-addext", "basicConstraints=CA:FALSE"];
  return { path: `${path}.crt`, issue: (name) => request(name, [...signed, "-addext", `subjectAltName=DNS:${name}`]) };
}
