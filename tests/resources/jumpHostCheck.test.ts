import assert from "node:assert/strict";
import test from "node:test";
import { floatingIp } from "../../provider/src/provider";
import { chainOf, tooDeep } from "../ssh/jumpChain";

for (const count of [17, 5000])
  test(`the dynamic provider's check refuses ${count} jump hosts`, async () => {
    const connection = chainOf(count);
    const inputs = { resourceId: "web", ip: "192.0.2.25", connection };
    assert.deepEqual((await floatingIp.check({}, inputs)).failures, [
      { property: "", reason: `[validation] connection.proxy ${tooDeep}` },
    ]);
  });
