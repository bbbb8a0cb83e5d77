/** Inputs of roles, alerts, tags, settings and constraints that are refused without a look at the cluster. */
import "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { schemaFailures } from "../../provider/src/engine/lifecycle/schema";
import { resourceTypes } from "../../provider/src/registry";

const read = { access: "read", xpath: "/cib" };

const cases: Record<string, [inputs: object, words: string][]> = {
  aclRole: [
    [{ permissions: [] }, "is empty, but a role must have at least one"],
    [{ permissions: [{ ...read, access: "all" }] }, `"read", "write" or`],
    [{ permissions: [{ ...read, reference: "x" }] }, `must have either "xpath" or "reference"`],
    [{ permissions: [{ ...read, xpath: "cib" }] }, "an XPath of the configuration"],
    [{ permissions: [{ ...read, xpath: "//node[" }] }, "an XPath of the configuration"],
    [{ permissions: [read, read] }, "contains the same permission twice"],
    [{ permissions: [read], users: ["a", "a"] }, "contains the same name twice"],
    [{ permissions: [read], groups: ["1st"] }, "the name of a group"],
  ],
  alert: [
    [{ path: "notify" }, "the absolute path of the alert's program"],
    [{ path: "/bin/true", recipients: [{ value: "a" }, { value: "a" }] }, "names a recipient twice"],
  ],
  tag: [
    [{ resources: [] }, "is empty, but a tag must have at least one resource"],
    [{ resources: ["a", "a"] }, "names a resource twice"],
  ],
  clone: [[{ resource: "web", meta: { promotable: true } }, `use the input "promotable"`]],
  clusterProperties: [
    [
      { properties: { "have-watchdog": true } },
      "properties.have-watchdog cannot be set here: it is set by Pacemaker or by the cluster setup",
    ],
    [{ properties: { "stonith-enabled": "" } }, `is empty, which pcs takes as "remove it": leave the name out instead`],
  ],
  nodeAttributes: [
    [
      { node: "node-01", attributes: { standby: true } },
      "attributes.standby cannot be set here: use the dedicated input instead",
    ],
    [
      { node: "node-01", utilization: { memory: -1 } },
      "utilization.memory must be a whole number that is not negative",
    ],
  ],
  stonithLevel: [
    [{ level: 1, devices: ["power"] }, `or "pattern" or "attribute" must be set, but only one of the three`],
  ],
  locationConstraint: [
    [{ resource: "a", node: "node-01", rule: "defined x" }, "node cannot be combined with rule"],
    [{ resource: "a", rule: "x is 5" }, `is not a valid pcs rule at "is"`],
    [{ resource: "a", node: "node-01", score: "much" }, `score is "much", but must be a score`],
  ],
  ticketConstraint: [[{ ticket: "berlin" }, "resource is missing: set either resource, or sets"]],
};

for (const [type, refusals] of Object.entries(cases))
  for (const [inputs, words] of refusals)
    test(`${type} refuses ${JSON.stringify(inputs)}`, () => {
      const given = { connection: { hosts: ["localhost"] }, resourceId: "wrong", ...inputs };
      const reasons = schemaFailures(resourceTypes.get(type)!.schema, given).map(({ reason }) => reason);
      assert.ok(
        reasons.some((reason) => reason.includes(words)),
        reasons.join("\n"),
      );
    });
