import assert from "node:assert/strict";
import { test } from "node:test";
import { newDkimKey } from "../../harness/mailRelay/example";
import { tls } from "../../harness/postfix/stack";
import { runExample } from "./mocked";

test("examples/mail-relay runs with mocks, and the provider accepts each of its children", async () => {
  const config = {
    "relay:dkim2026": newDkimKey(),
    "relay:dkim2027": newDkimKey(),
    "relay:smarthostPassword": "of the smarthost",
    "relay:tls": JSON.stringify(tls),
    "relay:users": JSON.stringify({ alice: "of the user" }),
  };
  // The example's nodes are replaced, so that no check reaches further than this machine.
  const { registered, outputs } = await runExample("mail-relay", "relay", config, { replacesHosts: true });
  const inputsOf = (name: string) => registered.get(name)!.inputs;
  assert.deepEqual(inputsOf("mail").packages, [
    "postfix",
    "libsasl2-modules",
    "ca-certificates",
    "dovecot-core",
    "opendkim",
  ]);
  assert.deepEqual(inputsOf("mail-smtp-stack").members, ["smtp_ip", "smtp_dovecot", "smtp_opendkim", "smtp_service"]);
  for (const files of ["mail-dovecot", "mail-opendkim"])
    assert.ok(registered.get("mail-smtp_ip")!.after.includes(files));
  assert.doesNotMatch(JSON.stringify([...registered]), /of the user/);
  assert.equal((outputs.dnsRecords as unknown[]).length, 3);
});
