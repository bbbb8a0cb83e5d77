/**
 * The fixture has the nodes on which Pacemaker's fencer registers the device. In each case, node-01 has the permanent
 * attribute rack=a, node-02 has the transient attribute link, and node-03 is in standby.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { nodesThatMayRun } from "../../../provider/src/pacemaker/model/devicePlacement";
import { evidence } from "../../inspect/lint/given";

interface Case {
  readonly name: string;
  readonly resources: string;
  readonly constraints: readonly string[];
  readonly tags?: string;
  readonly properties?: Record<string, string>;
  readonly allowed: readonly string[];
}

const cases = JSON.parse(readFileSync(join(__dirname, "fixtures/placements.json"), "utf8")) as Case[];

for (const { name, resources, constraints, tags = "", properties = {}, allowed } of cases)
  test(`the nodes that may run a device: ${name}`, () => {
    const given = evidence({
      resources,
      constraints: constraints.join(""),
      more: tags,
      properties,
      attributes: { "node-01": { rack: "a" }, "node-03": { standby: "on" } },
      failures: { "node-02": { link: "up" } },
    });
    assert.deepEqual(nodesThatMayRun(given.cib, given, "bmc"), allowed);
  });
