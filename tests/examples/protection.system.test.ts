import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { readProtection, type Protection } from "../../examples/from-scratch/protection";

type Keys = Readonly<Record<string, string>>;

function protectionOf(keys: Keys): Protection {
  pulumi.runtime.setAllConfig(Object.fromEntries(Object.entries(keys).map(([key, value]) => [`mail:${key}`, value])));
  return readProtection(new pulumi.Config("mail"));
}

const device = { package: "fence-agents", agent: "fence_ipmilan" };
const fencing = JSON.stringify(device);

describe("the keys of examples/from-scratch choose one set-up", () => {
  const cases: [Keys, Protection][] = [
    [{ waitForQuorum: "false" }, { kind: "gate" }],
    [{ waitForQuorum: "false", standby: "hot", watchdog: "false", withoutFencing: "true" }, { kind: "gate" }],
    [{ watchdog: "true" }, { kind: "fencing", device: undefined, watchdog: {} }],
    [{ watchdog: '{"softdog":true}' }, { kind: "fencing", device: undefined, watchdog: { softdog: true } }],
    [
      { waitForQuorum: "true", watchdog: "false", fencing },
      { kind: "fencing", device, watchdog: undefined },
    ],
    [
      { withoutFencing: "true", fencing },
      { kind: "none", watchdog: undefined },
    ],
  ];
  for (const [keys, expected] of cases)
    test(JSON.stringify(keys), () => assert.deepEqual(protectionOf(keys), expected));

  test("without any of them, the error names the recommended key first", () => {
    assert.throws(() => protectionOf({}), /^Error: Set "waitForQuorum" to false\. For a relay with fencing, set/);
  });
});

describe("examples/from-scratch refuses the keys that contradict waitForQuorum false", () => {
  const cases: [Keys, string][] = [
    [{ watchdog: "true" }, '"watchdog"'],
    [{ fencing }, '"fencing"'],
    [{ waitForFencing: "true" }, '"waitForFencing"'],
    [{ fastTakeover: "true" }, '"fastTakeover"'],
    [{ watchdog: "true", standby: "cold" }, '"watchdog" and "standby"'],
  ];
  for (const [keys, named] of cases)
    test(named, () => {
      assert.throws(() => protectionOf({ waitForQuorum: "false", ...keys }), {
        message:
          `With "waitForQuorum" false, the relay runs without fencing, in hot standby and with its own timeouts. ` +
          `Remove ${named} with "pulumi config rm", or remove "waitForQuorum".`,
      });
    });
});
