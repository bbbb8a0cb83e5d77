/** The number of a state's format. golden.test.ts opens the stored state of each format. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { parsePulumiPreview } from "../../provider/src/cli/preview/steps";
import { parseClusterResources } from "../../provider/src/cli/stackState";
import { withEncryptedSecrets } from "../../provider/src/engine/handlers/encryptedSecrets";
import { currentFormat } from "../../provider/src/engine/lifecycle/stateFormat";
import { resourceTypes } from "../../provider/src/registry";
import { resourcesOf } from "../cluster/life/golden";
import { handlersOf, sessionFor } from "../support/deployment";
import { captureStderr } from "./captureStderr";

captureStderr();

const handlers = withEncryptedSecrets(resourceTypes.get("floatingIp")!, handlersOf("floatingIp"));

async function created() {
  const { cluster, connection } = newCluster();
  const { inputs } = await handlers.check({}, { connection, resourceId: "ip", ip: "192.0.2.31" });
  const { outs } = await handlers.create(inputs);
  cluster.commits.length = 0;
  return { cluster, connection, inputs, outs };
}

test("a create stores the format, which causes no change in a diff or a refresh", async () => {
  const { inputs, outs } = await created();
  assert.equal(outs.__format, currentFormat);
  assert.equal((await handlers.diff("ip", outs, inputs)).changes, false);
  assert.deepEqual(await handlers.read("ip", outs), { id: "ip", props: outs, inputs });
});

test("a state without a format gets it only from an update that has another reason", async () => {
  const { inputs, outs } = await created();
  delete outs.__format;
  assert.equal((await handlers.diff("ip", outs, inputs)).changes, false);
  assert.deepEqual((await handlers.read("ip", outs)).props, outs);
  for (const change of [{ maxDisruption: "none" }, { meta: { priority: 1 } }])
    assert.equal((await handlers.update("ip", outs, { ...inputs, ...change })).outs.__format, currentFormat);
});

test("the current format has a recorded state, in which each resource has the number", () => {
  const formats = resourcesOf({ name: `format-${currentFormat}` }).map(({ outputs }) => outputs.__format);
  assert.deepEqual([...new Set(formats)], [currentFormat]);
});

test("the handlers and the commands refuse a later format, and change nothing", async () => {
  const { cluster, connection, inputs, outs } = await created();
  const outputs = { ...outs, __format: currentFormat + 1 };
  const refusal = new RegExp(`ip: its state has format ${currentFormat + 1}`);
  await assert.rejects(handlers.diff("ip", outputs, inputs), refusal);
  await assert.rejects(handlers.update("ip", outputs, { ...inputs, ip: "192.0.2.32" }), refusal);
  await assert.rejects(handlers.read("ip", outputs), refusal);
  await assert.rejects(handlers.delete("ip", outputs), refusal);
  assert.deepEqual(cluster.commits, []);

  const type = "pacemaker:index:FloatingIp";
  const state = { urn: `urn:pulumi:test::infra::${type}::ip`, type, inputs, outputs };
  const exported = JSON.stringify({ deployment: { resources: [state] } });
  await assert.rejects(parseClusterResources(exported, sessionFor(connection)), refusal);
  const steps = [{ op: "delete", urn: state.urn, oldState: state }];
  assert.throws(() => parsePulumiPreview(JSON.stringify({ steps })), refusal);
});
