/** By itself: the tests of a file are one run of a program, and a limit counts for all that it declares. */
import { endProgram, startProgram } from "./mocks";
import assert from "node:assert/strict";
import { test } from "node:test";
import { SmtpStack } from "pulumi-pacemaker";
import { ManifestDecoder } from "../../provider/src/manifest/codec";

test("the limit of a stack is that of all its parts, and each is told those of the others", async () => {
  const { connection, named } = startProgram({ preview: true });
  new SmtpStack("mail", {
    ...{ connection, ip: "192.0.2.25", cidrNetmask: 24 },
    ...{ postfix: { main: { myhostname: "mx" } }, maxDisruption: "reload" },
  });
  await endProgram();
  const limited = ["mail_ip", "mail_service", "mail-stack"];
  for (const name of [...limited, "mail_postfix"]) {
    const { inputs } = named(name);
    assert.equal(inputs.maxDisruption, "reload", name);
    // That of files is judged with them alone.
    assert.deepEqual(
      new ManifestDecoder().decode(inputs.__manifest).limits,
      Object.fromEntries(limited.map((one) => [one, "reload"])),
    );
  }
});
