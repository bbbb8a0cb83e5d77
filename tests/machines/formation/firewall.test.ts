/** What `openFirewall` opens and closes, on machines in memory. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { PacemakerError } from "../../../provider/src/common/errors";
import type { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { declaredOptions } from "../../../provider/src/pacemaker/model/corosync/options";
import { isListed, parseFirewallFacts, rulesFor } from "../../../provider/src/machines/model/firewall";
import { closeAllPorts, closeUnusedPorts, warnOfOpenPorts } from "../../../provider/src/machines/formation/closePorts";
import {
  describeOpenings,
  openPorts,
  planFirewalls,
  withFirewallDrift,
} from "../../../provider/src/machines/formation/firewall";
import { declaredDevice, type Survey } from "../../../provider/src/machines/formation/survey";
import type { ClusterSpec } from "../../../provider/src/machines/formation/plan/spec";
import type { Step } from "../../../provider/src/machines/formation/plan/steps";
import { clusterSchema } from "../../../provider/src/machines/cluster/schema";
import { startRun } from "../../support/deployment";
import { fourMachines } from "./fakeFirewalls";
import { confOf, nodeOf } from "./support";

const connectionTo = (...numbers: number[]) => ({
  hosts: numbers.map((number) => nodeOf(number).host),
  insecureIgnoreHostKey: true,
});
const deviceOn = (number: number) => ({ quorumDevice: { connection: connectionTo(number), algorithm: "ffsplit" } });
const specOf = (numbers: number[], inputs: Partial<ClusterSpec> = {}): ClusterSpec => ({
  connection: connectionTo(...numbers),
  clusterName: "mail",
  startOnBoot: true,
  trustOnFirstUse: false,
  openFirewall: true,
  ...inputs,
});
const onPort = (conf: CorosyncConf, port: number): CorosyncConf =>
  conf.withOptions(new Map([["transport.links[0].mcastport", String(port)]]));

function newSite() {
  const machines = fourMachines();
  const warnings: string[] = [];
  const down = new Set<string>();
  const at = (address: string) => machines.find(({ host }) => host.address === address)!;
  const deployment = startRun(
    (_, address) =>
      down.has(address)
        ? Promise.reject(new PacemakerError("connect", "no answer"))
        : Promise.resolve(at(address).host),
    ({ text }) => Promise.resolve(void warnings.push(text)),
  );
  const numbersOf = ({ connection }: ClusterSpec): number[] => connection.hosts.map((host) => Number(host.at(-1)));
  const surveyOf = (spec: ClusterSpec, formerSpec?: ClusterSpec): Survey => ({
    session: deployment.session(spec.connection),
    urn: "urn",
    spec,
    formerSpec,
    conf: formerSpec && confOf(...numbersOf(formerSpec)),
    members: new Map((formerSpec ? numbersOf(formerSpec) : []).map(nodeOf).map(({ host, name }) => [host, name])),
    machines: new Map(
      [...spec.connection.hosts, ...(formerSpec?.connection.hosts ?? [])].map((host) => [host, at(host)]),
    ),
    deviceMachine: spec.quorumDevice && at(spec.quorumDevice.connection.hosts[0]!),
    isOwned: true,
    leftovers: new Set(),
    foreign: new Map(),
    failures: new Map(),
    trustedKeys: {},
    newHosts: new Set(),
  });
  const plan = (spec: ClusterSpec, formerSpec?: ClusterSpec, steps: Step[] = []) => {
    const nodes = numbersOf(spec).map(nodeOf);
    return planFirewalls(surveyOf(spec, formerSpec), nodes, steps, {
      peers: nodes.map((node) => ({ ...node, machine: at(node.host), isNew: !formerSpec })),
      options: declaredOptions(spec),
      deviceAddress: declaredDevice(spec)?.address,
    });
  };
  return {
    machines,
    warnings,
    down,
    surveyOf,
    plan,
    ports: () => machines.map(({ ports }) => ports),
    open: async (spec: ClusterSpec, formerSpec?: ClusterSpec, steps?: Step[]) =>
      openPorts(surveyOf(spec), await plan(spec, formerSpec, steps)),
    finish: (spec: ClusterSpec, formerSpec: ClusterSpec, conf = confOf(...numbersOf(spec))) =>
      closeUnusedPorts(surveyOf(spec, formerSpec), conf, numbersOf(spec).map(nodeOf)),
    destroy: (spec: ClusterSpec) => closeAllPorts(surveyOf(spec), surveyOf({ ...spec, quorumDevice: undefined })),
  };
}

const nodePorts = "2224/tcp 5405/udp";
const pair = specOf([1, 2]);
const withDevice = specOf([1, 2], deviceOn(3));

test("the input has no default, so that a state without it has no diff", () => {
  const { shape } = clusterSchema;
  assert.equal(shape.openFirewall.parse(undefined), undefined);
  assert.equal(shape.openFirewall.parse(true), true);
  assert.equal(shape.openFirewall.safeParse("yes").success, false);
});

describe("opening", () => {
  test("is off by default, and the refusal of a blocked port mentions the input", async () => {
    const { plan, ports } = newSite();
    await assert.rejects(plan({ ...pair, openFirewall: undefined }), {
      message: /UDP port 5405[^]*"openFirewall: true"/,
    });
    assert.deepEqual(ports(), ["", "", "", ""]);
  });

  test("is planned without a change and without a refusal, only where a firewall is active", async () => {
    const { machines, plan, ports } = newSite();
    machines[1].hasUfw = false;
    assert.deepEqual(describeOpenings(await plan(withDevice)), [
      "open 2224/tcp, 5405/udp in ufw on 10.0.0.1",
      "open 5403/tcp in ufw on 10.0.0.3",
    ]);
    assert.deepEqual(ports(), ["", "", "", ""]);
    // A machine that only sent would stop before the other one listens.
    assert.deepEqual(
      machines.flatMap(({ probes }) => probes.flatMap(({ udp }) => udp)),
      [],
    );
  });

  test("does not hide a blocked path on a machine where nothing will be opened", async () => {
    const { machines, plan } = newSite();
    machines[1].hasUfw = false;
    machines[1].dropped.add("2224/tcp");
    await assert.rejects(plan(pair), { message: /n1 cannot reach n2 \(10.0.0.2\) on TCP port 2224/ });
  });

  test("is followed by a check", async () => {
    const { machines, open } = newSite();
    machines[0].dropped.add("5405/udp");
    await assert.rejects(open(pair), { message: /n2 cannot reach n1 .* UDP port 5405[^]*whatever else filters them/ });
  });

  test("covers each link with its port", async () => {
    const { open, ports } = newSite();
    const conf = onPort(confOf(1, 2), 6000)
      .withNode("n1", ["10.0.0.1", "10.1.0.1"])
      .withNode("n2", ["10.0.0.2", "10.1.0.2"]);
    await open(pair, pair, [{ kind: "restart", changes: [], conf }]);
    assert.deepEqual(ports(), ["2224/tcp 5406/udp 6000/udp", "2224/tcp 5406/udp 6000/udp", "", ""]);
  });

  test("includes a node that restarts with the new port before it leaves", async () => {
    const { open, machines } = newSite();
    await open(pair, specOf([1, 2, 3]), [
      { kind: "restart", changes: [], conf: onPort(confOf(1, 2, 3), 6000) },
      { kind: "remove", node: "n3", isOnline: true, conf: onPort(confOf(1, 2), 6000) },
    ]);
    assert.equal(machines[2].ports, "2224/tcp 6000/udp");
  });

  test("is repeated for a rule that someone has removed, which a refresh reports", async () => {
    const { machines, open, surveyOf } = newSite();
    const drift = () => withFirewallDrift(surveyOf(pair, pair), [1, 2].map(nodeOf), { n2: ["other"] });
    await open(pair);
    machines[1].allowed.delete("5405/udp");
    assert.deepEqual(await drift(), { n2: ["other", "its firewall lacks a rule for 5405/udp in ufw"] });
    await open(pair, pair);
    assert.deepEqual(await drift(), { n2: ["other"] });
  });
});

describe("closing", () => {
  test("after a destroy keeps the rules that were there before", async () => {
    const { machines, open, destroy, ports, warnings } = newSite();
    machines[0].allowed.add("2224/tcp");
    await open(withDevice);
    assert.deepEqual(ports(), [nodePorts, nodePorts, "5403/tcp", ""]);
    await destroy(withDevice);
    assert.deepEqual(ports(), ["2224/tcp", "", "", ""]);
    assert.deepEqual(warnings, []);
  });

  test("covers a node that has left", async () => {
    const { open, finish, ports } = newSite();
    await open(specOf([1, 2, 3]));
    await finish(pair, specOf([1, 2, 3]));
    assert.deepEqual(ports(), [nodePorts, nodePorts, "", ""]);
  });

  test("says that a node which has left while it was down keeps its ports", async () => {
    const { surveyOf, warnings } = newSite();
    const failures = new Map([["10.0.0.3", new PacemakerError("connect", "no answer")]]);
    await closeUnusedPorts({ ...surveyOf(pair, pair), failures }, confOf(1, 2), [1, 2].map(nodeOf));
    assert.match(warnings.join(), /no ports were closed on 10.0.0.3/);
  });

  test("spares a former host that is still configured as a node", async () => {
    const { machines, open, finish, warnings } = newSite();
    await open(specOf([1, 2, 3]));
    machines[2].conf = confOf(3).text;
    await finish(pair, specOf([1, 2, 3]));
    assert.equal(machines[2].ports, nodePorts);
    assert.match(warnings.join(), /10.0.0.3 keeps 2224\/tcp, 5405\/udp in ufw open, because it is still configured/);
  });

  test("covers a former port, but not while corosync has it", async () => {
    const { machines, open, finish, ports, warnings } = newSite();
    const conf = onPort(confOf(1, 2), 6000);
    await open(pair);
    await open(pair, pair, [{ kind: "restart", changes: [], conf }]);
    machines[1].boundPorts = ["5405/udp"];
    await finish(pair, pair, conf);
    assert.deepEqual(ports(), ["2224/tcp 6000/udp", "2224/tcp 5405/udp 6000/udp", "", ""]);
    assert.match(warnings.join(), /10.0.0.2 keeps 5405\/udp in ufw open, because a process still uses/);
  });

  test("waits for the destroy if the input becomes false on a running cluster", async () => {
    const { open, finish, destroy, ports, warnings } = newSite();
    const off = { ...withDevice, openFirewall: false };
    await open(withDevice);
    await finish(off, withDevice);
    await finish(off, off);
    assert.deepEqual(ports(), [nodePorts, nodePorts, "5403/tcp", ""]);
    assert.equal(warnings.filter((text) => text.includes("the running cluster needs that")).length, 3);
    await destroy(off);
    assert.deepEqual(ports(), ["", "", "", ""]);
  });

  test("is replaced by a warning for a cluster that outlives its resource", () => {
    const { surveyOf, warnings } = newSite();
    warnOfOpenPorts(surveyOf({ ...pair, openFirewall: undefined }));
    assert.equal(warnings.length, 0);
    warnOfOpenPorts(surveyOf(pair));
    assert.match(warnings.join(), /stay open, because the running cluster needs them/);
  });
});

describe("the port of a quorum device", () => {
  test("moves with the device", async () => {
    const { open, finish, ports } = newSite();
    const moved = specOf([1, 2], deviceOn(4));
    await open(withDevice);
    await open(moved, withDevice);
    await finish(moved, withDevice);
    assert.deepEqual(ports(), [nodePorts, nodePorts, "", "5403/tcp"]);
  });

  test("does not block the removal of a device that is down", async () => {
    const { open, finish, down, warnings } = newSite();
    await open(withDevice);
    down.add("10.0.0.3");
    await finish(pair, withDevice);
    assert.match(warnings.join(), /5403\/tcp may still be open on 10.0.0.3/);
  });

  test("stays open while the cluster is connected, as after a change of only the ssh address", async () => {
    const { machines, open, finish } = newSite();
    await open(withDevice);
    machines[2].deviceClusters = ["mail"];
    await finish(specOf([1, 2], deviceOn(4)), withDevice);
    assert.equal(machines[2].ports, "5403/tcp");
  });

  for (const openFirewall of [true, undefined])
    test(`stays open for a second cluster ${openFirewall ? "that is down" : "without the input"}, whose destroy closes it`, async () => {
      const { machines, open, destroy, warnings } = newSite();
      const second = specOf([4], { ...deviceOn(3), clusterName: "web", openFirewall });
      await open(withDevice);
      await open(second);
      machines[2].deviceClusters = openFirewall ? [] : ["web"];
      await destroy(withDevice);
      assert.equal(machines[2].ports, "5403/tcp");
      assert.match(warnings.join(), /10.0.0.3 keeps 5403\/tcp in ufw open, because its quorum device still serves web/);
      machines[2].deviceClusters = [];
      await destroy(second);
      assert.equal(machines[2].ports, "");
    });
});

describe("in firewalld", () => {
  const factsWith = (lines: string[]) =>
    parseFirewallFacts(
      ["default-zone public", "route n2 10.0.0.2 10.0.0.2 dev eth1 src 10.0.0.1", ...lines].join("\n"),
    );

  for (const [zone, ...lines] of [
    [
      "public",
      "interface work eth0",
      "source dmz 10.0.1.0/24",
      "source dmz 2001:db8::/32",
      "source dmz 02:00:00:00:00:01",
    ],
    ["work", "interface work eth1"],
    ["work", "interface work eth+"],
    ["dmz", "interface work eth1", "source dmz 10.0.0.2"],
    ["dmz", "source dmz 10.0.0.0/255.255.255.252"],
    ["dmz", "source dmz 10.0.0.1-10.0.0.9"],
    ["dmz", "source home 10.0.0.0/24", "source dmz 10.0.0.0/8"],
  ])
    test(`the zone is ${zone} with ${lines.join(", ")}`, () =>
      assert.deepEqual(rulesFor(factsWith(lines), "5405/udp", ["n2"]), [
        { port: "5405/udp", place: "runtime", zone },
        { port: "5405/udp", place: "permanent", zone },
      ]));

  test("a range counts as a rule for its ports, in its own place and zone", () => {
    const facts = factsWith(["listed runtime work 5404-5405/udp"]);
    const rule = { port: "5405/udp", place: "runtime", zone: "work" } as const;
    assert.equal(isListed(facts, rule), true);
    for (const other of [{ port: "5406/udp" }, { port: "5405/tcp" }, { place: "permanent" }, { zone: "dmz" }] as const)
      assert.equal(isListed(facts, { ...rule, ...other }), false);
  });
});
