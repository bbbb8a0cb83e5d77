/** What the handlers of a constraint do, depending on what happens to the constraint's resources. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test from "node:test";
import assert from "node:assert/strict";
import { holdsIn } from "../../provider/src/pacemaker/marks/holds";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { locationConstraint, primitive } from "../support/provider";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

const stderr = captureStderr();

/** A running resource with a ban, and the state that release 0.1 stored for the ban. */
function banned() {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  cluster.constraints = `<rsc_location id="ban" rsc="a" node="node-03" score="-INFINITY"/>`;
  const state = { connection, resourceId: "ban", resource: "a", node: "node-03", score: "-INFINITY" };
  const resource = { connection, resourceId: "a", agent: "ocf:heartbeat:Dummy" };
  const holds = () =>
    holdsIn(parseCib(cluster.cib())).map(({ purpose, resource, constraint }) => `${purpose} ${resource} ${constraint}`);
  const isInCib = () => cluster.constraints.includes(`id="ban"`);
  return { cluster, connection, state, resource, holds, isInCib };
}

const inventory = (all: string[], retained: string[] = []) => ({
  __manifest: encodeManifest({ inventory: { all, protected: [], retained } }),
});

test("a constraint stays until its own resource is deleted, and the resource prefers its node", async () => {
  const { cluster, state, resource, holds, isInCib } = banned();
  await locationConstraint.delete("ban", { ...state, ownResources: ["a"] });
  assert.ok(isInCib());
  assert.deepEqual(holds(), ["deleting a ban"]);
  assert.match(cluster.constraints, new RegExp(`node="${cluster.runsOn("a")}" score="INFINITY"`));
  await primitive.delete("a", resource);
  assert.equal(cluster.constraints, "");
  assert.equal(stderr.text, "");
});

test("a constraint is removed at once if the program still declares its resource", async () => {
  const { cluster, state, resource } = banned();
  await primitive.check(resource, resource);
  await locationConstraint.delete("ban", { ...state, ownResources: ["a"] });
  assert.equal(cluster.constraints, "");
});

test("a constraint is removed at once if the program does not own its resource", async () => {
  const { cluster, state } = banned();
  await locationConstraint.delete("ban", { ...state, ownResources: [] });
  assert.equal(cluster.constraints, "");
});

test("without a record of ownership the constraint stays, with a warning and without a hold", async () => {
  const { state, holds, isInCib } = banned();
  await locationConstraint.delete("ban", state);
  assert.ok(isInCib());
  assert.deepEqual(holds(), []);
  assert.match(stderr.text, /ban: stays in the cluster until a is deleted.*"pcs constraint delete ban"/);
});

test("a state of release 0.1 shows no change if the program owns the resource", async () => {
  const { state } = banned();
  await locationConstraint.check(state, { ...state, ...inventory(["a", "ban"]) });
  assert.equal((await locationConstraint.diff("ban", state, state)).changes, false);
});

for (const [title, told] of [
  ["not declared", inventory(["ban"])],
  ["retained on delete", inventory(["a", "ban"], ["a"])],
] as const)
  test(`a state of release 0.1 is migrated without touching the cluster if the resource is ${title}`, async () => {
    const { cluster, state } = banned();
    await locationConstraint.check(state, { ...state, ...told });
    assert.equal((await locationConstraint.diff("ban", state, state)).changes, true);
    const { outs } = await locationConstraint.update("ban", state, state);
    assert.deepEqual(outs.ownResources, []);
    assert.deepEqual(cluster.commits, []);
    assert.equal((await locationConstraint.diff("ban", outs, state)).changes, false);
  });

test("a later run that declares the constraint again adopts it and removes the hold", async () => {
  const { connection, state, holds, cluster } = banned();
  await locationConstraint.delete("ban", { ...state, ownResources: ["a"] });
  // A different connection gives the handlers a new session, as in a new run.
  const later = { ...connection, user: "later" };
  await locationConstraint.create({ ...state, connection: later, score: "-5" });
  assert.deepEqual(holds(), []);
  assert.match(cluster.constraints, /id="ban" .*score="-5"/);
});

test("a later run that keeps the resource without the constraint removes both the constraint and the hold", async () => {
  const { cluster, state, resource } = banned();
  await locationConstraint.delete("ban", { ...state, ownResources: ["a"] });
  const { inputs } = await primitive.check({}, resource);
  const stored = { ...inputs, waits: ["ban"] };
  assert.equal((await primitive.diff("a", stored, inputs)).changes, true);
  await primitive.update("a", stored, inputs);
  assert.equal(cluster.constraints, "");
});
