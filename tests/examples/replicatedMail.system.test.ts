import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { shortTimeouts } from "../../harness/machines/program";
import { runExample, type Example } from "./mocked";

describe("examples/replicated-mail", () => {
  let example: Example;
  const inputs = (name: string) => example.registered.get(name)!.inputs;
  const after = (name: string) => example.registered.get(name)!.after;

  before(async () => {
    example = await runExample("replicated-mail", "replicated-mail", {
      "replicated-mail:ip": "192.0.2.25",
      "replicated-mail:cidrNetmask": "24",
      "replicated-mail:quorumDevice": "127.0.0.4",
      "replicated-mail:disk": "/dev/vdb",
    });
  });

  test("the cluster fences by watchdog, and has DRBD's tools", () => {
    assert.ok(inputs("mail").watchdog);
    assert.deepEqual(inputs("mail").packages, ["postfix", "drbd-utils"]);
    assert.equal(inputs("smtp_spool_disk").disk, "/dev/vdb");
  });

  test("the active node wins a split, and open sessions get time to finish", () => {
    assert.match(JSON.stringify(inputs("mail").quorumDevice), /"preferActiveReplica":true/);
    assert.ok(example.registered.has("smtp-smtp_grace"));
  });

  test("its timeouts are those that the soak runs", () => {
    for (const [name, value] of Object.entries(shortTimeouts))
      assert.match(JSON.stringify(inputs("mail").quorumDevice), new RegExp(`"${name}":${value}\\b`));
  });

  test("nothing is formatted before the spool's checks, and nothing else is touched before the disk's", () => {
    assert.ok(after("smtp_spool_disk").includes("smtp_spool"));
    for (const name of ["smtp_spool_drbd", "smtp_spool_units", "smtp_ip", "smtp_service"])
      assert.ok(after(name).includes("smtp_spool_disk"), name);
  });

  test("the group starts only when the mount is tied to the promoted replica", () => {
    for (const name of ["smtp_spool-with-drbd", "smtp_spool-after-drbd"])
      assert.ok(after("smtp-stack").includes(name), name);
  });
});
