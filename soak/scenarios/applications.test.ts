/** Planned moves under the clients that a relay has. In hot standby, no stop of Postfix closes their connections. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, oneSuite, succeeded } from "../../harness/cluster";
import { openSession } from "../../harness/delivery/openSession";
import { startSendingPostfix } from "../../harness/delivery/sendingPostfix";
import { deliveryInputs, recipient } from "../../harness/delivery/stack";
import { makeSticky, restore } from "../../harness/intake/stack";
import { missingAfter, startRelay } from "../../harness/mail/relay";
import { addressLeaves, addressNode, freshLabForChecks, program, sh } from "../../harness/postfix/stack";
import { startPools, type Attempt } from "./pools";

const suite = oneSuite("trixie");

test(`planned moves under applications (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  await makeSticky(lab);
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const inputs = deliveryInputs("hot", { smtpd_end_of_data_restrictions: "sleep 1", smtpd_tls_security_level: "may" });
  const project = await makeProject(t, lab, { program: program(inputs) });
  succeeded(await project.up());

  /** Returns what the agent has logged. */
  async function move(): Promise<string> {
    const [node, since] = [await addressNode(lab), Math.floor(Date.now() / 1000)];
    await sh(lab, node, `pcs node standby ${node}`);
    await addressLeaves(lab, node);
    return sh(lab, node, `journalctl --sync; journalctl -q -o cat -t smtp_grace --since @${since}`);
  }

  await t.test("Jakarta Mail's pools, clients with a connect timeout, and a sending Postfix", async (t) => {
    await restore(lab, "hot");
    const pools = await startPools(t, lab, recipient);
    const senders = [false, true].map((usesTls) =>
      startSendingPostfix(lab, { recipients: [recipient], connections: 4, backlog: 20, usesTls }),
    );
    t.after(() => Promise.all(senders.map((one) => one.stop())));
    await Promise.all(senders.map((one) => one.reuses()));
    const log = await move();
    const [attempts] = await Promise.all([pools.stop(), ...senders.map((one) => one.finish())]);
    const having = (outcome: Attempt["outcome"]) => attempts.filter((one) => one.outcome === outcome);
    const accepted = [
      ...having("accepted").map(({ messageId }) => messageId),
      ...senders.flatMap((one) => one.outcome().accepted),
    ];
    const lost = await missingAfter(relay, accepted, 60_000);
    t.diagnostic(`${accepted.length} messages accepted, ${having("broken").length} sent again on a new connection`);
    const problems = {
      hung: having("hung").map(({ client }) => client),
      notConnected: having("not connected").map(({ client, error }) => `${client}: ${error}`),
      // A pool that does not test its connections learns of their end from its next MAIL command.
      broken: having("broken").filter(({ kind }) => kind !== "unchecked"),
      deferred: senders.flatMap((one) => one.outcome().failures),
      lost,
      duplicates: relay.arrived().filter((id, index, all) => all.indexOf(id) !== index),
      logged: log.split("\n").filter(Boolean),
    };
    assert.deepEqual(Object.fromEntries(Object.entries(problems).filter(([, found]) => found.length > 0)), {});
  });

  await t.test("a client whose transaction outlasts the period sees the end of its session", async (t) => {
    await restore(lab, "hot");
    const session = await openSession(lab, "in a transaction");
    t.after(() => session.close());
    assert.match(await move(), /has ended: 1 sessions are open/);
    await eventually("the client to see the end", () => Promise.resolve(session.hasEnded() || undefined), 10);
  });
});
