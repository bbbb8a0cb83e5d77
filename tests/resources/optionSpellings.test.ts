import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { floatingIp } from "../support/provider";

const stderr = captureStderr();

type Properties = Record<string, unknown>;

// The fake cluster does not support a Primitive's hidden options, so these tests use a FloatingIp. The same code plans
// the options of both.
const agent = "ocf:heartbeat:IPaddr2";
const ip = "192.0.2.80";

function setUp() {
  const { cluster, connection } = newCluster();
  const inputs = (options: Properties, more = {}): Properties => ({
    connection,
    resourceId: "web",
    ip,
    monitorInterval: "30s",
    options,
    ...more,
  });
  return { cluster, inputs, options: () => cluster.primitive("web")?.options };
}

for (const [name, before, after] of [
  ["flush_routes", "false", "no"],
  ["force_unmount", "Yes", "true"],
  ["rate", "100Mbit", "100MB"],
  ["timeout", "60", "1min"],
  ["role", "Master", "Promoted"],
] as const)
  test(`${name}: a change from ${before} to ${after} is written`, async () => {
    const { inputs, options } = setUp();
    const { outs } = await floatingIp.create(inputs({ [name]: before }));
    await floatingIp.update("web", outs, inputs({ [name]: after }));
    assert.deepEqual(options(), { ip, [name]: after });
  });

test("a refresh reports a different spelling of an option value as drift, and an update reverts it", async () => {
  const { cluster, inputs, options } = setUp();
  const { outs } = await floatingIp.create(inputs({ flush_routes: "no" }));
  cluster.edit("resource update web flush_routes=false");
  // A different connection bypasses the cached CIB.
  const state = { ...outs, connection: { ...(outs.connection as object), port: 22 } };
  const { props } = await floatingIp.read("web", state);
  assert.deepEqual(props?.options, { flush_routes: "false" });
  await floatingIp.update("web", props!, inputs({ flush_routes: "no" }, { connection: state.connection }));
  assert.deepEqual(options(), { ip, flush_routes: "no" });
});

describe("a format 2 state with an option value that the CIB spells differently", () => {
  function upgraded() {
    const made = setUp();
    made.cluster.edit(`resource create web ${agent} ip=${ip} flush_routes=false op monitor interval=30s`);
    return { ...made, state: made.inputs({ flush_routes: "no" }) };
  }
  const warning =
    "warning: web: the cluster spells the value of flush_routes differently from the program, and the agent may not treat both " +
    "as the same value. The cluster's value stays, because a change can restart the resource. Declare that value, or set the declared " +
    "one with pcs.\n";

  test("gets a warning from a refresh, and has no diff afterwards", async () => {
    const { state } = upgraded();
    const { props } = await floatingIp.read("web", state);
    assert.equal((await floatingIp.diff("web", props!, state)).changes, false);
    assert.equal(stderr.text, warning);
  });

  test("keeps the CIB's value when other inputs change", async () => {
    const { inputs, options, state } = upgraded();
    let last = state;
    for (const priority of [1, 2])
      ({ outs: last } = await floatingIp.update("web", last, inputs({ flush_routes: "no" }, { meta: { priority } })));
    assert.deepEqual(options(), { ip, flush_routes: "false" });
    assert.equal(stderr.text, warning);
  });

  test("writes a change of that option, and sets exactOptions", async () => {
    const { inputs, options, state } = upgraded();
    const { outs } = await floatingIp.update("web", state, inputs({ flush_routes: "off" }));
    assert.deepEqual(options(), { ip, flush_routes: "off" });
    assert.equal(outs.exactOptions, true);
  });
});
