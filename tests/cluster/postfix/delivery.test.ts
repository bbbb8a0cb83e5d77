/** The cold program under load: nobody notices a planned move, faults are noticed, and every message arrives. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { underLoad } from "../../../harness/delivery/load";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";
import { makeSticky } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { banner, makeProject, nothingChanged, oneSuite, succeeded } from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import { checkLine } from "../../../harness/commands/command";
import {
  addressLeaves,
  addressNode,
  everywhere,
  freshLabForChecks,
  handIn,
  hangPostfix,
  installedFiles,
  ourTables,
  program,
  sh,
  waitForResults,
} from "../../../harness/postfix/stack";
import { pullCable } from "../../../harness/network/faults";
import { addServiceNetwork, repairServiceNetwork } from "../../../lab/serviceNetwork";

const suite = oneSuite("bookworm");

test(`gracePeriod, autoDrain and healthCheck (${suite})`, async (t) => {
  const lab = await addServiceNetwork(await freshLabForChecks(t, suite));
  await makeSticky(lab);
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const project = await makeProject(t, lab, { program: program(deliveryInputs("cold")) });
  succeeded(await project.up());
  const first = await addressNode(lab);

  await t.test("a second up changes nothing", async () => void nothingChanged(await project.up()));

  await t.test("no client sees an error in a standby, and no mail is left behind", async () => {
    const { errors, accepted } = await underLoad(lab, { recipient }, async () => {
      await sh(lab, first, `pcs node standby ${first}`);
      await addressLeaves(lab, first);
    });
    assert.deepEqual(errors, []);
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
  });

  await t.test("mail that is handed in on a passive node is delivered", async () => {
    const messageId = await handIn(lab, first, recipient);
    const operations = await Operations.watch(lab);
    await sh(lab, first, `pcs node unstandby ${first}`);
    assert.deepEqual(await missingAfter(relay, [messageId], 90_000), []);
    assert.deepEqual(
      (await operations.tasks()).filter((task) => task.startsWith("stop")),
      [],
    );
    assert.match(await checkLine(lab), /^0 PACEMAKER OK/);
  });

  await t.test("the address leaves a node whose cable is pulled, and stays away when it is back", async () => {
    const cut = await addressNode(lab);
    await pullCable(lab, cut);
    const next = await addressLeaves(lab, cut);
    assert.match(await banner(lab, 60), new RegExp(next));
    await waitForResults(lab, { [cut]: "banned", [next]: "passed" });
    assert.match(
      await checkLine(lab, "--connect"),
      new RegExp(`^1 PACEMAKER WARNING - on ${cut}, eth1 has no carrier`),
    );
    await repairServiceNetwork(lab);
    await waitForResults(lab, { [next]: "passed" });
  });

  await t.test("the address leaves a hung Postfix, whose node is banned, and clients are served again", async () => {
    const hung = await addressNode(lab);
    await waitForResults(lab, { [hung]: "passed" });
    await hangPostfix(lab, hung);
    const next = await addressLeaves(lab, hung);
    const { accepted } = await underLoad(lab, { recipient }, () =>
      waitForResults(lab, { [hung]: "banned", [next]: "passed" }),
    );
    assert.deepEqual(await missingAfter(relay, accepted, 60_000), []);
  });

  await t.test("destroy leaves no rule and no file", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await ourTables(lab), everywhere(lab, ""));
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
  });
});
