import assert from "node:assert/strict";
import { test } from "node:test";
import { fastTakeover } from "../../examples/from-scratch/fastTakeover";
import { runExample } from "./mocked";

test("examples/from-scratch declares the values that the bench measures if fastTakeover is set", async () => {
  const { registered } = await runExample("from-scratch", "from-scratch", {
    "from-scratch:ip": "192.0.2.25",
    "from-scratch:cidrNetmask": "24",
    "from-scratch:withoutFencing": "true",
    "from-scratch:fastTakeover": "true",
  });
  const inputsOf = (name: string) => registered.get(name)!.inputs;
  assert.deepEqual(inputsOf("mail").totem, fastTakeover.cluster.totem);
  assert.deepEqual(inputsOf("fast-takeover").properties, fastTakeover.properties);
  assert.equal(inputsOf("smtp-stack").standby, fastTakeover.stack.standby);
  const { timeout, failures } = inputsOf("smtp-smtp_check").options as Record<string, unknown>;
  assert.deepEqual(
    [`${Number(timeout)}s`, Number(failures)],
    [fastTakeover.stack.healthCheck.timeout, fastTakeover.stack.healthCheck.failures],
  );
});
