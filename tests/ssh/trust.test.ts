import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "../../provider/src/common/connection";
import { endpointOf } from "../../provider/src/ssh/endpoint";
import { hostKeyAlgorithms, keyFingerprint, parseHostKey, parseHostKeyPin } from "../../provider/src/ssh/hostKey";
import {
  checkHostKey,
  trustedKeyTypes,
  loadHostTrust,
  hostKeyError,
  createHostKeyVerifier,
  type HostKeyVerdict,
} from "../../provider/src/ssh/trust";
import { scratch } from "./scratch";
import { refused } from "./support";
import { ecdsa256, ecdsa384, ecdsa521, ed25519, other, rsa } from "./publicKeys";

const address = "192.0.2.11";

const blob = (key: typeof rsa): Buffer => Buffer.from(key.public.split(" ")[1] ?? "", "base64");
const trustOf = (more: Partial<Connection>, files: string[] = []) => {
  const connection = { hosts: [address], ...more };
  return loadHostTrust(connection, endpointOf(connection, address), files);
};
const verdictOn = (key: typeof rsa, more: Partial<Connection>): HostKeyVerdict =>
  checkHostKey(trustOf({ knownHosts: "", ...more }), blob(key));
const reasonOf = (verdict: HostKeyVerdict) => (verdict.accepted ? "accepted" : verdict.reason);

test("fingerprints match those of ssh-keygen", () => {
  for (const key of [ed25519, rsa]) assert.equal(keyFingerprint(blob(key)), key.fingerprint);
});

test("which keys are accepted", () => {
  const known = (key: typeof rsa, marker = "") => ({ knownHosts: `${marker}${address} ${key.public}\n` });
  const pinned = (...pins: string[]) => ({ hostKeys: { [address]: pins } });
  const table: [string, Partial<Connection>, string][] = [
    ["nothing known", {}, "unknown"],
    ["pinned line", pinned(ed25519.public), "accepted"],
    ["pinned line with comment", pinned(`${ed25519.public} root@node-01`), "accepted"],
    ["pinned fingerprint", pinned(ed25519.fingerprint), "accepted"],
    ["one of several", pinned(rsa.fingerprint, ed25519.public), "accepted"],
    ["another pinned", pinned(other.public), "pin-mismatch"],
    ["another pinned, this one known", { ...pinned(other.public), ...known(ed25519) }, "pin-mismatch"],
    ["another pinned, check off", { ...pinned(other.public), insecureIgnoreHostKey: true }, "pin-mismatch"],
    ["known", known(ed25519), "accepted"],
    ["another known", known(other), "changed"],
    ["another type known", known(rsa), "unknown"],
    ["both known", { knownHosts: known(other).knownHosts + known(ed25519).knownHosts }, "accepted"],
    ["revoked", known(ed25519, "@revoked "), "revoked"],
    ["revoked and pinned", { ...known(ed25519, "@revoked "), ...pinned(ed25519.public) }, "revoked"],
    ["revoked, check off", { ...known(ed25519, "@revoked "), insecureIgnoreHostKey: true }, "revoked"],
    ["another revoked", known(other, "@revoked "), "unknown"],
    ["authority", known(ed25519, "@cert-authority "), "unknown"],
    ["check off", { insecureIgnoreHostKey: true }, "accepted"],
    ["check off, another known", { ...known(other), insecureIgnoreHostKey: true }, "accepted"],
  ];
  for (const [name, more, expected] of table) assert.equal(reasonOf(verdictOn(ed25519, more)), expected, name);
});

test("only an unverified acceptance is called insecure", () => {
  const insecureIgnoreHostKey = true;
  assert.deepEqual(verdictOn(ed25519, { insecureIgnoreHostKey }), { accepted: true, insecure: true });
  assert.deepEqual(verdictOn(ed25519, { insecureIgnoreHostKey, hostKeys: { [address]: ed25519.public } }), {
    accepted: true,
    insecure: false,
  });
});

