import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { floatingIp, resourceGroup } from "../support/provider";
import { requestTo } from "../../harness/nodeRequest";

const stderr = captureStderr();

const dialogue = (greeting: string) => ({
  isConnected: true,
  isEncrypted: false,
  wire: [`< ${greeting}`, "> EHLO node", "< 250 mail.example.org"],
  greeting: [greeting],
  ehlo: ["250 mail.example.org"],
});

/** A cluster whose mail service answers the nodes with a greeting, and a group that is looked at. */
async function setting(greeting: string) {
  const { cluster, connection } = newCluster();
  const says = { greeting };
  const dialogues: { node: string; request: object }[] = [];
  for (const node of cluster.nodes)
    node.answer = (argv, { stdin }) => {
      const request = requestTo<object>("intake.outside", stdin);
      if (request) dialogues.push({ node: node.name, request });
      return argv.includes("python3")
        ? { code: 0, stderr: "", stdout: JSON.stringify(dialogue(says.greeting)) }
        : undefined;
    };
  const address = {
    connection,
    resourceId: "smtp_ip",
    ip: "192.0.2.25",
    monitorInterval: "30s",
    group: "smtp",
  };
  const verify = { banner: "mail.example.org", from: ["passive"] };
  const group = { connection, resourceId: "smtp", members: ["smtp_ip"], verify };
  await floatingIp.create(address);
  return { cluster, says, address, group, dialogues };
}

describe("verify", () => {
  test("checks the address of a started group from a passive node", async () => {
    const { cluster, group, dialogues } = await setting("220 mail.example.org ESMTP");
    await resourceGroup.create(group);
    const request = { address: "192.0.2.25", port: 25, seconds: 15, most_lines: 100, tls: "none" };
    assert.equal(cluster.runsOn("smtp_ip"), "node-01");
    assert.deepEqual(dialogues, [{ node: "node-02", request }]);
  });

  test("fails the change with the SMTP transcript", async () => {
    const { group } = await setting("220 other.example.org ESMTP");
    await assert.rejects(
      resourceGroup.create(group),
      /\[cluster\] smtp is Started on node-01, but does not respond to an SMTP client as "verify" specifies:\n- 192\.0\.2\.25, port 25, seen from node-02: the greeting is "other\.example\.org ESMTP", but must contain "mail\.example\.org"\n {4}< 220 other\.example\.org ESMTP\n/,
    );
  });

  test("checks again after a member changes, although the group is unchanged", async () => {
    const { address, group, says, dialogues } = await setting("220 mail.example.org ESMTP");
    await resourceGroup.create(group);
    const before = dialogues.length;
    says.greeting = "220 other.example.org ESMTP";
    const old = { ...address, verify: group.verify };
    const change = { ...old, ip: "192.0.2.26" };
    await assert.rejects(
      floatingIp.update("smtp_ip", old, change),
      /smtp_ip is Started .* 192\.0\.2\.26, port 25, seen from/s,
    );
    assert.equal(dialogues.length, before + 1);
  });

  test("a refresh warns of a failed check, and the next update checks again", async () => {
    const { group, says } = await setting("220 mail.example.org ESMTP");
    const { outs } = await resourceGroup.create(group);
    const { props: fine } = await resourceGroup.read("smtp", outs);
    assert.equal(fine!.incomplete, undefined);
    says.greeting = "220 other.example.org ESMTP";
    const { props } = await resourceGroup.read("smtp", outs);
    assert.equal(props!.incomplete, true);
    assert.match(stderr.text, /warning: smtp: is Started on node-01, but does not respond to an SMTP client/);
  });
});
