import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { findDialogueProblems, type Dialogue } from "../../../provider/src/mail/intake/model/dialogue";

/** A certificate for mail.example.org, made for these tests. */
const [key, cert] = ["key", "cert"].map((what) =>
  readFileSync(join(__dirname, "../../../harness/certificates", `mail.${what}.pem`)),
);
const material = { key: key!, cert: cert! };

/** Thirty days before it ends. */
const now = new Date(Date.parse(new X509Certificate(material.cert).validTo) - 30.5 * 86_400_000);

describe("the checks of a TLS dialogue", () => {
  /** As Postfix answers the second EHLO: without STARTTLS. */
  const encrypted: Dialogue = {
    isConnected: true,
    isEncrypted: true,
    wire: [],
    greeting: ["220 mail.example.org ESMTP"],
    ehlo: ["250-mail.example.org", "250 SIZE 1"],
  };

  test("counts STARTTLS as offered if the dialogue used it", () => {
    const expected = { port: 25, ehlo: ["SIZE", "STARTTLS"], starttls: true };
    assert.deepEqual(findDialogueProblems(encrypted, expected, now), []);
    assert.deepEqual(findDialogueProblems(encrypted, { ...expected, port: 465 }, now), [
      "EHLO does not offer STARTTLS",
    ]);
  });

  test("reports a service that stops responding after the TLS handshake", () => {
    const error = "the connection was closed";
    const expected = { port: 25, starttls: true };
    assert.deepEqual(findDialogueProblems({ ...encrypted, error }, expected, now), [error]);
  });

  test("accepts a certificate that is issued for an IP address", () => {
    const made = readFileSync(join(__dirname, "../../../harness/certificates/address.cert.pem"));
    const certificate = new X509Certificate(made).raw.toString("base64");
    const look = (name: string) =>
      findDialogueProblems({ ...encrypted, certificate }, { port: 25, certificate: { name, days: 0 } }, now);
    assert.deepEqual(look("192.0.2.25"), []);
    assert.match(look("192.0.2.26").join(), /issued for IP Address:192/);
  });
});
