import "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { schemaFailures, unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { resourceTypes } from "../../provider/src/registry";

const failures = (operations: unknown) =>
  schemaFailures(resourceTypes.get("primitive")!.schema, {
    connection: { hosts: ["localhost"] },
    resourceId: "db",
    agent: "ocf:pacemaker:Stateful",
    operations,
  }).map(({ reason }) => reason);

test("operations.monitor accepts a list, including one with unknown values", () => {
  const unknown = { role: unknownValue, interval: unknownValue };
  for (const monitor of [
    [{ role: "Promoted" }, { interval: "5s" }],
    [unknown, unknown],
    [unknownValue, {}],
    unknownValue,
  ])
    assert.deepEqual(failures({ monitor }), []);
});

test("an invalid operation is refused with the path of the invalid value", () => {
  const cases: [unknown, string][] = [
    [[], `operations.monitor is empty, but must have one monitor per role, or be left out`],
    [
      [{ role: "Promoted" }, { role: "Master" }],
      `operations.monitor.1.role is "Master", but each monitor of the list must have a different role`,
    ],
    [[{}, {}], `operations.monitor.1.role is missing, but each monitor of the list must have a different role`],
    [
      [{ role: "Primary" }],
      `operations.monitor.0.role is "Primary", but must be "Promoted", "Unpromoted", "Started" or "Stopped"`,
    ],
    [
      [{ interval: "60s" }, { role: "Promoted", interval: "1min" }],
      `operations.monitor.1.interval is "1min", but each monitor of the list must have a different interval of more than zero`,
    ],
    [[{ timeout: "soon" }], `operations.monitor.0.timeout is "soon", but must be a time with its unit, such as "30s"`],
    ["30s", `operations.monitor is a string, but must be an object of names and values`],
  ];
  for (const [monitor, reason] of cases) assert.deepEqual(failures({ monitor }), [reason]);
  assert.deepEqual(failures({ start: [{ timeout: "5s" }] }), [
    `operations.start is a list, but must be an object of names and values: only monitor takes a list`,
  ]);
});
