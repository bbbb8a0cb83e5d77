import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutQuorum } from "../../examples/from-scratch/withoutQuorum";
import { runExample } from "./mocked";

test("examples/from-scratch declares a gate, hot standby and short timeouts if waitForQuorum is false", async () => {
  const { registered } = await runExample("from-scratch", "from-scratch", {
    "from-scratch:ip": "192.0.2.25",
    "from-scratch:cidrNetmask": "24",
    "from-scratch:waitForQuorum": "false",
    // The defaults of Pulumi.yaml.
    "from-scratch:withoutFencing": "false",
    "from-scratch:waitForFencing": "false",
    "from-scratch:fastTakeover": "false",
  });
  const inputsOf = (name: string) => registered.get(name)!.inputs;
  assert.deepEqual(inputsOf("mail").packages, ["postfix"]);
  assert.deepEqual(inputsOf("mail").totem, withoutQuorum.cluster.totem);
  assert.equal(inputsOf("mail").watchdog, undefined);
  assert.equal(inputsOf("smtp-stack").standby, "hot");
  assert.ok(registered.get("smtp_ip")!.after.includes("smtp-smtp_gate"));
  const settings = [...registered.values()].filter(({ type }) => /Stonith|ClusterProperties/.test(type));
  assert.deepEqual(
    settings.map(({ inputs }) => inputs.properties),
    [withoutQuorum.properties],
  );
});
