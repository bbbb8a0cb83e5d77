/**
 * This test has its own file because all tests in a file share one program run, and the manifest contains the
 * `maxDisruption` of every resource in that run.
 */
import { endProgram, startProgram } from "./mocks";
import assert from "node:assert/strict";
import { test } from "node:test";
import { SmtpStack } from "../../../provider/src";
import { ManifestDecoder } from "../../../provider/src/engine/manifest/codec";

test("SmtpStack passes maxDisruption to each child resource, and each child's manifest has the limits of the address, service and group", async () => {
  const { connection, named } = startProgram({ preview: true });
  new SmtpStack("mail", {
    connection,
    ip: "192.0.2.25",
    cidrNetmask: 24,
    postfix: { main: { myhostname: "mx" } },
    maxDisruption: "reload",
    healthCheck: false,
    autoDrain: false,
  });
  await endProgram();
  const limited = ["mail_ip", "mail_service", "mail-stack"];
  for (const name of [...limited, "mail_postfix"]) {
    const { inputs } = named(name);
    assert.equal(inputs.maxDisruption, "reload", name);
    // The limit of mail_postfix is not in the manifest: a resource that manages files enforces its own limit.
    assert.deepEqual(
      new ManifestDecoder().decode(inputs.__manifest).limits,
      Object.fromEntries(limited.map((one) => [one, "reload"])),
    );
  }
});
