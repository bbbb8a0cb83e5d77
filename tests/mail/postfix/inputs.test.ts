import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { newCluster } from "../../resources/fakeSsh";
import { declaredPostfixFiles } from "../../../provider/src/mail/configuration/model/desiredFiles";
import { savedAs } from "../../support/encodings";
import { postfixConfiguration } from "../../support/provider";

const read = (name: string): string => readFileSync(join(__dirname, "../../../harness/certificates", name), "utf8");
const tls = { key: read("mail.key.pem"), cert: read("mail.cert.pem") };
const text = { content: "a b\n" };

/** What is wrong with the inputs themselves; a cluster that does not answer as one is none of it. */
async function refusals(inputs: Record<string, unknown>): Promise<string[]> {
  const { connection } = newCluster();
  const { failures } = await postfixConfiguration.check({}, { connection, resourceId: "smtp_postfix", ...inputs });
  return failures.flatMap(({ reason }) =>
    reason.startsWith("[validation] ") ? [reason.slice("[validation] ".length)] : [],
  );
}

test("refuses a private key anywhere in the certificate file", async () => {
  for (const cert of [tls.key + tls.cert, tls.cert + tls.key])
    assert.deepEqual(await refusals({ tls: { ...tls, cert } }), [
      "tls.cert contains a private key: remove the key from it",
    ]);
  assert.deepEqual(await refusals({ tls }), []);
});

test("accepts a key and a certificate in any encoding, and writes them as PEM", async () => {
  for (const save of Object.values(savedAs)) {
    const saved = { key: save(tls.key).toString(), cert: save(tls.cert).toString() };
    assert.deepEqual(await refusals({ tls: saved }), []);
    const files = declaredPostfixFiles({
      folder: "/etc/postfix",
      main: {},
      master: {},
      maps: {},
      files: {},
      tls: saved,
    });
    assert.deepEqual(
      files.map(({ content }) => content.replaceAll("\r\n", "\n")),
      [tls.key, tls.cert],
    );
  }
});

describe("a file that is declared in two places is refused with both", () => {
  const one = "declare it in one place";
  const table: [inputs: Record<string, unknown>, ...reasons: string[]][] = [
    [{ main: { biff: "no" }, files: { "main.cf": text } }, `files.main.cf is the same file as main: ${one}`],
    [
      { tls, files: { "/etc/postfix/main.cf": text, "smtpd-key.pem": text } },
      `files./etc/postfix/main.cf is the same file as tls: ${one}`,
      `files.smtpd-key.pem is the same file as tls.key: ${one}`,
    ],
    [
      { master: { "smtp/inet": null }, files: { "master.cf": text } },
      `files.master.cf is the same file as master: ${one}`,
    ],
    [
      { maps: { transport: text }, files: { transport: text } },
      `files.transport is the same file as maps.transport: ${one}`,
    ],
    [
      { maps: { transport: text, "/etc/postfix/transport": text } },
      `maps./etc/postfix/transport is the same file as maps.transport: ${one}`,
    ],
    [
      { unit: "postfix@mx", main: { biff: "no" }, files: { "/etc/postfix-mx/main.cf": text } },
      `files./etc/postfix-mx/main.cf is the same file as main: ${one}`,
    ],
    // Another instance's, one that nothing else writes, and one of which nobody knows yet whether anything does.
    [{ unit: "postfix@mx", main: { biff: "no" }, files: { "/etc/postfix/main.cf": text } }],
    [{ maps: { transport: text }, files: { "main.cf": text } }],
    [{ main: pulumi.runtime.unknownValue, files: { "main.cf": text } }],
  ];
  for (const [inputs, ...reasons] of table)
    test(reasons.join() || `and ${JSON.stringify(inputs)} is not`, async () =>
      assert.deepEqual(await refusals(inputs), reasons),
    );
});
