/** The plugin's input `monitors`, which stands for the list in `operations.monitor`. */
import { newCluster } from "../../resources/fakeSsh";
import { captureStderr } from "../../resources/captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { parsePulumiPreview } from "../../../provider/src/cli/preview/steps";
import { parseClusterResources } from "../../../provider/src/cli/stackState";
import { wrapSecret } from "../../../provider/src/cli/plugin/secrets";
import { encodeChangedInputs } from "../../../provider/src/cli/plugin/service";
import { primitive } from "../../support/provider";
import { unknownValue } from "../../../provider/src/engine/lifecycle/schema";
import { provider } from "./provider";
import { unreachableSession } from "../../support/deployment";

type Properties = Record<string, unknown>;

captureStderr();

const urnOf = (type: string) => `urn:pulumi:test::infra::pacemaker:index:${type}::db`;
const urn = urnOf("Primitive");
const promoted = { role: "Promoted", interval: "15s" };
const unpromoted = { role: "Unpromoted", interval: "16s" };
const monitors = [promoted, unpromoted];
const stop = { timeout: "60s" };

/** The two properties under test, without the ones that are absent. */
const formOf = (properties: unknown) =>
  Object.fromEntries(
    Object.entries(properties as Properties).filter(([name]) => ["operations", "monitors"].includes(name)),
  );

/** A cluster that already has the resource, so that `create` adopts it. The fake pcs cannot create a Primitive. */
function setUp({ startFails = false } = {}) {
  const { cluster, connection } = newCluster();
  if (startFails) cluster.startFails.add("db");
  cluster.edit(
    "resource create db ocf:pacemaker:Stateful op monitor role=Promoted interval=15s monitor role=Unpromoted interval=16s stop interval=0s timeout=60s",
  );
  for (const node of cluster.nodes)
    node.answer = (argv) =>
      argv.includes("--show-metadata")
        ? { code: 0, stdout: `<resource-agent name="Stateful"><parameters/></resource-agent>`, stderr: "" }
        : undefined;
  const base = { connection, resourceId: "db", agent: "ocf:pacemaker:Stateful" };
  const check = async (given: Properties, olds: Properties = {}) => {
    const { inputs, failures } = await provider.check!(urn, olds, { ...base, ...given });
    assert.deepEqual(failures, []);
    return inputs as Properties;
  };
  const create = async (given: Properties) => (await provider.create!(urn, await check(given))).outs as Properties;
  return { cluster, base, check, create };
}

test("check, create, read and update return the list as monitors, not as operations.monitor", async () => {
  const { check, create } = setUp();
  const given = { monitors, operations: { stop } };
  const inputs = await check(given);
  const outs = await create(given);
  const read = await provider.read!("db", urn, outs);
  for (const result of [inputs, outs, read.props, read.inputs]) assert.deepEqual(formOf(result), given);
  assert.equal((await provider.diff!("db", urn, outs, inputs)).changes, false);

  const more = { ...given, rollback: true };
  const updated = await provider.update!("db", urn, outs, await check(more, inputs));
  assert.deepEqual(formOf(updated.outs), given);
});

test("the list that an SmtpStack declares for a child is accepted, and returned as monitors", async () => {
  const child = urnOf("SmtpStack$pacemaker:index:Primitive");
  const given = { ...setUp().base, operations: { monitor: monitors, stop } };
  const { inputs, failures } = await provider.check!(child, {}, given);
  assert.deepEqual([failures, formOf(inputs)], [[], { monitors, operations: { stop } }]);
});

test("a refresh shows the drift of a monitor in monitors", async () => {
  const { cluster, base } = setUp();
  cluster.primitive("db")!.operations[1]!.attributes.interval = "17s";
  const drifted = await provider.read!("db", urn, { ...base, monitors });
  assert.deepEqual(formOf(drifted.inputs).monitors, [promoted, { ...unpromoted, interval: "17s" }]);
});

test("a changed list is reported as a change of monitors alone", async () => {
  const { check, create } = setUp();
  const outs = await create({ monitors, operations: {} });
  const news = await check({ monitors: [promoted], operations: {} }, outs);
  const { changes, replaces } = await provider.diff!("db", urn, outs, news);
  assert.deepEqual([changes, replaces], [true, encodeChangedInputs(["monitors"])]);
});

test("a single monitor stays in operations", async () => {
  const given = { operations: { monitor: promoted } };
  assert.deepEqual(formOf(await setUp().create(given)), given);
});

test("the state of a failed update has the list as monitors", async () => {
  const { base } = setUp({ startFails: true });
  const inputs = { ...base, monitors };
  await assert.rejects(
    provider.update!("db", urn, { ...inputs, incomplete: true }, inputs),
    (error: { properties: unknown }) => {
      assert.deepEqual(formOf(error.properties), { monitors });
      return true;
    },
  );
});

for (const [what, given] of Object.entries({
  "an unknown list": { monitors: unknownValue },
  "an unknown secret list": { monitors: wrapSecret(unknownValue) },
  "an unknown monitor": { monitors: [promoted, unknownValue] },
  "an unknown interval": { monitors: [{ ...promoted, interval: unknownValue }] },
  "unknown operations": { monitors, operations: unknownValue },
  "an unknown operations.monitor": { monitors, operations: { monitor: unknownValue } },
}))
  test(`check keeps ${what} in its place`, async () => {
    assert.deepEqual(formOf(await setUp().check(given)), given);
  });

