/** The program that `pulumi-pacemaker adopt` generates adopts a running cluster without changing it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { epoch, fenceAgent, onEveryNode, oneSuite, onLab, onNode } from "../../../harness/cluster";
import { makeByHand, objects } from "../kinds/byHand";
import { ours } from "../../../harness/commands/command";
import { adoptInto, newProject, takenOverWhole } from "../../../harness/commands/adoptedProject";

onLab(oneSuite("trixie"), "the program that adopt prints", (lab) => {
  test("adopts a whole manually configured cluster without changing it", async (t) => {
    t.after(() => onEveryNode(lab(), "systemctl enable --now cron"));
    await makeByHand(lab());
    const { program, created } = await takenOverWhole(t, lab());
    assert.ok(!program.includes(fenceAgent.password));
    assert.equal(created, objects.length + 1);
  });

  test("reports what an update would change, and omits resources that would be refused", async (t) => {
    await onEveryNode(lab(), "systemctl enable --now cron");
    await onNode(
      lab(),
      "node-01",
      "/bin/sh",
      "-ec",
      `pcs resource create job systemd:cron op monitor interval=30s
        pcs resource create fine ocf:pacemaker:Dummy
        pcs resource create late ocf:pacemaker:Dummy
        pcs constraint ticket add elsewhere late
        cibadmin --create --scope resources --xml-text '<primitive id="odd" class="ocf" provider="pacemaker" type="Missing"/>'
        crm_resource --wait`,
    );
    const version = await epoch(lab());
    const project = await newProject(t, lab());
    const { code, stderr, program } = await adoptInto(project);
    assert.equal(code, 1);
    assert.match(stderr, /^odd would be refused: .*cannot be used/m);
    assert.match(stderr, /^"pulumi up" would run on node-01: .*systemctl disable .*cron/m);
    assert.match(stderr, /^late is not running.*needs the ticket elsewhere/m);
    assert.match(stderr, /^index\.ts was written\. Read the messages/m);
    assert.match(program, /Not declared[^]*- odd would be refused/);
    assert.doesNotMatch(program, /new pacemaker\.Primitive\("odd"/);

    const named = await ours(lab(), ["adopt", "fine"]);
    assert.equal(named.stderr, "");
    assert.equal(named.code, 0);
    assert.deepEqual(named.stdout.match(/new pacemaker\.\w+\("\w+"/g), ['new pacemaker.Primitive("fine"']);
    assert.equal(await epoch(lab()), version);

    const wrong = await ours(lab(), ["adopt", "fine", "nothing"]);
    assert.equal(wrong.code, 2);
    assert.match(wrong.stderr, /the cluster has no nothing/);
    assert.match(wrong.stdout, /^throw new Error\("pulumi-pacemaker adopt failed/m);
  });
});
