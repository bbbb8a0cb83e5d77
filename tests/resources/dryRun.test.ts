/** Dry runs of whole programs, against a cluster in memory whose simulation schedules nothing. */
import type { Operation } from "../../provider/src/engine/preview/operation";
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { clone, primitive, resourceGroup } from "../support/provider";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { dryRun } from "../../provider/src/engine/preview/dryRun";
import { simulatedCluster } from "./simulatedCluster";
import { captureStderr } from "./captureStderr";
import { sessionFor } from "../support/deployment";
import { resourceTypes } from "../../provider/src/registry";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";
import { maxDeclaredNodeLosses } from "../../provider/src/engine/preview/stoppedResources";
import { parsePulumiPreview } from "../../provider/src/cli/preview/steps";
import { typeNameFromToken } from "../../provider/src/cli/typeTokens";
import { resourcesOf } from "../cluster/life/golden";

const stderr = captureStderr();

const operation = (
  verb: Operation["verb"],
  typeName: string,
  inputs: Record<string, unknown>,
  more: Partial<Operation> = {},
): Operation => {
  const name = String(inputs.resourceId);
  const type = resourceTypes.get(typeName)!;
  return { urn: name, name, type, verb, inputs, isReplacement: false, after: [], ...more };
};

test("does not check survives for a replaced group", async () => {
  const { cluster, connection } = simulatedCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  const group = { connection, resourceId: "g", members: ["a"], survives: 1 };
  const { outs } = await resourceGroup.create(group);
  const { inputs } = await resourceGroup.check(outs, {
    connection,
    resourceId: "g2",
    members: ["a"],
    __resource: { resourceCount: 1, displayName: `"g"` },
  });
  await resourceGroup.diff("g", outs!, inputs);
  assert.match(stderr.text, /^expected: g2?: /m);
  assert.doesNotMatch(cluster.log.join("\n"), /corosync-quorumtool/);
});

test("does not wait for a dependency that cannot be simulated", async () => {
  const { connection } = simulatedCluster();
  const { results } = await dryRun(sessionFor(connection), [
    operation("create", "floatingIp", {
      connection,
      resourceId: "ip",
      group: "g",
      ip: "04da6b54-80e4-46f7-96ec-b56ff0331ba9",
    }),
    operation("create", "resourceGroup", { connection, resourceId: "g", members: ["ip"] }, { after: ["ip"] }),
  ]);
  assert.deepEqual(
    results.map(({ outcome }) => outcome),
    ["not looked at", "not looked at"],
  );
});

test("does not wait for a service whose unit file the program has yet to install", async () => {
  const { connection } = simulatedCluster();
  const files = (...paths: string[]) => ({
    connection,
    resourceId: "files",
    files: Object.fromEntries(paths.map((path) => [path, { content: "" }])),
  });
  const unit = "/etc/systemd/system/app.service";
  const outcomeWith = async (given: Partial<Operation>) => {
    const { results } = await dryRun(sessionFor(connection), [
      operation("update", "synchronizedFiles", files("/etc/app", unit), given),
      operation(
        "create",
        "systemdResource",
        { connection, resourceId: "app", unit: "app", monitorInterval: "30s" },
        { after: ["files"] },
      ),
    ]);
    return results[1]!.outcome;
  };
  assert.equal(await outcomeWith({ previous: files("/etc/app") }), "not looked at");
  // It was there before, and is not now.
  assert.equal(await outcomeWith({ previous: files(unit) }), "refused");
});

test("a replaced resource does not wait for a constraint that is being deleted", async () => {
  const { cluster, connection } = simulatedCluster();
  cluster.edit("resource create old ocf:heartbeat:Dummy");
  const primitive = (resourceId: string) => ({ connection, resourceId, agent: "ocf:heartbeat:Dummy" });
  const replaced = { urn: "p", isReplacement: true };
  const { results } = await dryRun(sessionFor(connection), [
    operation("delete", "primitive", primitive("old"), { ...replaced, after: ["away"] }),
    operation("create", "primitive", primitive("new"), replaced),
    operation("delete", "locationConstraint", {
      connection,
      resourceId: "away",
      resource: "old",
      node: "node-01",
      score: "-INFINITY",
    }),
  ]);
  assert.equal(results.length, 3);
});

test(
  "does not wait for an unchanged resource that someone deleted or modified manually",
  { timeout: 20_000 },
  async () => {
    const { cluster, connection } = simulatedCluster();
    cluster.edit("resource create held ocf:heartbeat:IPaddr2 ip=192.0.2.8");
    const address = (resourceId: string, ip: string) => ({ connection, resourceId, ip, monitorInterval: "30s" });
    const { results } = await dryRun(sessionFor(connection), [
      operation("same", "floatingIp", address("gone", "192.0.2.7")),
      operation("same", "floatingIp", address("held", "192.0.2.9")),
      operation("create", "tag", { connection, resourceId: "t", resources: ["gone"] }),
      operation("create", "floatingIp", address("taker", "192.0.2.8")),
    ]);
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ["unchanged", "unchanged", "refused", "refused"],
    );
    assert.match(results[2]!.why!, /gone/);
    assert.match(results[3]!.why!, /held/);
  },
);

test("does not treat a secret options object as individual options", async () => {
  const { connection, asked } = simulatedCluster();
  const { results } = await dryRun(sessionFor(connection), [
    operation("create", "primitive", {
      connection,
      resourceId: "db",
      agent: "ocf:heartbeat:pgsql",
      options: "[secret]",
    }),
  ]);
  assert.equal(results[0]!.outcome, "not looked at");
  assert.doesNotMatch(asked.join(""), /0=/);
});

