/** `openFirewall` with Debian's firewalld and ufw. tests/machines/formation/firewall.test.ts has the variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode, type Lab } from "../../../lab";
import { closeRule, inspectFirewall, openRule, shareRule } from "../../../provider/src/machines/setup/firewall";
import { isListed, rulesFor } from "../../../provider/src/machines/model/firewall";
import { findMissingRules } from "../../../provider/src/machines/replicatedDisk/apply";
import type { Host } from "../../../provider/src/ssh/exec";
import { freshMachines, onEveryNode, oneSuite, succeeded } from "../../../harness/cluster";
import { installFirewall } from "./firewallPackages";
import {
  assertNodes,
  clusterProgram,
  hostsOf,
  long,
  namesOf,
  projectOf,
  shell,
  votes,
} from "../../../harness/formation/support";

/** The ports that have a rule: in two zones of firewalld on node-01, and in ufw on the others. */
async function rulesOf(lab: Lab): Promise<Record<string, string>> {
  const list = async (node: string, command: string): Promise<string> =>
    ((await shell(lab, node, command)).match(/\d+\/(tcp|udp)/g) ?? []).sort().join(" ");
  return {
    runtime: await list("node-01", "firewall-cmd --zone=work --list-ports"),
    permanent: await list("node-01", "firewall-cmd --permanent --zone=work --list-ports"),
    otherZone: await list("node-01", "firewall-cmd --zone=public --list-ports"),
    node: await list("node-02", "ufw show added"),
    device: await list("node-03", "ufw show added"),
  };
}

const hostOf = (lab: Lab, node: string): Host => ({
  address: node,
  label: node,
  exec: (argv) => execOnNode(lab, node, argv, { timeoutMs: 60_000 }),
});

const device = `quorumDevice: { connection: { ...login, hosts: ["192.0.2.13"] } }`;
const suite = oneSuite("bookworm");

test(`a Cluster on machines with firewalld and ufw (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "installed", 3);
  await Promise.all(lab.nodes.map(({ name }) => installFirewall(lab, name, name === "node-01" ? "firewalld" : "ufw")));
  // The operator's rules. A reload of firewalld would drop these, which are runtime rules only.
  await shell(
    lab,
    "node-01",
    "firewall-cmd --zone=work --add-source=192.0.2.12/30; firewall-cmd --zone=work --add-port=2224/tcp --add-port=8080/tcp",
  );
  await shell(lab, "node-02", "ufw allow 2224/tcp comment theirs");
  const before = await rulesOf(lab);
  const project = await projectOf(t, lab, clusterProgram(hostsOf(1, 2), `openFirewall: true, ${device}`));

  await t.test("the preview says what will be opened, and changes nothing", async () => {
    const { output } = succeeded(await project.preview());
    assert.match(output, /will open 2224\/tcp, 5405\/udp in the zone work of firewalld on 192.0.2.11/);
    assert.match(output, /will open 5405\/udp in ufw on 192.0.2.12/);
    assert.match(output, /will open 5403\/tcp in ufw on 192.0.2.13/);
    assert.deepEqual(await rulesOf(lab), before);
    await onEveryNode(lab, "test ! -e /var/lib/pulumi-pacemaker");
  });

  await t.test("the cluster forms through the ports that it opens", async () => {
    succeeded(await project.up([], long));
    assert.match(await votes(lab), /Total votes:\s+3/);
    assert.deepEqual(await rulesOf(lab), {
      runtime: "2224/tcp 5405/udp 8080/tcp",
      permanent: "2224/tcp 5405/udp",
      otherZone: "",
      node: "22/tcp 2224/tcp 5405/udp",
      device: "22/tcp 5403/tcp",
    });
  });

  // A container cannot run DRBD, and a virtual machine has no packet filter.
  await t.test("a ReplicatedDisk gets its port, which the Cluster keeps until its destroy", async () => {
    const host = hostOf(lab, "node-02");
    const missing = () => findMissingRules(host, { name: "data", disk: "/dev/vdb", port: 7788 }, "192.0.2.11");
    for (const rule of await missing()) await openRule(host, rule, rule.clusterName);
    assert.match((await rulesOf(lab)).node!, /7788\/tcp/);
    assert.deepEqual(await missing(), []);
  });

  await t.test("a new port replaces the old one, and the port of a removed device is closed", async () => {
    project.writeProgram(
      clusterProgram(hostsOf(1, 2), "openFirewall: true, transport: { links: [{ mcastport: 6000 }] }"),
    );
    succeeded(await project.up([], long));
    await assertNodes(lab, namesOf(1, 2));
    assert.deepEqual(await rulesOf(lab), {
      runtime: "2224/tcp 6000/udp 8080/tcp",
      permanent: "2224/tcp 6000/udp",
      otherZone: "",
      node: "22/tcp 2224/tcp 6000/udp 7788/tcp",
      device: "22/tcp",
    });
  });

  await t.test("a destroy leaves the operator's rules, and no others", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await rulesOf(lab), before);
    assert.match(await shell(lab, "node-02", "ufw show added"), /2224\/tcp comment 'theirs'/);
    await onEveryNode(lab, "test ! -e /var/lib/pulumi-pacemaker/firewall");
  });

  await t.test("in ufw, a shared rule stays for its last cluster, and an operator's rules are recognized", async () => {
    const host = hostOf(lab, "node-03");
    const rule = { port: "5403/tcp", place: "ufw", zone: "-" } as const;
    await openRule(host, rule, "mail");
    await shareRule(host, rule, "web");
    assert.deepEqual(await closeRule(host, rule, "mail"), ["web"]);
    assert.ok(isListed(await inspectFirewall(host, []), rule));
    await shell(lab, "node-03", "ufw allow 5403/tcp comment theirs; ufw deny 7000/udp");
    assert.deepEqual(await closeRule(host, rule, "web"), []);
    const facts = await inspectFirewall(host, []);
    assert.ok(isListed(facts, rule) && isListed(facts, { ...rule, port: "7000/udp" }));
    assert.deepEqual(facts.recorded, []);
  });

  await t.test(
    "in firewalld, the zone of the interface is found, and rules are closed while it is stopped",
    async () => {
      const host = hostOf(lab, "node-01");
      const [route] = (await inspectFirewall(host, ["192.0.2.1"])).routes;
      await shell(lab, "node-01", `firewall-cmd --zone=internal --add-interface=${route?.device}`);
      const rules = rulesFor(await inspectFirewall(host, ["192.0.2.1"]), "5405/udp", ["192.0.2.1"]);
      assert.deepEqual(
        rules.map(({ zone }) => zone),
        ["internal", "internal"],
      );
      for (const rule of rules) await openRule(host, rule, "mail");
      await shell(lab, "node-01", "systemctl stop firewalld; grep 5405 /etc/firewalld/zones/internal.xml");
      for (const rule of rules) await closeRule(host, rule, "mail");
      // A run that was killed between the record and the rule leaves this.
      await shareRule(host, rules[1]!, "mail");
      await closeRule(host, rules[1]!, "mail");
      await shell(
        lab,
        "node-01",
        "test ! -e /var/lib/pulumi-pacemaker/firewall; ! grep 5405 /etc/firewalld/zones/internal.xml",
      );
    },
  );
});
