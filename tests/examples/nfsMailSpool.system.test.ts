import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { ownInputs, runExample, type Example } from "./mocked";

describe("examples/nfs-mail-spool", () => {
  let example: Example;
  const inputs = (name: string) => ownInputs(example.registered.get(name)!);
  const after = (name: string) => example.registered.get(name)!.after;

  before(async () => {
    example = await runExample("nfs-mail-spool", "mail", {
      "mail:ip": "192.0.2.25",
      "mail:cidrNetmask": "24",
      "mail:device": "198.51.100.5:/export/mail-spool",
      "mail:fstype": "nfs4",
      "mail:mountOptions": "hard,noatime",
      "mail:fenceAgent": "fence_apc_snmp",
      "mail:fenceOptions": JSON.stringify({ ip: "198.51.100.20" }),
      "mail:plugs": JSON.stringify({ "node-01": 1, "node-02": 2 }),
    });
  });

  test("the export is mounted at Postfix's queue, before the address and Postfix", () => {
    const spool = inputs("mail_spool");
    assert.equal(spool.agent, "ocf:heartbeat:Filesystem");
    assert.deepEqual(spool.options, {
      device: "198.51.100.5:/export/mail-spool",
      directory: "/var/spool/postfix",
      fstype: "nfs4",
      options: "hard,noatime",
    });
    const members = ["mail_spool", "mail_ip", "mail_postfix"];
    assert.deepEqual(inputs("mail-stack").members, members);
    for (const name of ["mail_spool", "mail_ip", "mail_service"]) assert.equal(inputs(name).group, "mail");
  });

  test("the objects in the cluster are those of the earlier version, so that a deployed copy is taken over", () => {
    const ids = ["mail_spool", "mail_ip", "mail_service", "mail-stack"].map((name) => inputs(name).resourceId);
    assert.deepEqual(ids, ["mail_spool", "mail_ip", "mail_postfix", "mail"]);
    assert.equal(inputs("mail_ip").sticky, true);
    assert.deepEqual(inputs("mail_spool").operations, {
      start: { timeout: "60s" },
      stop: { timeout: "60s" },
      monitor: { interval: "20s", timeout: "40s" },
    });
  });

  test("nothing of it is there before fencing", () => {
    assert.ok(after("fencing").includes("power"));
    for (const member of ["mail_spool", "mail_ip", "mail_service"])
      assert.ok(after(member).includes("fencing"), member);
  });

  test("nothing else is touched before the spool has passed its checks", () => {
    for (const name of ["mail_spool_units", "mail_ip", "mail_service"])
      assert.ok(after(name).includes("mail_spool"), name);
  });

  test("exports where mail is taken, and the node that does", () => {
    assert.deepEqual(example.outputs, { activeNode: "node-02", endpoint: "192.0.2.25:25" });
  });
});
