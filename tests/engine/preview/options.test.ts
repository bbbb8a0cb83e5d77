import assert from "node:assert/strict";
import test from "node:test";
import type { ClusterNode } from "../../../provider/src/pacemaker/nodes/clusterNode";
import type { Observation } from "../../../provider/src/pacemaker/cib/cibReader";
import { assertValidClusterProperties } from "../../../provider/src/inspect/preflight/properties";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../../pacemaker/model/fixtures";
import { createCli } from "../../support/cli";

const stdout = `<resource-agent name="pacemaker-schedulerd"><parameters>
  <parameter name="stop-all-resources"><content type="boolean" default="false"/></parameter>
</parameters></resource-agent>`;

const clusterNode = { node: "node-01", host: { exec: () => Promise.resolve({ stdout }) } } as unknown as ClusterNode;

/** @param present what the cluster has already */
const refuse = (properties: Record<string, string>, present: Record<string, string> = {}) => {
  const pairs = Object.entries(present).map(
    ([name, value]) => `<nvpair id="p-${name}" name="${name}" value="${value}"/>`,
  );
  const text = cibWith("").replace(
    /<crm_config>[^]*<\/crm_config>|<crm_config\/>/,
    `<crm_config><cluster_property_set id="p">${pairs.join("")}</cluster_property_set></crm_config>`,
  );
  const observation = { clusterNode, cib: parseCib(text) } as unknown as Observation;
  return assertValidClusterProperties(
    createCli().deployment.session({ hosts: ["node-01.invalid"] }),
    observation,
    "properties",
    properties,
  );
};

test("a property that Pacemaker does not know is refused, with the command that lists them in each version of pcs", async () => {
  await assert.rejects(refuse({ "stop-all": "true", "stop-all-resources": "true" }), {
    kind: "conflict",
    // "pcs property describe" came with 0.11.6; Debian 12 has 0.11.5.
    message:
      "properties: Pacemaker on node-01 does not accept these properties:\n" +
      "- stop-all is not a cluster property: check the spelling\n" +
      `Correct "properties" (list the valid ones with "pcs property describe", or "pcs property --all" before pcs 0.11.6). Nothing was changed.`,
  });
});

test("accepts an invalid property that the cluster already has, until it is changed", async () => {
  const old = { "expected-quorum-votes": "3", "stop-all-resources": "never" };
  await refuse(old, old);
  await assert.rejects(
    refuse({ "expected-quorum-votes": "2", "stop-all-resources": "no!" }, old),
    /- expected-quorum-votes is not a cluster property: check the spelling\n- stop-all-resources is no!, but must be true or false\n/,
  );
});
