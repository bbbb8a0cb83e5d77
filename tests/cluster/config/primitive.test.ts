/** The lifecycle of a Primitive, the handover of units and addresses, and the limits survives and maxDisruption. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, operationsOf, values } from "../../../harness/life/observe";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";
import { assertRefused, createDummies, declare, deploy, dummy, previewOf, shell } from "./helpers";
import { members, previewMessages, stack, web } from "./previewProgram";

const canary = "canary-of-an-option";

const job = (options: string, interval = "20s", more = "") =>
  dummy(
    "job",
    `options: { ${options}, passwd: pulumi.secret("${canary}") },
    operations: { monitor: { interval: "${interval}", timeout: "15s" } }, ${more}`,
  );

onFileCluster(oneSuite("bookworm"), "primitives", (lab) => {
  test("are adopted, repaired and updated, and never show a secret option", async (t) => {
    await shell(
      lab(),
      `pcs resource create job ocf:pacemaker:Dummy fake=one passwd=${canary} op monitor interval=20s timeout=15s`,
    );
    const version = await epoch(lab());
    const project = await makeProject(t, lab(), { program: job(`fake: "two"`) });
    const outputs = [
      failedWith(await project.up(), "its fake differs from the declared value", 'set adopt to "update"').output,
    ];
    outputs.push((await deploy(project, job(`fake: "one"`))).output);
    assert.equal(await epoch(lab()), version);

    // Drift in declared values is shown and repaired. Values that an operator added are kept.
    await shell(lab(), "pcs resource update job op_sleep=0 fake=two meta priority=5");
    outputs.push(await previewOf(project, job(`fake: "one"`), ["--refresh", "--diff"]));
    assert.match(outputs.at(-1)!, /fake/);
    outputs.push(succeeded(await project.up(["--refresh"])).output);
    const kept = { passwd: canary, op_sleep: "0", priority: "5" };
    assert.deepEqual(values(await byId(lab(), "job")), { ...kept, fake: "one" });

    const changed = job(`fake: "three"`, "10s", `meta: { "migration-threshold": 3 }, utilization: { memory: 100 }`);
    outputs.push(await previewOf(project, changed));
    assert.match(outputs.at(-1)!, /ocf:pacemaker:Dummy applies the change to fake with a reload, without a restart/);
    outputs.push(succeeded(await project.up()).output, await project.exportText());
    assert.deepEqual(values(await byId(lab(), "job")), {
      ...kept,
      fake: "three",
      "migration-threshold": "3",
      memory: "100",
    });
    assert.equal((await operationsOf(lab(), "job"))["monitor 10s"], "15s");

    const spool = { agent: "ocf:heartbeat:Filesystem", options: { device: "/dev/x", directory: "/x" } };
    const refused = await assertRefused(project, [
      [job(`fakke: "one"`), "node-01: fakke is not a parameter of the agent"],
      [declare("Primitive", "spool", spool), "node-03: fstype is missing: the agent requires it"],
      [declare("Primitive", "none", { agent: "ocf:heartbeat:NoSuchAgent" }), "node-02: it is not installed"],
    ]);
    for (const text of [...outputs, ...refused]) assert.ok(!text.includes(canary), "a secret option was shown");
  });

  test("pass a unit and an address to resources that are declared earlier", async (t) => {
    for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
    const project = await makeProject(t, lab(), {
      program: programOf(service("old", "life-one"), address("old_ip", 31)),
    });
    succeeded(await project.up());
    project.writeProgram(
      programOf(service("new", "life-one"), address("new_ip", 31), service("old", "life-two"), address("old_ip", 32)),
    );
    succeeded(await project.preview());
    const outcome = succeeded(await project.up());
    assert.deepEqual(outcome.changes, { create: 2, update: 2, same: 1 });
    for (const id of ["new", "old", "new_ip", "old_ip"]) await whereAre(lab(), [id]);
  });

  test("in a group get a warning for survives, and are not disrupted by changes that maxDisruption allows", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    const project = await makeProject(t, lab(), { program: stack(31, { survives: 1 }) });
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    assert.deepEqual(previewMessages(succeeded(await project.preview())), []);
    const others = lab().nodes.flatMap(({ name }) => (name === node ? [] : [name]));
    await shell(lab(), `pcs constraint location web avoids ${others.join(" ")}`);
    const banned = await configuration(lab());
    const [warning = "", ...more] = previewMessages(succeeded(await project.preview()));
    assert.deepEqual(more, []);
    assert.match(
      warning,
      new RegExp(
        `^web: would not survive the loss of ${node}, although survives is 1: web_ip, web_service would not run on any node:\n`,
      ),
    );
    for (const one of others) assert.match(warning, new RegExp(`web is banned from ${one} by`));
    // maxDisruption and survives are not stored in the CIB.
    project.writeProgram(stack(31, { maxDisruption: "none" }));
    assert.deepEqual(succeeded(await project.up()).changes, { same: 3, update: 1 });
    assert.equal(await configuration(lab()), banned);

    // A resource that cannot start anyway does not count as disrupted.
    await shell(
      lab(),
      `${createDummies("waiting")}
       pcs resource create off ocf:pacemaker:Dummy --disabled
       pcs constraint order off then waiting`,
    );
    const noDisruption = { maxDisruption: "none", meta: { priority: 5 } };
    project.writeProgram(stack(31, noDisruption));
    succeeded(await project.preview());
    succeeded(await project.up());

    // One run raises the group's limit to "move" and removes a member from the group.
    project.writeProgram(
      programOf(
        address("web_ip", 31, web),
        service("web_service", "gate-one"),
        group("web", ["web_ip"], { maxDisruption: "move" }),
      ),
    );
    succeeded(await project.preview());
    succeeded(await project.up());
  });
});
