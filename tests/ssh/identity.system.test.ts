import test from "node:test";
import assert from "node:assert/strict";
import { utils } from "ssh2";
import type { Connection } from "../../provider/src/common/connection";
import { restoreKeyLineBreaks } from "../../provider/src/ssh/keyFormats";
import { loadSshCredentials } from "../../provider/src/ssh/identity";
import { createPool } from "../../provider/src/ssh/pool";
import { listen } from "./fake";
import { makeKey } from "./keys";
import { connectionTo, refused, SHORT } from "./support";

const passphrase = "open sesame";
const keys = {
  "OpenSSH's format": makeKey("ed25519"),
  "OpenSSH's format, encrypted": makeKey("ed25519", passphrase, ["-a", "1"]),
  PEM: makeKey("ecdsa", "", ["-m", "PEM"]),
  "PEM, encrypted": makeKey("ecdsa", passphrase, ["-m", "PEM"]),
  "PKCS#8": makeKey("ecdsa", "", ["-m", "PKCS8"]),
};

/** The ways in which shells, templates, forms and other operating systems alter the text of a key. */
const ways: Readonly<Record<string, (text: string) => string>> = {
  "as it is": (text) => text,
  "without its last line break": (text) => text.trimEnd(),
  "with the line ends of Windows": (text) => text.replaceAll("\n", "\r\n"),
  "with those of an old Mac": (text) => text.replaceAll("\n", "\r"),
  "with a byte order mark": (text) => `\uFEFF${text}`,
  indented: (text) => text.replace(/^/gm, "    "),
  "with blanks at the line ends": (text) => text.replaceAll("\n", " \n"),
  "on one line, with blanks": (text) => text.replaceAll("\n", " "),
  "behind the parameters that openssl writes": (text) =>
    `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${text}`,
  'on one line, with "\\n"': (text) => text.replaceAll("\n", "\\n"),
};

for (const [format, key] of Object.entries(keys))
  test(`a key in ${format} is loaded despite altered line breaks, whitespace or leading text`, () => {
    for (const [way, change] of Object.entries(ways)) {
      const connection: Connection = {
        hosts: ["a"],
        privateKey: change(key.private),
        ...(format.includes("encrypted") && { privateKeyPassword: passphrase }),
      };
      const endpoint = { host: "a", port: 22, user: "root", label: "a:22" };
      const found = loadSshCredentials(connection, endpoint).key?.getPublicSSH();
      assert.equal(found?.toString("base64"), key.public.split(" ")[1], way);
    }
  });

test("restoreKeyLineBreaks does not change text that is not a private key", () => {
  for (const text of ["", "~/.ssh/id_rsa", keys.PEM.public, "-----BEGIN X"])
    assert.equal(restoreKeyLineBreaks(text), text);
});

test("a trailing line break is removed from a password or passphrase, and an empty passphrase counts as unset", () => {
  const { private: privateKey } = keys["OpenSSH's format, encrypted"];
  const open = (privateKeyPassword: string) =>
    loadSshCredentials(
      { hosts: ["a"], privateKey, privateKeyPassword, password: "secret\r\n" },
      { host: "a", port: 22, user: "root", label: "a:22" },
    );
  assert.equal(open(`${passphrase}\n`).password, "secret");
  assert.throws(() => open(""), /privateKey is encrypted\. Set `privateKeyPassword`/);
});

test("a pool decrypts a key once for all hosts, because decrypting blocks the process", async (t) => {
  const parseKey = t.mock.method(utils, "parseKey");
  const listener = await listen((socket) => socket.destroy());
  t.after(() => listener.stop());
  const privateKey = keys["OpenSSH's format, encrypted"].private;
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
  const connection = connectionTo(listener.port, { hosts, privateKey, privateKeyPassword: passphrase });
  const pool = createPool(SHORT);
  await Promise.all(hosts.map((host) => refused(pool.openHost(connection, host), "connect")));
  assert.equal(parseKey.mock.calls.filter((call) => call.arguments[1] === passphrase).length, 1);
  await refused(pool.openHost({ ...connection, privateKeyPassword: "wrong" }, hosts[0]!), "configuration");
});
