/** What Pulumi does to a two-node relay with `waitForQuorum: false` while the nodes are apart, and when they meet again. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cibText, eventually, failedWith, nothingChanged, succeeded } from "../../../harness/cluster";
import { sh } from "../../../harness/postfix/stack";
import { Faults } from "../../../harness/withoutQuorum/faults";
import { deployRelay, relayProgram } from "../../../harness/withoutQuorum/stack";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";

const version = (number: number) => ({
  main: { smtpd_banner: `$myhostname version ${number}` },
  properties: { "cluster-recheck-interval": `${number}min` },
});

test("a node that has missed a change does not undo it", async (t) => {
  const { lab, project } = await deployRelay(t, 2, version(10));
  const update = (number: number) => {
    project.writeProgram(relayProgram(version(number)));
    return project.up();
  };
  const assertEverywhere = async (number: number) => {
    await waitOnline(lab);
    succeeded(await project.up());
    for (const { name } of lab.nodes) {
      assert.match(await cibText(lab, name), new RegExp(`name="cluster-recheck-interval" value="${number}min"`));
      assert.equal(await sh(lab, name, "postconf -h smtpd_banner"), `$myhostname version ${number}\n`);
    }
  };
  const epochOn = async (node: string) => Number(/ epoch="(\d+)"/.exec(await cibText(lab, node))![1]);

  await t.test("in a split, although it has counted more changes of its own", async () => {
    await new Faults(lab).during([{ kind: "heartbeats", sides: [["node-01"], ["node-02"]] }], async () => {
      await waitMissed(lab, "node-02");
      succeeded(await update(11));
      const [changed, missed] = (await cibText(lab, "node-01")).includes('value="11min"')
        ? ["node-01", "node-02"]
        : ["node-02", "node-01"];
      await sh(lab, missed, `cibadmin --modify --xml-text '<cib epoch="${(await epochOn(changed)) + 100}"/>'`);
      assert.ok((await epochOn(missed)) > (await epochOn(changed)));
    });
    await assertEverywhere(11);
    nothingChanged(await project.up());
  });

  await t.test("the survivor of two nodes takes a change", async () => {
    await stopNode(lab, "node-02");
    await waitMissed(lab, "node-02");
    succeeded(await update(12));
    assert.match(succeeded(await project.refresh()).output, /node-02 did not receive these files/);
  });

  await t.test("a node that has booted alone takes none, until an operator runs the command of the error", async () => {
    await stopNode(lab, "node-01");
    await startNode(lab, "node-01");
    await eventually("a DC", async () => /Current DC: node-01/.exec(await sh(lab, "node-01", "crm_mon -1"))?.[0], 90);
    failedWith(await project.refresh(), /Mail is not affected/);
    const { output } = failedWith(await update(13), /Mail is not affected/);
    await sh(lab, "node-01", /if you know that they are off, run "([^"]+)"/.exec(output)![1]!);
    await eventually("quorum", async () => /with quorum/.exec(await sh(lab, "node-01", "crm_mon -1"))?.[0]);
    succeeded(await update(13));
    await startNode(lab, "node-02");
    await assertEverywhere(13);
  });
});