test("warns about an unverified key, but not about a verified one", () => {
  const warnings = (more: Partial<Connection>): string[] => {
    const found: string[] = [];
    const trust = trustOf({ knownHosts: "", ...more });
    const endpoint = endpointOf({ hosts: [address] }, address);
    const { verify } = createHostKeyVerifier(trust, endpoint, (text) => found.push(text));
    assert.equal(verify(blob(ed25519)), "accepted");
    return found;
  };
  const insecureIgnoreHostKey = true;
  assert.deepEqual(warnings({ insecureIgnoreHostKey }), [
    "192.0.2.11:22: the host key is not verified (insecureIgnoreHostKey).",
  ]);
  const hostKeys = { [address]: ed25519.public };
  assert.deepEqual(warnings({ insecureIgnoreHostKey, hostKeys }), []);
});

describe("refusals", () => {
  const message = (key: typeof rsa, more: Partial<Connection>): string => {
    const verdict = verdictOn(key, more);
    assert.ok(!verdict.accepted);
    const error = hostKeyError(endpointOf({ hosts: [address] }, address), verdict, blob(key));
    assert.equal(error.kind, "trust");
    return error.message;
  };

  test("a changed key", () => {
    assert.equal(
      message(ed25519, { knownHosts: `\n${address} ${other.public}\n` }),
      `192.0.2.11:22: the host key has changed: the node presents ssh-ed25519 ${ed25519.fingerprint}, and knownHosts ` +
        "line 2 contains a different ssh-ed25519 key. Nothing was sent. Either the node was reinstalled, or something else " +
        "answers at this address. First compare it on the node's own console: " +
        `\`ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\` must print ${ed25519.fingerprint}. Then replace that line ` +
        `with\n  192.0.2.11 ${ed25519.public}\nor pin the key in the connection:\n  ` +
        `hostKeys: { "192.0.2.11": "${ed25519.fingerprint}" }`,
    );
  });

  test("a key that differs from the pinned key", () => {
    assert.equal(
      message(ed25519, { hostKeys: { [address]: other.fingerprint } }),
      `192.0.2.11:22: the host key does not match the pinned key: the node presents ssh-ed25519 ${ed25519.fingerprint}. Nothing ` +
        "was sent. Either the node was reinstalled, or something else answers at this address. First compare it on the node's own console: " +
        `\`ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\` must print ${ed25519.fingerprint}. Then correct ` +
        `\`hostKeys: { "192.0.2.11": "${ed25519.fingerprint}" }\` in the connection.`,
    );
  });

  test("a revoked key", () => {
    assert.equal(
      message(rsa, { knownHosts: `@revoked * ${rsa.public}\n` }),
      `192.0.2.11:22: the host key is revoked (knownHosts line 1): ssh-rsa ${rsa.fingerprint}. Nothing was sent. ` +
        "The host at this address uses a key that is no longer trusted; give the node a new host key.",
    );
  });

  test("an unknown key, with the other known keys", () => {
    const text = message(ed25519, { knownHosts: `${address} ${rsa.public}\n@cert-authority * ${other.public}\n` });
    assert.match(text, /Only keys of other types are known \(ssh-rsa\)\. A @cert-authority line does not help: /);
  });
});

