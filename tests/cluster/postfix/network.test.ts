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
import { awaitIdle, ignoreHostLoad, restore } from "../../../harness/intake/stack";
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
  checkLog,
  everywhere,
  freshLabForChecks,
  hangPostfix,
  masters,
  otherNodes,
  results,
  sh,
} from "../../../harness/postfix/stack";
import { startNode, stopNode, waitOnline } from "../../../lab";
import {
  addServiceNetwork,
  families,
  onServiceNetwork,
  repairServiceNetwork,
  routerPort,
  serviceFloatingAddress,
  unusedServiceAddress,
  withPrefix,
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

  const published = async (node: string, name: string, lifetime = "reboot") =>
    (await sh(lab, node, `crm_attribute -q -l ${lifetime} -N ${node} -n ${name} -G -d none`)).trim();
  const awaitReason = (node: string, reason: RegExp) =>
    eventually(
      `${reason} on ${node}`,
      async () => reason.test(await published(node, "smtp_check_reason")) || undefined,
      60,
    );
  const deadRoute = `198.18.3.0/24 via ${unusedServiceAddress(4)}`;

  await t.test("a dead gateway and a lost route beside the default route are reported, and move nothing", async () => {
    const node = await whole();
    const operations = await Operations.watch(lab);
    await ipOn(lab, node, `route add ${deadRoute}`);
    await awaitReason(node, /^doubted: the gateway 198\.51\.100\.99 does not answer on eth1$/);
    assert.match(await checkLine(lab), new RegExp(`^1 .* on ${node}, the gateway 198.51.100.99 does not answer`));

    const gateway = `${withPrefix(4, unusedServiceAddress(4))} dev eth1`;
    await ipOn(lab, routerPort, `address add ${gateway}`);
    for (const other of otherNodes(lab, node)) await ipOn(lab, other, `route add ${deadRoute}`);
    await ipOn(lab, node, `route delete ${deadRoute}`);
    await awaitReason(node, /^doubted: eth1 lacks the route to 198\.18\.3\.0\/24$/);
    assert.match(await checkLine(lab), new RegExp(`^1 .* on ${node}, the route to 198.18.3.0/24 is missing`));
    for (const other of otherNodes(lab, node)) await ipOn(lab, other, `route delete ${deadRoute}`);
    await ipOn(lab, routerPort, `address delete ${gateway}`);
    await awaitReason(node, /^none$/);
    assert.deepEqual(await stops(operations), []);
  });

  await t.test("a hung Postfix gives way to a standby that has a dead route, and serves only IPv4", async () => {
    const node = await whole();
    const standbys = otherNodes(lab, node);
    for (const other of standbys) await ipOn(lab, other, `route add ${deadRoute}`, "route delete ::/0");
    for (const other of standbys) await awaitNetworkFault(lab, other, "no-gateway");
    await hangPostfix(lab, node);
    await addressLeaves(lab, node);
    assert.match(await banner(lab, 60), /^220 /);
    for (const other of standbys) await ipOn(lab, other, `route delete ${deadRoute}`);
    await repair();
    await restore(lab, "cold");
  });

  await t.test("an address whose change waits for the grace period is not taken for lost", async () => {
    const node = await whole();
    const setIp = (ip: string) => `crm_resource -r smtp_ip6 -p ip -v ${ip}; crm_resource --wait`;
    const before = (await checkLog(lab, node)).length;
    await sh(lab, node, `bash -ec 'exec 3<>/dev/tcp/${lab.floatingAddress}/25; ${setIp("2001:db8:1::26")}'`);
    await sh(lab, node, setIp(serviceFloatingAddress(6)));
    assert.doesNotMatch((await checkLog(lab, node)).slice(before).join("\n"), /vanished/);
    assert.equal(await whole(), node);
  });

  await t.test("a preferred node without its cable does not take the stack when it joins again", async () => {
    const node = await whole();
    const preferred = otherNodes(lab, node).at(-1)!;
    await pullCable(lab, preferred);
    await eventually("the ban", async () => (await results(lab))[preferred] === "banned" || undefined);
    await sh(lab, node, `pcs constraint location add wish smtp-stack ${preferred} INFINITY`);
    await eventually(
      "the lasting ban",
      async () => (await published(preferred, "smtp_check", "forever")) === "banned" || undefined,
    );
    const before = await masters(lab);
    await sh(lab, preferred, "systemctl stop pacemaker corosync; systemctl start pacemaker");
    await awaitReason(preferred, /^fails: eth1 has no carrier$/);
    await awaitIdle(lab);
    assert.deepEqual(await masters(lab), before);
    await repair();
    assert.equal(await addressLeaves(lab, node), preferred);
    assert.equal(await published(preferred, "smtp_check", "forever"), "none");
    await sh(lab, node, "pcs constraint delete wish");
  });

  await t.test("a node whose corosync has died stops announcing the address", async () => {
    const node = await whole();
    await sh(lab, node, "systemctl mask --runtime corosync; pkill -KILL -x corosync");
    const daemon = "systemctl show --value --property ActiveState pulumi-pacemaker-smtp_agents";
    try {
      await eventually("the daemon's end", async () => /^inactive/.test(await sh(lab, node, daemon)) || undefined, 150);
      const mac = await macOf(lab, node);
      await eventually("the router to learn", async () => (await routersEntry(lab, 4)) !== mac || undefined, 60);
    } finally {
      await stopNode(lab, node);
      await startNode(lab, node);
      await waitOnline(lab);
      await repair();
      await restore(lab, "cold");
    }
  });

  await t.test("a router that has missed the announcements learns the address", async () => {
    const mac = await macOf(lab, await addressNode(lab));
    for (const family of families) {
      await ipOn(
        lab,
        routerPort,
        `neighbour replace ${serviceFloatingAddress(family)} dev eth1 lladdr 02:00:00:00:00:01 nud reachable`,
      );
      await eventually("the router to learn", async () => {
        assert.equal(await routersEntry(lab, family), mac);
        return true;
      });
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
    // Each daemon deletes its report after its next test of Postfix, for which the update does not wait.
    await eventually("the reports to be deleted", async () => {
      assert.deepEqual(await onEveryNode(lab, "cibadmin --query | grep smtp_check_network || :"), everywhere(lab, ""));
      return true;
    });
  });
});
