/** The program of README.md, word for word, on two machines that have the packages. Its addresses are those of the lab. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { banner, epoch, freshMachines, nothingChanged, oneSuite, onNode, succeeded } from "../../harness/cluster";
import { underLoad } from "../../harness/delivery/load";
import { missingAfter, startRelay } from "../../harness/mail/relay";
import { relayProject } from "../../harness/mailRelay/example";
import { addressLeaves, addressNode, everywhere, waitForResults } from "../../harness/postfix/stack";
import { REPO } from "../../harness/places";
import { stopNode } from "../../lab";

const program = /```typescript\n(.*?)```/s.exec(readFileSync(join(REPO, "README.md"), "utf8"))![1]!;
const suite = oneSuite("bookworm");

test(`the README's program (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "installed", 2);
  const smarthost = await startRelay(lab);
  t.after(() => smarthost.stop());
  const project = await relayProject(t, lab, { program, language: "typescript" });

  /** Clients send mail before, during and after the work. None may see an error, and each message must arrive. */
  async function assertRelays(work: () => Promise<unknown> = () => Promise.resolve()): Promise<void> {
    const { errors, accepted } = await underLoad(lab, { recipient: "somebody@example.net" }, work);
    assert.deepEqual(errors, []);
    assert.deepEqual(await missingAfter(smarthost, accepted, 120_000), []);
  }

  succeeded(await project.up([], { timeoutSeconds: 600 }));
  const first = await addressNode(lab);

  await t.test("it exports the endpoint, and relays mail to the smarthost", async () => {
    assert.deepEqual(await project.outputs(), { activeNode: first, endpoint: `${lab.floatingAddress}:25` });
    await assertRelays();
  });

  await t.test("a second up changes nothing", async () => {
    const version = await epoch(lab);
    nothingChanged(await project.up(["--expect-no-changes"]));
    assert.equal(await epoch(lab), version, "the CIB was changed");
  });

  await t.test("no client sees an error in a planned move", async () => {
    await assertRelays(async () => {
      await onNode(lab, first, "pcs", "node", "standby", first);
      await addressLeaves(lab, first);
    });
    await onNode(lab, first, "pcs", "node", "unstandby", first);
    await waitForResults(lab, everywhere(lab, "passed"));
  });

  await t.test("the other node relays after a power cut", async () => {
    await stopNode(lab, await addressNode(lab));
    await banner(lab, 60);
    await assertRelays();
  });
});
