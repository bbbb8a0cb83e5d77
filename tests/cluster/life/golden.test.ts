import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../../lab";
import { effectiveConfiguration } from "../everyType/snapshot";
import {
  suitesOr,
  cib,
  epoch,
  freshLab,
  makeProject,
  nothingChanged,
  onLab,
  remembered,
  succeeded,
  whereAre,
  type Project,
} from "../harness";
import { all } from "../harness/xml";
import { goldens, resourcesOf, stateFor } from "./golden";
import {
  fingerprintFiles,
  readRecording,
  recordings,
  replaceConfiguration,
  restoreCluster,
  waitingMember,
  type Recording,
} from "./golden/recording";
import { byId, processOf, values } from "./observe";

/** A project with the stored program, into which the stored state is imported. */
async function importStack(t: TestContext, lab: Lab, stored: { name: string; program: string }): Promise<Project> {
  const project = await makeProject(t, lab, { program: stored.program, name: "golden" });
  const file = join(project.dir, "state.json");
  writeFileSync(file, stateFor(lab, stored));
  succeeded(await project.pulumi(["stack", "import", "--stack", "test", "--file", file]));
  return project;
}

/** Everything that a write to the CIB, a restart or a rewritten file would change. */
async function activity(lab: Lab, recording: Recording) {
  const operations = all(await cib(lab), "node_state").flatMap((node) =>
    all(node, "lrm_rsc_op").map(
      ({ attributes }) => `${node.attributes.uname} ${attributes.id} ${attributes["call-id"]}`,
    ),
  );
  const processes = lab.nodes.flatMap(({ name }) => ["postfix", "nginx"].map((unit) => processOf(lab, name, unit)));
  return {
    epoch: await epoch(lab),
    operations: operations.sort(),
    processes: await Promise.all(processes),
    files: await fingerprintFiles(lab, recording),
  };
}

async function upgrade(t: TestContext, lab: Lab, recording: Recording) {
  await replaceConfiguration(lab, recording.configurationBefore);
  const original = await effectiveConfiguration(lab);
  await restoreCluster(t, lab, recording);
  await whereAre(lab, ["smtp_ip", "smtp_service"]);
  await whereAre(lab, ["web_ip", "web_service"]);
  const project = await importStack(t, lab, recording);
  const before = await activity(lab, recording);

  await t.test("preview, up and refresh change nothing", async () => {
    nothingChanged(await project.preview(["--diff"]));
    nothingChanged(await project.up());
    nothingChanged(await project.refresh(["--diff", "--expect-no-changes"]));
    assert.deepEqual(await activity(lab, recording), before);
  });

  await t.test("a new group starts the member that has our mark", async () => {
    const { id, group } = waitingMember;
    assert.deepEqual(values(await byId(lab, id)), { "pulumi-staged": group, "target-role": "Stopped" });
    project.writeProgram(
      `${recording.program}
new pacemaker.ResourceGroup("${group}", { connection, members: [${id}.resourceId] });`,
    );
    succeeded(await project.up());
    await whereAre(lab, [id]);
    assert.deepEqual(values(await byId(lab, id)), {});
  });

  await t.test("destroy restores the earlier configuration", async () => {
    const { steps } = succeeded(await project.destroy());
    for (const { id } of resourcesOf(recording)) assert.ok(steps.includes(`delete ${id}`), `${id} was not deleted`);
    assert.equal(await effectiveConfiguration(lab), original);
    assert.deepEqual(await remembered(lab), []);
    assert.deepEqual(await project.resources(), []);
  });
}

for (const suite of suitesOr("trixie"))
  onLab(suite, "a state that an earlier version wrote", (lab) => {
    for (const golden of goldens)
      test(`${golden.name}: loads, is what its program says, and can be destroyed`, async (t) => {
        const project = await importStack(t, lab(), golden);
        const version = await epoch(lab());
        const plan = succeeded(await project.preview(["--diff"]));
        assert.deepEqual(
          plan.steps.filter((step) => !step.startsWith("same ")).sort(),
          golden.unfinished.map((name) => `update ${name}`).sort(),
        );
        if (golden.unfinished.length === 0) nothingChanged(await project.up(["--expect-no-changes"]));

        // The cluster holds none of it: what is absent is gone already.
        const gone = succeeded(await project.destroy());
        assert.equal(gone.changes.delete, golden.resources);
        assert.deepEqual(await project.resources(), []);
        assert.equal(await epoch(lab()), version);
      });
  });

for (const recording of recordings.map(readRecording)) {
  // A recorded cluster has the units and files of one Debian release.
  const { suite } = recording.cluster;
  test(`an upgrade from ${recording.name} takes over the running cluster (${suite})`, async (t) =>
    upgrade(t, await freshLab(t, suite), recording));
}
