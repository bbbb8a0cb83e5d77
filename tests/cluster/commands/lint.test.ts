/** Checks the findings of `pulumi-pacemaker lint` on a real cluster, and that its suggested commands fix them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { eventually, fenceAgent, installFenceAgent, oneSuite, onLab, onNode, statuses } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";

interface Finding {
  name: string;
  object: string;
  command?: string;
  on?: string[];
}

const sh = (lab: Lab, node: string, script: string) => onNode(lab, node, "/bin/sh", "-ec", script);

async function lint(lab: Lab) {
  const { code, stdout, stderr } = await ours(lab, ["lint", "--json"]);
  assert.equal(stderr, "");
  const { findings } = JSON.parse(stdout) as { findings: Finding[] };
  assert.equal(code, findings.length > 0 ? 1 : 0);
  return findings;
}

const namesOf = (findings: Finding[]): string[] => findings.map(({ name, object }) => `${name} ${object}`).sort();

const dummy = (id: string): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="${id}-m" name="monitor" interval="10s"/></operations></primitive>`;
const values = (id: string, pairs: Record<string, string>): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("");
const address = (id: string, ip: string): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="${id}-i">${values(`${id}-i`, { ip, cidr_netmask: "24" })}</instance_attributes>
  <operations><op id="${id}-m" name="monitor" interval="10s"/></operations></primitive>`;

/** A configuration with common mistakes. */
const resources = (lab: Lab) => `<resources>
<primitive id="power" class="stonith" type="${fenceAgent.name}"><instance_attributes id="power-i">${values("power-i", { switch: "lab", password: fenceAgent.password, pcmk_host_list: "node-01 node-02 node-03" })}</instance_attributes></primitive>
${address("web_ip", "192.0.2.80")}
<primitive id="web" class="systemd" type="nginx"><meta_attributes id="web-a">${values("web-a", { "resource-stickiness": "1" })}</meta_attributes>
  <operations><op id="web-m" name="monitor" interval="10min"/><op id="web-s" name="stop" interval="0" timeout="20s"/></operations></primitive>
<group id="mail">${address("mail_ip", "192.0.2.25")}
  <primitive id="mail_service" class="systemd" type="${lab.suite === "bookworm" ? "postfix@-" : "postfix"}"><operations><op id="mail-m" name="monitor" interval="30s"/><op id="mail-b" name="start" interval="0" timeout="100s"/><op id="mail-s" name="stop" interval="0" timeout="100s"/></operations></primitive></group>
<primitive id="idle" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="idle-a">${values("idle-a", { "migration-threshold": "1", "resource-stickiness": "1" })}</meta_attributes></primitive>
<clone id="one-clone">${dummy("one")}<meta_attributes id="one-a">${values("one-a", { "is-managed": "false" })}</meta_attributes></clone>
<clone id="two-clone">${dummy("two")}</clone>
</resources>`;
const constraints = `<constraints>
<rsc_colocation id="together" rsc="web" with-rsc="web_ip" score="INFINITY"/>
<rsc_order id="clones" first="one-clone" then="two-clone"/>
<rsc_location id="cli-ban-web_ip-on-node-02" rsc="web_ip" node="node-02" score="-INFINITY"/>
<rsc_location id="left" rsc="web" node="node-09" score="5"/>
</constraints>`;
const mistakes = (lab: Lab) => `
crm_attribute --name no-quorum-policy --update ignore
crm_attribute --node node-03 --name standby --update on
cibadmin --replace --scope resources --xml-text '${resources(lab)}'
cibadmin --replace --scope constraints --xml-text '${constraints}'
`;

onLab(oneSuite("bookworm"), "lint", (lab) => {
  test("reports each problem, and none after its suggested commands have run", async () => {
    await installFenceAgent(lab());
    await sh(lab(), "node-01", mistakes(lab()));
    const idleOn = (...not: string[]) =>
      eventually(
        `idle to run, not on ${not.join()}`,
        async () => {
          const { role, nodes } = (await statuses(lab())).get("idle")!;
          const isThere = role === "Started" && !not.includes(nodes[0]!);
          return isThere ? nodes[0]! : undefined;
        },
        120,
      );
    const failed = await idleOn();
    await sh(lab(), "node-01", `crm_resource --fail --resource idle --node ${failed}`);
    await idleOn(failed);
    await sh(lab(), "node-02", "postconf -e inet_interfaces=loopback-only");
    await sh(lab(), "node-03", "ip address add 192.0.2.80/24 dev eth0");

    const found = await lint(lab());
    assert.deepEqual(namesOf(found), [
      "address-elsewhere web_ip",
      "barred-node idle",
      "dangling-constraint left",
      "enabled-unit mail_service",
      "failures-kept idle",
      "inet-interfaces mail_service",
      "leftover-move web_ip",
      "maintenance one-clone",
      "no-fencing cluster",
      "no-interleave two-clone",
      "no-monitor idle",
      "no-order together",
      "no-stickiness mail",
      "nodes-differ mail_service",
      "quorum-ignored cluster",
      "slow-monitor web",
      "standby node-03",
    ]);

    for (const { command, on = ["node-01"] } of found)
      for (const node of command === undefined ? [] : on) await sh(lab(), node, command!);
    assert.deepEqual(namesOf(await lint(lab())), []);
    assert.equal((await ours(lab(), ["lint"])).stdout, "No problems found.\n");
  });
});
