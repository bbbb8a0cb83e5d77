/** A node is off while the relay changes, and comes back with a configuration that bounces all mail. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, makeProject, oneSuite, succeeded } from "../../../harness/cluster";
import { checkLine } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { addressLeaves, addressNode, freshLabForChecks, program, sh, tls } from "../../../harness/postfix/stack";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";

const suite = oneSuite("bookworm");

for (const standby of ["cold", "hot"] as const)
  test(`a node that has missed a change is the last to serve, in ${standby} standby (${suite})`, async (t) => {
    const lab = await freshLabForChecks(t, suite);
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    const prefers = [
      { node: "node-01", score: 50 },
      { node: "node-02", score: 40 },
    ];
    // Postfix accepts mail for this relay, and then bounces it as a loop.
    const old = deliveryInputs(standby, { relayhost: "[127.0.0.1]", smtpd_banner: "$myhostname old" });
    const project = await makeProject(t, lab, { program: program({ ...old, prefers }) });
    succeeded(await project.up());
    assert.equal(await addressNode(lab), "node-01");

    await stopNode(lab, "node-02");
    await waitMissed(lab, "node-02");
    const current = deliveryInputs(standby, { smtpd_banner: "$myhostname new" });
    const stack = program({ ...current, postfix: { ...current.postfix, tls }, prefers });
    project.writeProgram(stack);
    succeeded(await project.up(["--target", "**:PostfixConfiguration::*"]));
    assert.equal(await addressNode(lab), "node-01");

    const { errors, accepted } = await underLoad(lab, { recipient }, async () => {
      await startNode(lab, "node-02");
      await waitOnline(lab);
      await sh(lab, "node-01", "crm_resource --wait");
      assert.match(await checkLine(lab), /^1 .*node-02 lacks the current files of smtp_postfix: run "pulumi up/);
      await sh(lab, "node-01", "pcs node standby node-01");
      assert.equal(await addressLeaves(lab, "node-01"), "node-03");
    });
    assert.deepEqual(errors, []);
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
    t.diagnostic(`${accepted.length} messages were accepted and delivered`);

    await sh(lab, "node-01", "pcs node standby node-03 --wait");
    assert.match(await banner(lab, 60), /node-02\S* old/);
    const giveBack = await underLoad(lab, { recipient: "root@localhost" }, async () => {
      await sh(lab, "node-01", "pcs node unstandby node-03");
      assert.equal(await addressLeaves(lab, "node-02"), "node-03");
    });
    assert.deepEqual(giveBack.errors, []);

    await sh(lab, "node-01", "pcs node unstandby node-01 --wait");
    succeeded(await project.up());
    assert.equal(await addressNode(lab), "node-03");
    assert.doesNotMatch(await sh(lab, "node-01", "cibadmin --query"), /pulumi-(outdated|current|exempt)/);
    await eventually("the check to pass", async () => (await checkLine(lab)).startsWith("0 ") || undefined);

    if (standby === "cold") return;
    await t.test("an active node that a rollout has missed is exempt until it leaves the cluster", async () => {
      const hosts = lab.hosts.slice(0, 2);
      const hostKeys = Object.fromEntries(hosts.map((host) => [host, lab.hostKeys[host]]));
      project.writeProgram(`${stack}
        new pacemaker.SynchronizedFiles("list", { files: { "/etc/postfix/list": { content: "" } },
          connection: { ...connection, ...${JSON.stringify({ hosts, hostKeys })} } });`);
      succeeded(await project.up());
      await sh(lab, "node-01", "pcs constraint location smtp_ip prefers node-03=1000; crm_resource --wait");
      assert.equal(await addressNode(lab), "node-03");
      await sh(lab, "node-03", "systemctl restart pacemaker");
      await waitOnline(lab);
      await sh(lab, "node-01", "crm_resource --wait");
      assert.equal(await addressNode(lab), "node-01");
    });
  });
