/** The warnings of preview and up about other units that start a service. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { systemdResource } from "../support/provider";

const stderr = captureStderr();
const active = { ActiveState: "active" };
const enabled = { UnitFileState: "enabled" };

/** Gives the first two nodes these units. The third has only a plain "demo". */
function inputsWith(units: Record<string, object>, unit = "demo") {
  const { cluster, connection } = newCluster();
  cluster.nodes[2]!.units.set(unit, {});
  for (const node of cluster.nodes.slice(0, 2))
    for (const [name, state] of Object.entries(units)) node.units.set(name, { ...state });
  return { connection, resourceId: "web", unit, monitorInterval: "30s" };
}

const warnings = () => stderr.text.split("\n").filter((line) => line.includes("outside the cluster's control"));

const start = "warning: web: systemd can still start its unit on node-01, node-02, outside the cluster's control: ";

for (const verb of ["preview", "up"])
  test(`${verb} warns of a unit that upholds the service`, async () => {
    const inputs = inputsWith({ demo: { UpheldBy: "keeper.service" }, keeper: active });
    await (verb === "up" ? systemdResource.create(inputs) : systemdResource.check({}, inputs));
    assert.deepEqual(warnings(), [
      `${start}keeper.service starts demo.service again whenever Pacemaker stops it (Upholds=). Remove demo.service from ` +
        `Upholds= in the files that "systemctl cat keeper.service" shows, or from the folder keeper.service.upholds, and run ` +
        `"systemctl daemon-reload".`,
    ]);
  });

for (const [property, name, state, expected] of [
  ["UpheldBy", "other.service", enabled, "(Upholds=)"],
  ["UpheldBy", "other.target", active, "(Upholds=)"],
  ["OnFailureOf", "other.service", active, "whenever it fails (OnFailure=)"],
  ["OnSuccessOf", "other.service", { TriggeredBy: "other.timer" }, "whenever it exits successfully (OnSuccess=)"],
  ["BoundBy", "other.service", enabled, '"systemctl disable other.service"'],
  ["WantedBy", "other.target", active, "(Wants=)"],
  ["RequiredBy", "srv.mount", active, "(Requires=)"],
  ["WantedBy", "other.service", { ...active, UnitFileState: "static", WantedBy: "basic.target" }, "(Wants=)"],
] as const)
  test(`${property}=${name} gets a warning with ${expected}`, async () => {
    await systemdResource.create(inputsWith({ demo: { [property]: name }, [name.replace(".service", "")]: state }));
    assert.equal(warnings().length, 1, stderr.text);
    assert.ok(warnings()[0]!.includes(expected), stderr.text);
  });

test("a unit that upholds the wrapper of the service gets a warning", async () => {
  const wrapper = { Type: "oneshot", RemainAfterExit: "yes", Wants: "pg@main.service" };
  const units = {
    pg: { ...wrapper, UpheldBy: "keeper.service" },
    "pg@main": { WantedBy: "pg.service" },
    keeper: active,
  };
  await systemdResource.create(inputsWith(units, "pg@main"));
  assert.equal(warnings().length, 1, stderr.text);
  assert.ok(warnings()[0]!.startsWith(`${start}keeper.service starts pg.service again`));
});

for (const [what, units] of Object.entries<Record<string, object>>({
  "an upholder that is stopped and disabled": { demo: { UpheldBy: "keeper.service" }, keeper: {} },
  "links that go when the service is disabled": {
    demo: { ...enabled, WantedBy: "a.target", UpheldBy: "a.target", Install: "UpheldBy=a.target" },
    "a.target": active,
  },
  "an enabled helper that only the service starts": {
    demo: { BoundBy: "helper.service" },
    helper: { ...enabled, WantedBy: "demo.service" },
  },
}))
  test(`there is no warning for ${what}`, async () => {
    await systemdResource.create(inputsWith(units));
    assert.deepEqual(warnings(), []);
  });
