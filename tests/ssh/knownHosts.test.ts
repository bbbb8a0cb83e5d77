import test from "node:test";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHmac, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { knownHostMatches, knownHostsName, parseKnownHosts } from "../../provider/src/ssh/knownHosts";
import { makeKey, scratch } from "./keys";

const key = makeKey().public;
const folder = scratch();

const hashed = (name: string): string => {
  const salt = randomBytes(20);
  const hash = createHmac("sha1", salt).update(name).digest("base64");
  return `|1|${salt.toString("base64")}|${hash}`;
};

/** Returns the numbers and markers of the known_hosts lines that ssh-keygen finds for a name. */
function foundBySsh(text: string, name: string): string[] {
  const file = join(folder.path, "known_hosts");
  writeFileSync(file, text);
  // ssh-keygen validates the keys only with -l.
  const { stdout } = spawnSync("ssh-keygen", ["-l", "-F", name, "-f", file], { encoding: "utf8" });
  return [...stdout.matchAll(/^# Host .* found: line (\d+)(?: (CA|REVOKED))?/gm)].map(([, line, marker]) =>
    `${line} ${marker ?? ""}`.trim(),
  );
}

function foundByUs(text: string, name: string): string[] {
  const marks = { none: "", revoked: "REVOKED", "cert-authority": "CA" };
  return parseKnownHosts(text)
    .filter((entry) => knownHostMatches(entry.hosts, name))
    .map((entry) => `${entry.line} ${marks[entry.marker]}`.trim());
}

test("known_hosts lookup handles ports, wildcards, negation, markers and hashed names, and skips malformed lines", () => {
  const text = [
    "# a comment",
    "",
    `node-01,192.0.2.11 ${key} a comment`,
    `  [node-01]:2222\t${key}`,
    `*.example.org,!bad.example.org ${key}`,
    `@revoked node-0? ${key}`,
    `@cert-authority * ${key}`,
    `@unknown node-01 ${key}`,
    `${hashed("node-01")} ${key}\r`,
    "node-01 ssh-ed25519 not-base64!",
    "node-01 ssh-ed25519",
    `node-01 ${key.replace("ssh-ed25519", "ssh-rsa")}`,
  ].join("\n");
  assert.deepEqual(foundByUs(text, "node-01"), ["3", "6 REVOKED", "7 CA", "9"]);
  assert.deepEqual(foundByUs(text, "[node-01]:2222"), ["4", "7 CA"]);
  assert.deepEqual(foundByUs(text, "good.example.org"), ["5", "7 CA"]);
  assert.deepEqual(foundByUs(text, "bad.example.org"), ["7 CA"]);
});

test("knownHostsName normalizes the host, and includes the port unless it is 22", () => {
  assert.equal(knownHostsName("Node-01", 22), "node-01");
  assert.equal(knownHostsName("2001:DB8::1", 22), "2001:db8::1");
  assert.equal(knownHostsName("2001:DB8:0:0:0::1", 22), "2001:db8::1");
  assert.equal(knownHostsName("fe80:0::1%eth0", 22), "fe80::1%eth0");
  assert.equal(knownHostsName("2001:db8::1", 2222), "[2001:db8::1]:2222");
});

/**
 * Works around an intended difference from OpenSSH, which ends a marker at the first space of the line. With a tab
 * after the marker, OpenSSH skips the line and so accepts a revoked key.
 */
const withSpaces = (text: string) => text.replace(/^(\s*@\S+)\t/gm, "$1 ");

test("a tab after a marker is accepted as a separator, unlike in OpenSSH", () => {
  const text = `@revoked\ta ${key}\n`;
  assert.deepEqual(foundByUs(text, "a"), ["1 REVOKED"]);
  assert.deepEqual(foundBySsh(text, "a"), []);
  assert.deepEqual(foundBySsh(withSpaces(text), "a"), ["1 REVOKED"]);
});

test("parsing and matching do not throw on arbitrary text", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary" }), fc.string(), (text, name) => {
      for (const entry of parseKnownHosts(text)) knownHostMatches(entry.hosts, name);
    }),
  );
});
