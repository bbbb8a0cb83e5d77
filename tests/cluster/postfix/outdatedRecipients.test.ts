/** A node is off while a recipient is added, and is later the only one that can serve. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, makeProject, oneSuite, onEveryNode, succeeded } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { deliveryInputs } from "../../../harness/delivery/stack";
import {
  addressNode,
  everywhere,
  freshLabForChecks,
  installedFiles,
  program,
  reloadCounts,
  sh,
  waitForResults,
} from "../../../harness/postfix/stack";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";

const suite = oneSuite("bookworm");

function programWith(...names: string[]): string {
  const inputs = deliveryInputs("hot", {
    relay_recipient_maps: "$default_database_type:/etc/postfix/recipients",
    maximal_queue_lifetime: "6d",
  });
  const maps = { recipients: { content: names.map((name) => `${name}@dest.test OK\n`).join("") } };
  return program({ ...inputs, postfix: { ...inputs.postfix, maps }, prefers: [{ node: "node-01", score: 50 }] });
}

test(`an outdated node refuses no recipient for good (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  const replyTo = async (name: string): Promise<number> => {
    const dialogue = `import smtplib; s = smtplib.SMTP("${lab.floatingAddress}"); s.helo(); s.mail("")`;
    return Number(await sh(lab, "node-01", `python3 -c '${dialogue}; print(s.rcpt("${name}@dest.test")[0])'`));
  };
  const project = await makeProject(t, lab, { program: programWith("old") });
  succeeded(await project.up());
  const mainCf = await sh(lab, "node-02", "cat /etc/postfix/main.cf");
  await stopNode(lab, "node-02");
  await waitMissed(lab, "node-02");
  project.writeProgram(programWith("old", "new"));
  succeeded(await project.up(["--target", "**:PostfixConfiguration::*"]));
  assert.deepEqual([await replyTo("new"), await replyTo("nobody")], [250, 550]);

  await startNode(lab, "node-02");
  await waitOnline(lab);
  await waitForResults(lab, everywhere(lab, "passed"));
  await sh(lab, "node-01", "pcs node standby node-01 node-03 --wait");
  await banner(lab, 60);
  assert.equal(await addressNode(lab), "node-02");
  assert.deepEqual([await replyTo("old"), await replyTo("new")], [250, 450]);
  assert.equal((await reloadCounts(lab))["node-02"], 0, "Postfix has started with the settings");
  await sh(lab, "node-01", "pcs node unstandby node-01 node-03 --wait");
  assert.doesNotMatch((await ours(lab, ["explain"])).stdout, /soft_bounce|queue_lifetime/);

  await t.test("it answers as usual once it has the files", async () => {
    await sh(lab, "node-01", "pcs node standby node-01 node-03 --wait");
    succeeded(await project.up());
    await eventually("the refusal of an unknown recipient", async () => (await replyTo("nobody")) === 550 || undefined);
    assert.equal(await replyTo("new"), 250);
    const settings = (text: string) => text.split("\n").sort();
    assert.deepEqual(settings(await sh(lab, "node-02", "cat /etc/postfix/main.cf")), settings(mainCf));
  });

  await t.test("a node that is marked while it runs follows, and a destroy takes the settings out", async () => {
    await sh(lab, "node-01", "pcs node unstandby node-01 node-03 --wait");
    const hosts = lab.hosts.slice(0, 2);
    const hostKeys = Object.fromEntries(hosts.map((host) => [host, lab.hostKeys[host]]));
    project.writeProgram(`${programWith("old", "new")}
      new pacemaker.SynchronizedFiles("list", { files: { "/etc/postfix/list": { content: "" } },
        connection: { ...connection, ...${JSON.stringify({ hosts, hostKeys })} } }, { retainOnDelete: true });`);
    succeeded(await project.up());
    const softBounce = () => onEveryNode(lab, "postconf -h soft_bounce");
    await eventually("soft_bounce on node-03", async () => (await softBounce())["node-03"] === "yes\n" || undefined);
    succeeded(await project.destroy());
    assert.deepEqual(await softBounce(), everywhere(lab, "no\n"));
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
  });
});
