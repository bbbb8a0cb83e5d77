import assert from "node:assert/strict";
import { test } from "node:test";
import { runExample } from "./mocked";

test("examples/from-scratch takes a BMC for each node, a watchdog, and hot standby", async () => {
  const { registered } = await runExample("from-scratch", "from-scratch", {
    "from-scratch:ip": "192.0.2.25",
    "from-scratch:cidrNetmask": "24",
    "from-scratch:watchdog": "true",
    "from-scratch:standby": "hot",
    "from-scratch:fencing": JSON.stringify({
      package: "fence-agents",
      agent: "fence_ipmilan",
      options: { password: "shared" },
      bmcs: { a: { ip: "192.0.2.101" }, b: { ip: "192.0.2.102", password: "own" } },
    }),
  });
  const inputsOf = (name: string) => JSON.stringify(registered.get(name)!.inputs);
  assert.match(inputsOf("bmc-a"), /"password":"shared"/);
  assert.match(inputsOf("bmc-b"), /"password":"own"/);
  assert.match(inputsOf("bmc-b"), /"pcmk_reboot_retries":1/);
  assert.doesNotMatch(inputsOf("bmc-b"), /disable_timeout|failure-timeout/);
  assert.match(inputsOf("bmc-b-first"), /"devices":\["bmc-b"\]/);
  assert.match(inputsOf("bmc-b-then-watchdog"), /"devices":\["watchdog"\]/);
  assert.match(inputsOf("fencing-timeout"), /"stonith-timeout":"200s"/);
  assert.deepEqual(registered.get("bmc-b")!.inputs.hosts, ["b"]);
  assert.ok(registered.get("mail")!.inputs.watchdog);
  assert.ok([...registered.values()].some(({ inputs }) => inputs.standby === "hot"));
  assert.ok(["bmc-a", "bmc-b"].every((name) => registered.get("smtp_ip")!.after.includes(name)));
});
