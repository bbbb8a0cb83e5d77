/** The cluster test tests/cluster/everyType.test.ts has to cover every resource type that the package exports. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "../../provider/src";
import { expectations } from "../cluster/everyType/expectations";
import { everyTypeProgram } from "../cluster/everyType/program";

const exportedTypes = Object.entries(pacemaker)
  .filter(([, value]) => value.prototype instanceof pulumi.Resource)
  .map(([name]) => name)
  // It needs machines without a cluster. tests/cluster/formation/life.test.ts covers it in CI.
  .filter((name) => name !== "Cluster")
  // It has a Cluster. tests/cluster/mailRelay covers it.
  .filter((name) => name !== "MailRelay")
  // It needs DRBD in the kernel, which a container lacks. `npm run soak -- machines` covers it.
  .filter((name) => name !== "ReplicatedDisk")
  .sort();

test("the shared program declares every exported resource type", async () => {
  const declared = new Set<string>();
  await pulumi.runtime.setMocks({
    newResource: ({ type, name, inputs }) => {
      declared.add(type.split(":").at(-1)!);
      return { id: name, state: inputs };
    },
    call: () => ({}),
  });
  const run = runInThisContext(`(pacemaker, connection, ip, cidrNetmask) => {${everyTypeProgram("created")}}`) as (
    ...args: unknown[]
  ) => void;
  run(pacemaker, { hosts: ["node-01"] }, "192.0.2.25", 24);
  await pulumi.runtime.disconnect();
  assert.deepEqual([...declared].sort(), exportedTypes);
});

test("the cluster test has expectations for every exported resource type", () => {
  assert.deepEqual(expectations.map(({ type }) => type).sort(), exportedTypes);
});
