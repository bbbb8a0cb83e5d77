/** What a Cluster keeps on its machines: closed ports and needrestart's exclusions. And the logout of a removed node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startNode, stopNode, type Lab } from "../../../lab";
import { eventually, freshMachines, nothingChanged, onEveryNode, oneSuite, succeeded } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { ours } from "../../../harness/commands/command";
import { blockOf } from "../../../harness/commands/manual";
import {
  assertNodes,
  clusterProgram,
  hostsOf,
  long,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
} from "../../../harness/formation/support";
import { reachablePorts } from "./reachablePorts";

const programOf = (numbers: number[], inputs = ""): string =>
  clusterProgram(hostsOf(...numbers), inputs, noFencing + smtpAfterFencing());

const [first = "", second = "", third = ""] = hostsOf(1, 2, 3);
const ports = { ssh: 22, pcsd: 2224 };
const exclusions = "/etc/needrestart/conf.d/pulumi-pacemaker.conf";

/** Returns the answer of node-01's pcsd to the token that a known-hosts file has for it. It asks over loopback. */
const answerTo = (lab: Lab, knownHosts: string): Promise<string> => {
  const { token } = (JSON.parse(knownHosts) as { known_hosts: Record<string, { token: string }> }).known_hosts[
    "node-01"
  ]!;
  const request = `import http.client, ssl
pcsd = http.client.HTTPSConnection("127.0.0.1", 2224, context=ssl._create_unverified_context())
pcsd.request("GET", "/remote/check_auth", headers={"Cookie": "token=${token}"})
print(pcsd.getresponse().status, end="")`;
  return shell(lab, "node-01", `python3 -c '${request}'`);
};

/** Returns those of the units that needrestart's own configuration excludes. */
async function excluded(lab: Lab, units: readonly string[]): Promise<string[]> {
  const script = `our %nrconf; do "/etc/needrestart/needrestart.conf"; die $@ if $@;
    for my $unit (@ARGV) { print "$unit\\n" if grep { $unit =~ /$_/ } keys %{$nrconf{override_rc}} }`;
  return (await shell(lab, "node-01", `perl -e '${script}' ${units.join(" ")}`)).split("\n").filter(Boolean);
}

const suite = oneSuite("trixie");

