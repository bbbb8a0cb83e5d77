import assert from "node:assert/strict";
import { test } from "node:test";
import { runExample } from "./mocked";

test("examples/from-scratch forms the cluster, then sets up fencing, and then starts Postfix", async () => {
  const { registered } = await runExample("from-scratch", "from-scratch", {
    "from-scratch:ip": "192.0.2.25",
    "from-scratch:cidrNetmask": "24",
    "from-scratch:fencing": JSON.stringify({
      package: "fence-agents",
      agent: "fence_apc_snmp",
      options: { ip: "192.0.2.9" },
      plugs: { "node-01": 1 },
    }),
  });
  assert.deepEqual(registered.get("mail")!.inputs.packages, ["postfix", "fence-agents"]);
  assert.ok(registered.get("power")!.after.includes("mail"));
  assert.ok(registered.get("smtp_ip")!.after.includes("power"));
  assert.equal(registered.has("no-fencing"), false);
});
