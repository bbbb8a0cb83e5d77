/** Takes one program with every resource type through create, update, refresh, replace and delete on one lab. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { expectations, type Expectation } from "./everyType/expectations";
import { everyTypeProgram, prepareLab, type Revision } from "./everyType/program";
import { effectiveConfiguration, takeSnapshot, type Snapshot } from "./everyType/snapshot";
import {
  epoch,
  freshLab,
  makeProject,
  nameOf,
  nothingChanged,
  oneSuite,
  ownerMarks,
  remembered,
  succeeded,
  type Outcome,
  type Project,
} from "../../harness/cluster";

/** Runs a check for each type, and fails with the names and the messages of all types that do not pass it. */
function checkEveryType(check: (expectation: Expectation) => void): void {
  const failures = expectations.flatMap((expectation) => {
    try {
      check(expectation);
      return [];
    } catch (error) {
      const { type, name } = expectation;
      return [`${type} (${name}): ${(error as Error).message}`];
    }
  });
  if (failures.length > 0) assert.fail(failures.join("\n"));
}

function assertCluster(snapshot: Snapshot, phase: Revision | "destroyed") {
  checkEveryType(({ read, updated, replaced = updated, ...others }) => {
    const expected = { ...others, updated, replaced }[phase];
    assert.deepEqual(read(snapshot), expected);
  });
}

const operationsOn = ({ steps }: Outcome, name: string) =>
  steps
    .map((step) => step.split(" "))
    .filter(([operation, on]) => on === name && operation !== "refresh")
    .map(([operation]) => operation);

function assertOperation(outcome: Outcome, operation: string): void {
  checkEveryType(({ name }) => assert.deepEqual(operationsOn(outcome, name), [operation]));
}

async function outputsByName(project: Project) {
  const resources = await project.resources(true);
  return new Map(resources.map(({ urn, outputs }) => [nameOf(urn), outputs]));
}

const suite = oneSuite("trixie");

test(`every resource type is created, updated, repaired and destroyed (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  await prepareLab(t, lab);
  const original = await effectiveConfiguration(lab);
  const originalNodes = (await takeSnapshot(lab)).nodes;
  const project = await makeProject(t, lab, { program: everyTypeProgram("created") });

  // Each phase needs the one before it, so none runs after a failure.
  let failed = false;
  const phase = async (name: string, run: () => Promise<void>) => {
    if (failed) return;
    failed = true;
    await t.test(name, async () => {
      await run();
      failed = false;
    });
  };

  await phase("up creates every type", async () => {
    assertOperation(succeeded(await project.up()), "create");
    assertCluster(await takeSnapshot(lab), "created");
  });

  await phase("refresh and up change nothing", async () => {
    const version = await epoch(lab);
    const outcome = succeeded(await project.up(["--refresh"]));
    assertOperation(outcome, "same");
    nothingChanged(outcome);
    assert.equal(await epoch(lab), version);
  });

  await phase("one up updates every type in place", async () => {
    project.writeProgram(everyTypeProgram("updated"));
    assertOperation(succeeded(await project.up()), "update");
    assertCluster(await takeSnapshot(lab), "updated");
  });

  await phase("one refresh finds drift in every type", async () => {
    const before = await outputsByName(project);
    const snapshot = await takeSnapshot(lab);
    for (const { drift } of expectations) await drift(lab, snapshot);
    const drifted = await takeSnapshot(lab);
    checkEveryType(({ read, updated }) => assert.notDeepEqual(read(drifted), updated));

    const version = await epoch(lab);
    succeeded(await project.refresh());
    assert.equal(await epoch(lab), version);
    const after = await outputsByName(project);
    checkEveryType(({ name, driftOutput }) => {
      const found = after.get(name)?.[driftOutput];
      assert.notEqual(found, undefined, `${driftOutput} is missing`);
      assert.notDeepEqual(found, before.get(name)?.[driftOutput]);
    });
  });

  await phase("one up repairs the drift in every type", async () => {
    assertOperation(succeeded(await project.up()), "update");
    assertCluster(await takeSnapshot(lab), "updated");
  });

  await phase("another agent or id replaces a resource", async () => {
    project.writeProgram(everyTypeProgram("replaced"));
    const { steps } = succeeded(await project.up());
    for (const name of ["worker", "pager"]) assert.ok(steps.includes(`replace ${name}`), steps.join("\n"));
    // The constraints and the tag that name the primitive have to be there again, too.
    assertCluster(await takeSnapshot(lab), "replaced");
  });

  await phase("destroy deletes every type", async () => {
    assertOperation(succeeded(await project.destroy()), "delete");
    const snapshot = await takeSnapshot(lab);
    assertCluster(snapshot, "destroyed");
    assert.equal(await effectiveConfiguration(lab), original);
    assert.deepEqual(await ownerMarks(lab), {});
    assert.deepEqual(await remembered(lab), []);
    assert.deepEqual(await project.resources(), []);
    snapshot.nodes.forEach((node, index) => {
      assert.equal(node.addresses, originalNodes[index]!.addresses);
      // As documented, Postfix stays stopped and disabled.
      assert.doesNotMatch(node.listeners, /:(25|80)\b/, node.name);
      assert.equal(node.postfixAtBoot, "disabled", node.name);
    });
  });
});