test("an alert with secrets causes no disruption, and unknown Postfix settings may cause a restart", async () => {
  const { connection } = simulatedCluster();
  const alert = { connection, resourceId: "page", path: "/bin/true" };
  const hiding = { ...alert, recipients: "[secret]" };
  const postfix = { connection, resourceId: "mail", main: "[secret]" };
  const { results } = await dryRun(sessionFor(connection), [
    operation("same", "alert", { ...alert, options: "[secret]" }),
    operation("update", "alert", { ...hiding, path: "/bin/false" }, { urn: "other", previous: hiding }),
    operation("update", "postfixConfiguration", { ...postfix, main: unknownValue }, { previous: postfix }),
  ]);
  assert.deepEqual(
    results.map(({ outcome, unseen }) => [outcome, unseen]),
    [
      ["unchanged", undefined],
      ["not looked at", "none"],
      ["not looked at", "restart"],
    ],
  );
});

test("does not remove a setting that another resource now declares", async () => {
  const { cluster, connection, asked } = simulatedCluster();
  cluster.properties["no-quorum-policy"] = "freeze";
  const given = (resourceId: string) => ({
    connection,
    resourceId,
    properties: { "no-quorum-policy": "freeze" },
  });
  await dryRun(sessionFor(connection), [
    operation("create", "clusterProperties", given("other")),
    operation("delete", "clusterProperties", { ...given("one"), before: {} }),
  ]);
  // Nothing is to be done.
  assert.doesNotMatch(asked.join(""), /stage-[0-9a-f]{24}/);
});

test("takes survives from the program, ignoring deleted resources and other clusters", () => {
  const { connection } = newCluster();
  const group = (verb: Operation["verb"], survives: unknown, hosts = connection.hosts) =>
    operation(verb, "resourceGroup", {
      connection: { ...connection, hosts },
      resourceId: "g",
      members: ["ip"],
      survives,
    });
  const none = [
    group("create", undefined),
    group("create", "04da6b54-80e4-46f7-96ec-b56ff0331ba9"),
    group("delete", 2),
    { ...group("same", 2, ["elsewhere"]), cluster: "different" as const },
  ];
  assert.equal(maxDeclaredNodeLosses(none), 0);
  assert.equal(maxDeclaredNodeLosses([...none, group("same", 1)]), 1);
});

test("simulates a single change to a resource in one of the program's clones", async () => {
  const { cluster, connection } = simulatedCluster();
  cluster.edit("resource create web ocf:heartbeat:nginx");
  await clone.create({ connection, resourceId: "web-clone", resource: "web" });
  const web = { connection, resourceId: "web", agent: "ocf:heartbeat:nginx" };
  await primitive.check(web, { ...web, __manifest: encodeManifest({ constraints: { web: ["web-clone"] } }) });
  sessionFor(connection).cibCache.invalidate();
  const changed = { ...web, options: { port: "81" } };
  const { results } = await dryRun(sessionFor(connection), [
    operation("update", "primitive", changed, { previous: web }),
  ]);
  assert.doesNotMatch(results[0]!.why ?? "", /is part of the clone/);
});

test("uses the cluster's current address in place of a secret address", async () => {
  const { cluster, connection, asked } = simulatedCluster();
  cluster.edit("resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.9");
  const vip = { connection, resourceId: "vip", ip: "[secret]", monitorInterval: "30s" };
  const changed = { ...vip, meta: { priority: 1 } };
  const { results } = await dryRun(sessionFor(connection), [
    operation("update", "floatingIp", changed, { previous: vip }),
    operation("create", "floatingIp", { ...vip, resourceId: "new" }),
  ]);
  assert.match(asked.join(""), /priority=1/);
  assert.doesNotMatch(asked.join(""), /\[secret\]/);
  assert.match(results[1]!.why!, /^its ip is a secret/);
});

test("a resource type of a newer version is refused, also if it is unchanged", async () => {
  const { connection } = simulatedCluster();
  const type = "pulumi-nodejs:dynamic/pacemaker:Bundle";
  const steps = ["create", "same", "delete"].map((op) => {
    const urn = `urn:pulumi:test::infra::${type}::${op}`;
    const state = { urn, type, inputs: { connection, resourceId: op }, outputs: { connection, resourceId: op } };
    return { op, urn, ...(op !== "create" && { oldState: state }), ...(op !== "delete" && { newState: state }) };
  });
  for (const step of steps) {
    const { operations } = parsePulumiPreview(JSON.stringify({ steps: [step] }));
    const { results } = await dryRun(sessionFor(connection), operations);
    assert.deepEqual(
      results.map(({ outcome, why }) => [outcome, why]),
      [["refused", `${step.urn}: unknown resource type "bundle"`]],
    );
  }
});

const storedByType = new Map(
  ["format-7", "format-4-replicated", "format-2"]
    .flatMap((name) => resourcesOf({ name }))
    .map(({ type, inputs }) => [typeNameFromToken(type)!, inputs]),
);

for (const [typeName, { inputNames }] of resourceTypes)
  test(`${typeName}: a plan may hide any input, before or after the change`, async () => {
    const { connection } = simulatedCluster();
    const plain = { ...storedByType.get(typeName)!, connection };
    for (const name of inputNames)
      for (const placeholder of ["[secret]", unknownValue]) {
        const hidden = { ...plain, [name]: placeholder };
        const stored = { ...plain, [name]: "[secret]" };
        for (const planned of [
          operation("create", typeName, hidden),
          operation("update", typeName, hidden, { previous: stored }),
          operation("update", typeName, plain, { previous: stored }),
          operation("delete", typeName, stored),
        ]) {
          const { results } = await dryRun(sessionFor(connection), [planned]);
          assert.doesNotMatch(results[0]!.why ?? "", /Cannot (read|use)|is not (a function|iterable)/, name);
        }
      }
  });