describe("the default known_hosts files", () => {
  test("are read in order, and missing files count as empty", () => {
    const folder = scratch();
    const files = [join(folder.path, "missing"), join(folder.path, "one"), join(folder.path, "one", "below")];
    writeFileSync(files[1] as string, `${address} ${rsa.public}\n`);
    assert.deepEqual(trustedKeyTypes(trustOf({}, files)), ["ssh-rsa"]);
    assert.equal(trustOf({}, files).knownHostsEntries[0]?.source, files[1]);
    folder.remove();
  });

  test("cause an error if one cannot be read", async () => {
    const folder = scratch();
    const file = join(folder.path, "known_hosts");
    // Use a directory in place of the file, because not even root can read that.
    mkdirSync(file);
    chmodSync(file, 0o700);
    const { message } = await refused((async () => trustOf({}, [file]))(), "configuration");
    assert.equal(
      message,
      `192.0.2.11:22: cannot verify the host key, because ${file} cannot be read (EISDIR). Make it readable, or set ` +
        "`knownHosts`, or this host's key in `hostKeys`, in the connection.",
    );
    // A pin needs no file; but the file might have revoked the key, which a warning mentions.
    const endpoint = endpointOf({ hosts: [address] }, address);
    const hostKeys = { [address]: ed25519.public };
    const warnings: string[] = [];
    const pinned = createHostKeyVerifier(trustOf({ hostKeys }, [file]), endpoint, (text) => warnings.push(text));
    assert.equal(pinned.verify(blob(ed25519)), "accepted");
    assert.deepEqual(warnings, [
      `192.0.2.11:22: ${file} (EISDIR) cannot be read. The host key matches the pinned key, but could not be checked for ` +
        "revocation in that file.",
    ]);
    // The readable files are still used.
    const revoking = join(folder.path, "revoking");
    writeFileSync(revoking, `@revoked * ${ed25519.public}\n`);
    assert.equal(reasonOf(checkHostKey(trustOf({ hostKeys }, [file, revoking]), blob(ed25519))), "revoked");
    // A pin for another host is none for this one; with knownHosts, no file is read.
    const more = { hosts: [address, "b"], hostKeys: { b: rsa.public } };
    await refused((async () => trustOf(more, [file]))(), "configuration");
    trustOf({ knownHosts: "" }, [file]);
    folder.remove();
  });
});

test("algorithms of known keys come first, and the others stay", () => {
  assert.deepEqual(hostKeyAlgorithms(["ssh-rsa"]).slice(0, 4), [
    "rsa-sha2-512",
    "rsa-sha2-256",
    "ssh-rsa",
    "ssh-ed25519",
  ]);
  assert.equal(hostKeyAlgorithms([])[0], "ssh-ed25519");
  assert.deepEqual(hostKeyAlgorithms(["ssh-rsa"]).sort(), hostKeyAlgorithms(["unheard-of"]).sort());
});

test("a key must match its type", () => {
  const [type = "", base64 = ""] = rsa.public.split(" ");
  assert.ok(parseHostKey(type, base64));
  assert.equal(parseHostKey("ssh-ed25519", base64), undefined);
  assert.equal(parseHostKey(type, base64.slice(0, 4)), undefined);
  assert.equal(parseHostKey(type, `${base64}!`), undefined);
});

test("a truncated key is not accepted", () => {
  const keys = [ed25519, rsa, ecdsa256, ecdsa384, ecdsa521];
  for (const { public: line } of keys) {
    assert.ok("key" in parseHostKeyPin(line), line);
    const start = line.indexOf(" ") + 1;
    for (let end = start; end < line.length; end++)
      assert.ok("problem" in parseHostKeyPin(line.slice(0, end)), line.slice(0, end));
    // Whole characters of base64, but bytes after the key.
    const [type = "", base64 = ""] = line.split(" ");
    const longer = Buffer.concat([Buffer.from(base64, "base64"), Buffer.alloc(4)]);
    assert.ok("problem" in parseHostKeyPin(`${type} ${longer.toString("base64")}`));
  }
});

test("an invalid pin is refused with the expected format", () => {
  const problem = (text: string) => {
    const pin = parseHostKeyPin(text);
    return "problem" in pin ? pin.problem : assert.fail(`"${text}" was taken`);
  };
  assert.match(problem("SHA256:short"), /43 characters/);
  assert.match(problem(Array.from({ length: 16 }, () => "aa").join(":")), /MD5/);
  assert.match(problem(`192.0.2.11 ${ed25519.public}`), /without the host in front/);
  assert.match(problem("ssh-ed25519"), /not a complete key/);
  assert.match(problem("ssh-ed25519 AAAA"), /not a complete key/);
  assert.match(problem("-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n"), /a private key does not belong here/);
  assert.match(problem("nonsense"), /must be a public key line/);
  assert.match(problem(""), /must be a public key line/);
});