for (const [what, given] of Object.entries({
  "a secret list": { monitors: wrapSecret(monitors), operations: { stop } },
  "secret operations": { monitors, operations: wrapSecret({ stop }) },
  "a secret attribute": { monitors: [promoted, { ...unpromoted, interval: wrapSecret("16s") }] },
}))
  test(`create and read keep ${what} secret`, async () => {
    const outs = await setUp().create(given);
    const read = await provider.read!("db", urn, outs);
    for (const result of [outs, read.props, read.inputs]) assert.deepEqual(formOf(result), given);
  });

test("a secret stays secret when a refresh drops the monitor before it", async () => {
  const { cluster, base } = setUp();
  const outs = { ...base, monitors: [promoted, wrapSecret(unpromoted)] };
  cluster.primitive("db")!.operations.shift();
  const { props } = await provider.read!("db", urn, outs);
  assert.deepEqual(formOf(props), { monitors: wrapSecret([unpromoted]) });
});

for (const type of ["Primitive", "StonithDevice"])
  test(`a ${type} refuses invalid monitors with an error that names the input`, async () => {
    const { base } = setUp();
    const reasons = async (given: Properties) =>
      (await provider.check!(urnOf(type), {}, { ...base, ...given })).failures!.map(({ reason }) => reason);
    assert.deepEqual(await reasons({ monitors, operations: wrapSecret({ monitor: promoted }) }), [
      "[validation] monitors and operations.monitor cannot both be given: move operations.monitor into the list",
    ]);
    assert.deepEqual(await reasons({ operations: { monitor: monitors } }), [
      "[validation] operations.monitor takes a list only in TypeScript: give the list as the input monitors",
    ]);
    assert.deepEqual(await reasons({ monitors: promoted }), ["[validation] monitors must be a list"]);
    assert.deepEqual(await reasons({ monitors: [{ role: wrapSecret("Leader") }] }), [
      `[validation] monitors.0.role is [secret], but must be "Promoted", "Unpromoted", "Started" or "Stopped"`,
    ]);
  });

test("other types have no input monitors", async () => {
  const { connection } = newCluster();
  const given = { connection, resources: ["db"], monitors };
  const { failures } = await provider.check!(urnOf("Tag"), {}, given);
  assert.match(failures![0]!.reason, /monitors is not an input/);
});

test("the plugin migrates the dynamic provider's operations.monitor list to monitors without changing the CIB", async () => {
  const { cluster, base, check } = setUp();
  const before = { ...base, operations: { monitor: monitors } };
  const { outs } = await primitive.create(before);
  const cib = cluster.cib();
  const inputs = await check({ monitors }, before);
  const { changes, replaces } = await provider.diff!("db", urn, outs, inputs);
  assert.equal(changes, true);
  assert.deepEqual(replaces, []);
  const updated = await provider.update!("db", urn, outs, inputs);
  assert.deepEqual(formOf(updated.outs), { monitors });
  assert.equal(cluster.cib(), cib);
  const again = await provider.diff!("db", urn, updated.outs, inputs);
  assert.equal(again.changes, false);
});

test("a refresh keeps the secret of a list that the dynamic provider stored", async () => {
  const { base } = setUp();
  const operations = { monitor: monitors, stop };
  const { outs } = await primitive.create({ ...base, operations });
  const { props } = await provider.read!("db", urn, { ...outs, operations: wrapSecret(operations) });
  assert.deepEqual(formOf(props), { operations: wrapSecret({ stop }), monitors: wrapSecret(monitors) });
});

test("the dynamic provider sees no change in the plugin's monitors", async () => {
  const { cluster, base, create } = setUp();
  const olds = { ...(await create({ monitors })), ...base };
  const cib = cluster.cib();
  const news = { ...base, operations: { monitor: monitors } };
  assert.deepEqual((await primitive.check(olds, news)).failures, []);
  assert.equal((await primitive.diff("db", olds, news)).changes, false);
  const { outs } = await primitive.update("db", olds, news);
  assert.deepEqual(formOf(outs), formOf(news));
  assert.equal(cluster.cib(), cib);
});

test("the commands read the plugin's monitors from a preview and from a state", async () => {
  const { base } = setUp();
  const type = "pacemaker:index:Primitive";
  const stateOf = (list: unknown) => {
    const values = { ...base, monitors: list };
    return { urn, type, inputs: values, outputs: values };
  };
  const step = { op: "update", urn, oldState: stateOf(monitors), newState: stateOf([promoted]) };
  const [operation] = parsePulumiPreview(JSON.stringify({ steps: [step] })).operations;
  assert.deepEqual(formOf(operation!.previous), { operations: { monitor: monitors } });
  assert.deepEqual(formOf(operation!.inputs), { operations: { monitor: [promoted] } });

  const secret = { ...wrapSecret(null), value: undefined, plaintext: JSON.stringify(monitors) };
  const deployment = { resources: [stateOf(secret)] };
  const [found] = await parseClusterResources(JSON.stringify({ deployment }), unreachableSession(base.connection));
  assert.deepEqual(formOf(found!.state), { operations: { monitor: monitors } });
  assert.deepEqual(found!.secrets, ["operations"]);
});
