import test from "node:test";
import assert from "node:assert/strict";
import fc from "fast-check";
import { knownHostsName, parseKnownHosts } from "../../provider/src/ssh/knownHosts";
import { foundByUs, hashed } from "./knownHostsLookup";

const key = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(43)}`;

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

test("arbitrary text in known_hosts matches no name, and does not hide the entry after it", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary" }), fc.string(), (text, name) => {
      assert.deepEqual(foundByUs(text, name), []);
      assert.equal(parseKnownHosts(`${text}\nnode-01 ${key}\n`).at(-1)?.hosts, "node-01");
    }),
  );
});
