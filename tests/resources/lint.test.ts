import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test, { afterEach, beforeEach, mock } from "node:test";
import { resourceGroup, stonithDevice, systemdResource } from "../support/provider";
import { reportAddressesInUse } from "../../provider/src/engine/preview/lintFindings";
import { sessionFor } from "../support/deployment";
import { bans } from "../inspect/lint/given";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

let messages: string[];
beforeEach(() => {
  messages = [];
  mock.method(process.stderr, "write", (text: string) => {
    messages.push(...text.split("\n").filter(Boolean));
    return true;
  });
});
afterEach(() => mock.restoreAll());

/** Changes a group that runs, as Pulumi's next run does. */
async function change(ignored?: string[], longestOutage?: string) {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) node.units.set("nginx", {});
  const group = { connection, resourceId: "web", members: ["web_service"] };
  await systemdResource.create({
    connection,
    resourceId: "web_service",
    unit: "nginx",
    group: "web",
    monitorInterval: "30s",
  });
  const { outs } = await resourceGroup.create(group);
  // The next run is another process.
  const later = { ...connection, user: `${connection.user}-later` };
  const [old, asked] = [outs, { ...group, meta: { priority: 5 } }].map((one) => ({ ...one, connection: later }));
  messages = [];
  const { inputs, failures } = await resourceGroup.check(old!, {
    ...asked,
    __manifest: encodeManifest({ ignoredFindings: ignored, longestOutage }),
  });
  assert.deepEqual(failures, []);
  assert.ok(!("__manifest" in inputs));
  await resourceGroup.diff("web", old!, inputs);
  // Pulumi checks a replaced member twice.
  await resourceGroup.diff("web", old!, inputs);
  return messages.filter((line) => !line.startsWith("expected: "));
}

test("reports lint findings for a resource that changes", async () => {
  assert.deepEqual(await change(), [
    "lint: web: web may move back to a node that rejoins the cluster, which causes a second outage: its resource-stickiness is 0. " +
      `Run "pcs resource meta web resource-stickiness=100" to fix it. Or declare ResourceDefaults with "resource-stickiness": 100, ` +
      "for all resources. (no-stickiness)",
  ]);
});

test("reports a fencing device that only its own target may run", async () => {
  const { cluster, connection } = newCluster();
  cluster.constraints = bans("bmc", "node-02", "node-03");
  cluster.edit("resource create bmc stonith:fence_some pcmk_host_list=node-01", "property set stonith-enabled=true");
  const old = { connection, resourceId: "bmc", agent: "fence_some", hosts: ["node-01"] };
  await stonithDevice.diff("bmc", old, { ...old, meta: { priority: 5 } });
  assert.match(messages.join("\n"), /^lint: bmc: It cannot fence node-01, because only .*\(banned-device\)$/m);
});

test("the stack can ignore a rule by name, and gets a warning for an unknown name", async () => {
  assert.deepEqual(await change(["no-stickiness"]), []);
  const [warning, ...others] = await change(["no-stickiness", "sticky"]);
  assert.equal(
    warning,
    `warning: pacemaker:ignore: there is no lint rule "sticky". "npx pulumi-pacemaker lint" shows the rule name of each finding.`,
  );
  assert.deepEqual(others, []);
});

test("the stack's longestOutage must be a duration", async () => {
  assert.deepEqual(await change(["no-stickiness"], "60s"), []);
  assert.deepEqual(await change(["no-stickiness"], "soon"), [
    `warning: pacemaker:longestOutage: "soon" is not a duration. Set one with, for example, "pulumi config set pacemaker:longestOutage 60s".`,
  ]);
});

test("reports a new address that another machine uses, unless the stack ignores the rule", async () => {
  const { cluster: fake, connection } = newCluster();
  fake.edit("resource create old ocf:heartbeat:IPaddr2 ip=192.0.2.80");
  const answer = (stdout: string) => ({ code: 0, stdout, stderr: "" });
  const pinged: string[][] = [];
  for (const node of fake.nodes)
    node.answer = (argv) => {
      if (argv[0] === "/bin/sh") {
        pinged.push(argv.slice(4));
        return answer("192.0.2.81\n2001:db8::82\n");
      }
      if (argv[0] !== "/usr/bin/env") return undefined;
      // Pacemaker will find it there, and take it over.
      const own = node.name === "node-02" ? [{ local: "192.0.2.81" }] : [];
      return answer(JSON.stringify([{ ifname: "eth0", addr_info: own }]));
    };
  const cluster = sessionFor(connection);
  const addresses = new Map([
    ["192.0.2.80", "a"],
    ["192.0.2.81", "b"],
    ["2001:db8::82", "c"],
    ["192.0.2.83", "d"],
  ]);
  await reportAddressesInUse(cluster, addresses);
  assert.deepEqual(pinged, [["192.0.2.81", "2001:db8::82", "192.0.2.83"]]);
  assert.deepEqual(messages, [
    "lint: c: 2001:db8::82 responds, although the cluster does not run it on any node: another machine has this address, and starting it would cause an address conflict. " +
      `Remove it from that machine ("ip neighbour show 2001:db8::82" on a node shows its MAC address), or correct "ip". (address-elsewhere)`,
  ]);
  cluster.program.merge({ ignoredFindings: ["address-elsewhere"] });
  await reportAddressesInUse(cluster, addresses);
  assert.equal(pinged.length, 1);
});
