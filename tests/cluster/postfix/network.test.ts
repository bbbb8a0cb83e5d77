/** Faults of a service network: what the commands report for any program, and what `healthCheck.network` does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  banner,
  eventually,
  makeProject,
  oneSuite,
  onEveryNode,
  remembered,
  succeeded,
} from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { awaitIdle, ignoreHostLoad } from "../../../harness/intake/stack";
import { Operations } from "../../../harness/life/operations";
import { ipOn, killPort, pullCable } from "../../../harness/network/faults";
import {
  assertWhole,
  awaitNetworkFault,
  dualStackProgram,
  floatingCidr,
  holders,
  macOf,
  routersEntry,
} from "../../../harness/network/stack";
import {
  addressLeaves,
  addressNode,
  everywhere,
  freshLabForChecks,
  installedFiles,
  otherNodes,
  results,
  sh,
} from "../../../harness/postfix/stack";
import {
  addServiceNetwork,
  families,
  onServiceNetwork,
  repairServiceNetwork,
  routerPort,
  serviceFloatingAddress,
} from "../../../lab/serviceNetwork";

const suite = oneSuite("bookworm");
const programWith = (network: boolean) => dualStackProgram("cold", { healthCheck: { acceptsMail: true, network } });
const drop = (match: string) =>
  `nft 'add table inet block; add chain inet block in { type filter hook input priority 0; }; add rule inet block in ${match} drop'`;
const dropNothing = "nft delete table inet block 2>/dev/null || :";

test(`a service network (${suite})`, async (t) => {
  const lab = await addServiceNetwork(await freshLabForChecks(t, suite));
  await ignoreHostLoad(lab);
  const project = await makeProject(t, lab, { program: programWith(false) });
  succeeded(await project.up());
  const all = lab.nodes.map(({ name }) => name);
  const whole = () => eventually("the cluster to be whole", () => assertWhole(lab), 120);
  const first = await whole();
  const passive = otherNodes(lab, first)[0]!;
  const repair = () => Promise.all([repairServiceNetwork(lab), onEveryNode(lab, dropNothing)]);
  const servedBy = async (node: string) => {
    for (const family of families) assert.match(await banner(onServiceNetwork(lab, family), 60), new RegExp(node));
  };
  const stops = async (operations: Operations) => (await operations.tasks()).filter((task) => task.startsWith("stop"));
  t.afterEach(repair);

  const reported: [string, () => Promise<unknown>, string][] = [
    ["a pulled cable", () => pullCable(lab, first), `^2 .* on ${first}, eth1 has no carrier`],
    ["a dead port", () => killPort(lab, first), `^2 .* on ${first}, no gateway or neighbour answers on eth1`],
    ["a lost route", () => ipOn(lab, first, "route delete default"), `^2 .* on ${first}, eth1 lacks the default route`],
    ["a standby without carrier", () => pullCable(lab, passive), `^1 .* on ${passive}, eth1 has no carrier`],
    ["a standby that is down", () => ipOn(lab, passive, "link set eth1 down"), `^1 .* the interface eth1 is down`],
  ];
  for (const [name, cause, expected] of reported)
    await t.test(`without the field, explain --check reports ${name}`, async () => {
      await cause();
      assert.match(await checkLine(lab), new RegExp(expected));
    });

  await t.test("--connect sees a firewall, and a route to another node", async () => {
    assert.match(await checkLine(lab, "--connect"), /^0 /);
    await sh(lab, first, drop("iifname eth1 tcp dport 25"));
    assert.match(await checkLine(lab, "--connect"), /^2 .* this machine cannot connect to 198\.51\.100\.25, port 25/);
    await repair();
    const route = `${lab.floatingAddress}/32 via 198.51.100.1${passive.at(-1)}`;
    await ipOn(lab, routerPort, `route add ${route}`);
    const line = await checkLine(lab, "--connect");
    await ipOn(lab, routerPort, `route delete ${route}`);
    assert.match(line, /^2 .* this machine cannot connect/);
  });

  await t.test("explain and status report an address on two nodes", async () => {
    await ipOn(lab, passive, `address add ${floatingCidr(4)} dev eth1`);
    const { code, stdout } = await ours(lab, ["explain"]);
    assert.equal(code, 1);
    assert.match(stdout, /198\.51\.100\.25 is on node-0\d and node-0\d at once/);
    assert.match((await ours(lab, ["status"])).stdout, /! +smtp_ip .*failed: 198\.51\.100\.25 is on/);
  });

  await t.test("turning the field on restarts nothing, and the stray address is removed", async () => {
    const operations = await Operations.watch(lab);
    project.writeProgram(programWith(true));
    succeeded(await project.up());
    for (const node of all) await awaitNetworkFault(lab, node, undefined);
    assert.equal(await whole(), first);
    assert.deepEqual(await stops(operations), []);
  });

  await t.test("a fault of the router, or of all nodes, stops nothing", async () => {
    const operations = await Operations.watch(lab);
    await pullCable(lab, routerPort);
    for (const node of all) await awaitNetworkFault(lab, node, "no-gateway");
    await killPort(lab, ...all);
    for (const node of all) await awaitNetworkFault(lab, node, "silent");
    await repair();
    for (const node of all) await awaitNetworkFault(lab, node, undefined);
    await servedBy(await whole());
    assert.deepEqual(await stops(operations), []);
  });

  const moving: [string, (node: string) => Promise<unknown>][] = [
    ["a dead port", (node) => killPort(lab, node)],
    ["a lost route to its IPv6 subnet", (node) => ipOn(lab, node, "route delete 2001:db8:1::/64")],
    ["an interface that is down", (node) => ipOn(lab, node, "link set eth1 down")],
  ];
  for (const [name, cause] of moving)
    await t.test(`the stack leaves ${name}, and stays away after the repair`, async () => {
      const node = await addressNode(lab);
      await cause(node);
      const next = await addressLeaves(lab, node);
      await servedBy(next);
      await repair();
      assert.equal(await whole(), next);
    });

  await t.test("a router that has missed the announcements learns the address", async () => {
    const mac = await macOf(lab, await addressNode(lab));
    for (const family of families) {
      await ipOn(
        lab,
        routerPort,
        `neighbour replace ${serviceFloatingAddress(family)} dev eth1 lladdr 02:00:00:00:00:01 nud reachable`,
      );
      await eventually("the router to learn", async () => (await routersEntry(lab, family)) === mac || undefined);
    }
  });

  await t.test("a flushed address comes back", async () => {
    const node = await addressNode(lab);
    await ipOn(lab, node, `address delete ${floatingCidr(4)} dev eth1`);
    await servedBy(await whole());
  });

  await t.test("the stack starts again after the interface was down on all nodes", async () => {
    await Promise.all(all.map((node) => ipOn(lab, node, "link set eth1 down")));
    const failedStarts = async () => (await remembered(lab)).filter((name) => /^fail-count-.*#start/.test(name));
    await eventually(
      "failed starts on all nodes",
      async () => (await failedStarts()).length >= all.length || undefined,
      120,
    );
    await awaitIdle(lab);
    await repair();
    await servedBy(await whole());
  });

  await t.test("a split is reported", async () => {
    const [node] = await holders(lab);
    const lost = otherNodes(lab, node!).at(-1)!;
    await sh(lab, lost, drop("iifname eth0 udp dport 5405"));
    await eventually(
      "the split",
      async () => (await sh(lab, node!, "crm_mon -1")).includes(`OFFLINE: [ ${lost} ]`) || undefined,
    );
    await eventually(
      `a DC on ${lost}`,
      async () => (await sh(lab, lost, "crm_mon -1")).includes(`DC: ${lost}`) || undefined,
    );
    assert.match(await checkLine(lab), new RegExp(`^1 .* the cluster is split: Pacemaker also runs on ${lost}`));
    await repair();
    await eventually(
      "the end of the split",
      async () => ((await sh(lab, lost, "crm_mon -1")).includes("OFFLINE") ? undefined : true),
      60,
    );
    await awaitIdle(lab);
  });

  await t.test("turning the field off restarts nothing, and ends its bans", async () => {
    const barred = otherNodes(lab, await whole())[0]!;
    await pullCable(lab, barred);
    await eventually("the ban", async () => (await results(lab))[barred] === "banned" || undefined);
    const operations = await Operations.watch(lab);
    project.writeProgram(programWith(false));
    succeeded(await project.up());
    await whole();
    assert.deepEqual(await stops(operations), []);
    assert.doesNotMatch(Object.values(await installedFiles(lab)).join(), /smtp_check\.(watcher|brief)/);
    assert.deepEqual(await onEveryNode(lab, "cibadmin --query | grep smtp_check_network || :"), everywhere(lab, ""));
  });
});
