import assert from "node:assert/strict";
import { test } from "node:test";
import { runExample } from "./mocked";

test("examples/from-scratch needs only a watchdog, and its address does not wait for the fencing", async () => {
  const { registered } = await runExample("from-scratch", "from-scratch", {
    "from-scratch:ip": "192.0.2.25",
    "from-scratch:cidrNetmask": "24",
    "from-scratch:watchdog": "true",
  });
  assert.deepEqual(registered.get("mail")!.inputs.packages, ["postfix"]);
  assert.deepEqual(
    [...registered.values()].filter(({ type }) => /Stonith|ClusterProperties/.test(type)),
    [],
  );
  assert.equal(registered.get("smtp_ip")!.inputs.waitForFencing, false);
});
