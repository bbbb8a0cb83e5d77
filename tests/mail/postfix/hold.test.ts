/** Which changes hold Postfix while its files are replaced. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { holdCommand } from "../../../provider/src/mail/configuration/model/hold";

const pem = (kind: string) => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----\n`;
const files = Object.entries({
  "main.cf": "",
  "master.cf": "",
  transport: "a b\n",
  passwords: "a b\n",
  "smtpd-key.pem": pem("PRIVATE KEY"),
  "smtpd-cert.pem": pem("CERTIFICATE"),
}).map(([name, content]) => ({ path: `/etc/postfix/${name}`, content, owner: "root", group: "root", mode: "0644" }));

for (const [names, isHeld] of [
  ["transport transport.db", false],
  ["smtpd-key.pem smtpd-cert.pem", false],
  ["smtpd-cert.pem transport transport.lmdb", false],
  ["main.cf", true],
  ["master.cf", true],
  ["transport transport.db passwords passwords.db", true],
  ["transport.db passwords.db", true],
] as const)
  test(`a change of ${names} ${isHeld ? "holds" : "does not hold"} Postfix`, () => {
    const paths = names.split(" ").map((name) => `/etc/postfix/${name}`);
    assert.equal(holdCommand("-", files, paths, {}) !== undefined, isHeld);
  });

test("the program fits into one argument, which Linux limits to 128 KiB", () => {
  for (const word of holdCommand("-", files, ["/etc/postfix/main.cf"], {})!)
    assert.ok(Buffer.byteLength(word) < 131072);
});
