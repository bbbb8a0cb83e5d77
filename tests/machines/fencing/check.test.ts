/** What `check` of a StonithDevice and a StonithLevel refuses, on a cluster in memory. */
import { newCluster } from "../../resources/fakeSsh";
import { captureStderr } from "../../resources/captureStderr";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { sessionFor } from "../../support/deployment";
import { clusterProperties, stonithDevice, stonithLevel } from "../../support/provider";

captureStderr();

type Properties = Record<string, unknown>;

async function refusalOf(
  handlers: typeof stonithDevice,
  inputs: Properties,
  previous: Properties = {},
): Promise<string> {
  return (await handlers.check(previous, inputs)).failures.map(({ reason }) => reason).join("\n");
}

/** Returns a cluster whose nodes have the agent, and the input of each of its runs. */
function clusterWith(agent: string) {
  const { cluster, connection } = newCluster();
  const metadata = readFileSync(join(__dirname, `fixtures/fence_${agent}.xml`), "utf8");
  const runs: string[] = [];
  for (const node of cluster.nodes)
    node.answer = (argv, { stdin }) => {
      if (argv.includes("--show-metadata")) return { code: 0, stdout: metadata, stderr: "" };
      const request = /^main\((".*action=status.*")\)$/m.exec(String(stdin))?.[1];
      if (request === undefined) return undefined;
      runs.push((JSON.parse(JSON.parse(request) as string) as { input: string }).input);
      return { code: 0, stdout: JSON.stringify({ code: 0, output: "", isRoot: true }), stderr: "" };
    };
  return { cluster, connection, runs };
}

test("the watchdog's agent and its id are accepted only together", async () => {
  const refusal = (resourceId: string, agent: string) =>
    refusalOf(stonithDevice, { connection: clusterWith("kdump").connection, resourceId, agent });
  assert.match(
    await refusal("wd", "fence_watchdog"),
    /wd: .* only under the id "watchdog".*Cluster the input "watchdog"/,
  );
  assert.match(await refusal("wd", "stonith:fence_watchdog"), /only under the id "watchdog"/);
  assert.match(await refusal("watchdog", "fence_kdump"), /reserves the id "watchdog".*"resourceId"/);
  assert.equal(await refusal("watchdog", "fence_watchdog"), "");
});

test("a misnamed watchdog is refused before its cluster exists, and not while its agent is unknown", async () => {
  const unknown = pulumi.runtime.unknownValue;
  const inputs = { connection: unknown, resourceId: "wd", agent: "fence_watchdog" };
  assert.match(await refusalOf(stonithDevice, inputs), /only under the id "watchdog"/);
  assert.equal(await refusalOf(stonithDevice, { ...inputs, resourceId: "watchdog", agent: unknown }), "");
});

test("a stored device with the watchdog's id blocks no update", async () => {
  const inputs = { connection: clusterWith("kdump").connection, resourceId: "watchdog", agent: "fence_kdump" };
  const stored = (await stonithDevice.check({}, inputs)).inputs as Properties;
  assert.equal(await refusalOf(stonithDevice, inputs, stored), "");
});

test("a level may name the watchdog if the program sets its timeout", async () => {
  const level = { resourceId: "last", node: "node-01", level: 2, devices: ["watchdog"] };
  assert.match(
    await refusalOf(stonithLevel, { connection: newCluster().connection, ...level }),
    /exists only in a cluster that fences by watchdog/,
  );
  const { connection } = newCluster();
  await clusterProperties.check(
    {},
    { connection, resourceId: "all", properties: { "stonith-watchdog-timeout": "30s" } },
  );
  assert.equal(await refusalOf(stonithLevel, { connection, ...level }), "");
});

test("a device that seems to switch one machine for two nodes is accepted if the stack ignores that rule", async () => {
  const inputs = { resourceId: "power", agent: "fence_ipmilan", options: { ip: "bmc" }, hosts: ["node-01", "node-02"] };
  assert.match(
    await refusalOf(stonithDevice, { connection: clusterWith("ipmilan").connection, ...inputs }),
    /would switch the same machine.*add "same-machine" to the stack's setting pacemaker:ignore/,
  );
  const { connection } = clusterWith("ipmilan");
  sessionFor(connection).program.merge({ ignoredFindings: ["same-machine"] });
  assert.equal(await refusalOf(stonithDevice, { connection, ...inputs }), "");
});

test("the trial leaves out the options with which an agent would print its session", async () => {
  const { connection, runs } = clusterWith("pve");
  const options = {
    ip: "pve",
    username: "fence",
    vmtype: "qemu",
    verbose: true,
    verbose_level: 2,
    debug_file: "/dev/stderr",
    quiet: true,
  };
  const inputs = { connection, resourceId: "power", agent: "fence_pve", options, hosts: { "node-01": 100 } };
  assert.equal(await refusalOf(stonithDevice, inputs), "");
  assert.deepEqual(runs, ["nodename=node-01\nport=100\nip=pve\nusername=fence\nvmtype=qemu\naction=status\n"]);
});
