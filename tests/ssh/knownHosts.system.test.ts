import test, { after } from "node:test";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { makeKey } from "./keys";
import { scratch } from "./scratch";
import { foundByUs, hashed } from "./knownHostsLookup";

const key = makeKey().public;
const keys = [key, makeKey("rsa").public, makeKey("ecdsa").public, makeKey("ecdsa", "", ["-b", "521"]).public];
const folder = scratch();
after(() => folder.remove());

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

test("lookup finds the same lines as ssh-keygen -F in generated known_hosts files", () => {
  const label = fc.constantFrom("a", "b", "ab", "a-1", "1", "A", "aB");
  const host = fc.array(label, { minLength: 1, maxLength: 3 }).map((labels) => labels.join("."));
  const name = fc.oneof(
    host,
    host.map((text) => `[${text}]:2222`),
    fc.constantFrom("192.0.2.1", "2001:db8::1", "[2001:db8::1]:2222"),
  );
  const pattern = fc
    .tuple(fc.constantFrom("", "", "!"), name, fc.nat(30), fc.nat(30), fc.constantFrom("*", "?", "**", "*?"))
    .map(([negation, text, from, length, glob]) => {
      const start = from % (text.length + 1);
      const wild = length % 3 === 0;
      return negation + (wild ? text.slice(0, start) + glob + text.slice(start + (length % 4)) : text);
    });
  const hosts = fc.oneof(
    { weight: 3, arbitrary: fc.array(pattern, { minLength: 1, maxLength: 4 }).map((list) => list.join(",")) },
    { weight: 1, arbitrary: name.map((text) => hashed(text.toLowerCase())) },
    { weight: 1, arbitrary: fc.constantFrom("|1|", "|1|YQ==|YQ==", "|2|a|b", "*") },
  );
  const line = fc
    .tuple(
      fc.constantFrom("", "", "", "@revoked ", "@cert-authority ", "@revoked\t", "@revoked  ", " ", "\t"),
      hosts,
      fc.constantFrom(" ", " ", "\t", "  "),
      fc.constantFrom(...keys),
      fc.constantFrom("", "", " a comment", " ", "\t", "\r", " \r"),
    )
    .map((parts) => parts.join(""));
  const [type = "", base64 = ""] = key.split(" ");
  const malformed = fc.constantFrom(
    "",
    "# x",
    "a",
    "a ssh-ed25519",
    "@revoked",
    "@revoked a",
    "@other a",
    `@other a ${key}`,
    `@revokeda ${key}`,
    `\u00a0a ${key}`,
    `\fa ${key}`,
    `a ${type}`,
    `a ${base64}`,
    `a ${type} ${base64.slice(0, -4)}`,
    `a ssh-rsa ${base64}`,
    `a ${type} ${base64.slice(0, -1)}`,
    `a ${type} ${base64}AAAA`,
    `a ssh-nothing ${base64}`,
  );
  const file = fc.array(fc.oneof({ weight: 6, arbitrary: line }, { weight: 2, arbitrary: malformed }), {
    maxLength: 8,
  });
  fc.assert(
    fc.property(file, name, (lines, wanted) => {
      const text = lines.join("\n") + "\n";
      // Both ssh and ssh-keygen convert a name to lower case before they look it up.
      assert.deepEqual(foundByUs(text, wanted.toLowerCase()), foundBySsh(withSpaces(text), wanted.toLowerCase()));
    }),
    { numRuns: 150 },
  );
});