test(`the safeguards of a Cluster (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "installed", 3);
  const fromOutside = (address = first) => reachablePorts(lab, "node-03", address, ports);
  const awaitRules = (node = "node-01") =>
    eventually("the rules", () => shell(lab, node, "nft list table inet pulumi_pacemaker_ports | grep drop"));
  async function bootAgain(node: string): Promise<void> {
    await stopNode(lab, node);
    await startNode(lab, node);
    await eventually(
      "the node's cluster",
      () => shell(lab, node, "crm_mon -1 | grep 'Online: .*node-01 node-02'"),
      180,
    );
    await eventually("both nodes", () => assertNodes(lab, namesOf(1, 2)).then(() => true), 180);
  }
  await shell(lab, "node-01", "nft add table inet theirs");
  const project = await projectOf(t, lab, programOf([1, 2]));
  succeeded(await project.up([], long));

  await t.test("only the nodes reach pcsd, and other rules stay", async () => {
    assert.deepEqual(await reachablePorts(lab, "node-03", lab.floatingAddress, { ...ports, smtp: 25 }), [
      "ssh",
      "smtp",
    ]);
    assert.deepEqual(await reachablePorts(lab, "node-02", first, ports), ["ssh", "pcsd"]);
    assert.match(await shell(lab, "node-01", "nft list tables"), /theirs/);
  });

  await t.test("the rules return after a flush, a restart of nftables and a change", async () => {
    for (const command of [
      "nft flush ruleset",
      "systemctl restart nftables",
      "nft flush chain inet pulumi_pacemaker_ports senders",
    ]) {
      await shell(lab, "node-01", command);
      await awaitRules();
      assert.deepEqual(await fromOutside(), ["ssh"], command);
    }
  });

  await t.test("after a boot, they are loaded before pcsd and corosync start", async () => {
    await bootAgain("node-02");
    await eventually("pcsd", () => shell(lab, "node-02", "systemctl is-active pcsd"), 120);
    const timeOf = async (unit: string, event: string) =>
      Number(await shell(lab, "node-02", `systemctl show --value -p ${event}TimestampMonotonic ${unit}`));
    const loaded = await timeOf("pulumi-pacemaker-ports", "ActiveEnter");
    for (const unit of ["pcsd", "corosync"]) assert.ok(0 < loaded && loaded <= (await timeOf(unit, "InactiveExit")));
    assert.deepEqual(await fromOutside(second), ["ssh"]);
  });

  await t.test("a node that is added by hand is admitted, and the port of a replicated disk is closed", async () => {
    const rules = () => shell(lab, "node-01", "nft list table inet pulumi_pacemaker_ports");
    const conf = "/etc/corosync/corosync.conf";
    const disk = "/etc/drbd.d/pulumi-pacemaker-data.res";
    await shell(
      lab,
      "node-01",
      `cp ${conf} /root/saved; sed -i 's/${second}/${third}/' ${conf}
      mkdir -p /etc/drbd.d; echo '  on "node-01" { address ${first}:7790; }' >${disk}`,
    );
    await eventually("the port", async () => (await rules()).includes("7790") || undefined);
    assert.deepEqual(await fromOutside(), ["ssh", "pcsd"]);
    await shell(lab, "node-01", `cp /root/saved ${conf}; rm ${disk}`);
    await eventually("the former rules", async () => !(await rules()).includes("7790") || undefined);
    assert.deepEqual(await fromOutside(), ["ssh"]);
  });

  await t.test(
    "a needrestart that is installed later skips the cluster's services, and lint notices if not",
    async () => {
      await installPackage(lab, "node-01", "needrestart", "true");
      const postfix = suite === "bookworm" ? ["postfix.service", "postfix@-.service"] : ["postfix.service"];
      const managed = ["corosync.service", "corosync-qdevice.service", "pacemaker.service", ...postfix];
      assert.deepEqual(await excluded(lab, [...managed, "ssh.service", "nginx.service"]), managed);
      const lint = async () => (await ours({ ...lab, hosts: [first, second] }, ["lint"])).stdout;
      assert.doesNotMatch(await lint(), /needrestart/);
      await shell(lab, "node-01", `rm ${exclusions}`);
      const [command = ""] = /printf .*needrestart.*/.exec(await lint()) ?? assert.fail("lint has no finding");
      await shell(lab, "node-01", command);
      assert.doesNotMatch(await lint(), /needrestart/);
    },
  );

  await t.test("a refresh notices what is missing, and an update restores it and admits a sender", async () => {
    await shell(lab, "node-02", "systemctl stop pulumi-pacemaker-ports; nft flush ruleset");
    const { output } = succeeded(await project.refresh());
    assert.match(output, /node-01: needrestart's exclusions are missing/);
    assert.match(output, /node-02: the rules that close the cluster's ports are not in force/);
    project.writeProgram(
      programOf([1, 2], `allowFrom: [{ address: "${third}", ports: [2224] }, { address: "2001:db8::/64" }]`),
    );
    succeeded(await project.up([], long));
    await awaitRules("node-02");
    assert.deepEqual(await fromOutside(second), ["ssh", "pcsd"]);
    nothingChanged(await project.up(["--refresh"]));
  });

  await t.test(
    "a new node is admitted, and is logged out and shut out although it is dead at its removal",
    async () => {
      project.writeProgram(programOf([1, 2]));
      succeeded(await project.up([], long));
      project.writeProgram(programOf([1, 2, 3]));
      succeeded(await project.up([], long));
      assert.equal((await shell(lab, "node-03", "pcs status pcsd")).match(/Online/g)?.length, 3);
      await awaitRules("node-03");
      const knownHosts = await shell(lab, "node-03", "cat /var/lib/pcsd/known-hosts");
      assert.equal(await answerTo(lab, knownHosts), "200");

      await stopNode(lab, "node-03");
      await eventually("node-03 to be offline", () => shell(lab, "node-01", "crm_mon -1 | grep 'OFFLINE: .*node-03'"));
      project.writeProgram(programOf([1, 2]));
      succeeded(await project.up([], long));
      assert.equal(await answerTo(lab, knownHosts), "401");
      await startNode(lab, "node-03");
      await eventually("node-03 to boot", () => shell(lab, "node-03", "systemctl is-active ssh"));
      assert.deepEqual(await fromOutside(), ["ssh"]);
      for (const node of namesOf(1, 2))
        assert.equal((await shell(lab, node, "pcs status pcsd")).match(/Online/g)?.length, 2);
    },
  );

  await t.test("the manual's commands remove the rules from that machine", async () => {
    await eventually("the unit", () => shell(lab, "node-03", "systemctl is-active pulumi-pacemaker-ports"), 120);
    await shell(lab, "node-03", blockOf("docs/cluster/nodes.md", "Closed ports", 1));
    assert.doesNotMatch(await shell(lab, "node-03", "nft list tables"), /pulumi_pacemaker_ports/);
  });

  await t.test("the cluster starts although the rules cannot be loaded", async () => {
    await shell(lab, "node-02", "echo nonsense >/var/lib/pulumi-pacemaker/ports/rules.nft; sync");
    await bootAgain("node-02");
    assert.notEqual(await shell(lab, "node-02", "systemctl is-active pulumi-pacemaker-ports || :"), "active\n");
  });

  await t.test("a destroy leaves neither rules nor exclusions", async () => {
    succeeded(await project.destroy([], long));
    const left = await onEveryNode(
      { ...lab, nodes: lab.nodes.slice(0, 2) },
      `set +e; nft list tables | grep pulumi; ls -d ${exclusions} /var/lib/pulumi-pacemaker/ports /var/lib/pcsd/known-hosts 2>/dev/null
      find /etc/systemd/system -name 'pulumi-pacemaker-ports*'; pgrep -f 'keep[R]ules' || :`,
    );
    assert.deepEqual(Object.values(left), ["", ""]);
  });
});
