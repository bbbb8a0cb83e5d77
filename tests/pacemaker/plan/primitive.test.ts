import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib, type Cib } from "../../../provider/src/pacemaker/model/cib";
import {
  planPrimitive,
  adoptedPrimitiveBaseline,
  type DeclaredPrimitive,
} from "../../../provider/src/pacemaker/plan/primitive";
import { operationsFromInputs } from "../../../provider/src/pacemaker/plan/operations";
import { cibWith, fixture, suites } from "../model/fixtures";
import { refusalBy } from "./refusal";

const empty = parseCib(cibWith(""));

const ip: DeclaredPrimitive = {
  id: "smtp_ip",
  agents: ["ocf:heartbeat:IPaddr2"],
  options: { ip: "192.0.2.25", cidr_netmask: "24" },
  operations: operationsFromInputs("30s", {}),
  meta: {},
  group: "smtp-stack",
};
const service: DeclaredPrimitive = {
  id: "smtp_service",
  agents: ["systemd:postfix@-", "systemd:postfix"],
  options: {},
  operations: operationsFromInputs("30s", {}),
  meta: {},
  group: "smtp-stack",
};

const plan = (cib: Cib, declared: DeclaredPrimitive, previous?: Parameters<typeof planPrimitive>[2]): string[] =>
  planPrimitive(cib, declared, previous).map((command) => command.join(" "));

/** The whole text of the refusal. */
const refusal = refusalBy(planPrimitive);

const differs = (...lines: string[]) =>
  `smtp_ip exists in the cluster and differs from what is declared:\n` +
  lines.map((line) => `- ${line}\n`).join("") +
  // Adoption cannot change the agent.
  (lines[0]!.startsWith("its agent")
    ? `Declare what the cluster has, or choose another resourceId. Nothing was changed.`
    : `Declare what the cluster has, choose another resourceId, or set adopt to "update" to adopt and change it. Nothing was changed.`);

test("adopt is suggested only if it would help", () => {
  const cib = parseCib(cibWith(`<primitive id="smtp_service" class="systemd" type="exim4"/>`));
  assert.match(refusal(cib, service), /set adopt to "update"/);
  assert.doesNotMatch(refusal(cib, { ...ip, id: "smtp_service" }), /set adopt to "update"/);
});

describe("a primitive that does not exist", () => {
  test("is created staged if its group starts it", () => {
    assert.deepEqual(plan(empty, ip), [
      "resource create smtp_ip ocf:heartbeat:IPaddr2 ip=192.0.2.25 cidr_netmask=24 op monitor interval=30s " +
        "meta target-role=Stopped pulumi-staged=smtp-stack",
    ]);
  });

  test("is created to start at once if it has no group", () => {
    assert.deepEqual(plan(empty, { ...service, group: undefined }), [
      "resource create smtp_service systemd:postfix@- op monitor interval=30s",
    ]);
  });

  test("is created with its timeouts and meta attributes", () => {
    assert.deepEqual(
      plan(empty, {
        ...service,
        group: undefined,
        operations: operationsFromInputs("30s", { start: "60s", monitor: "20s" }),
        meta: { "migration-threshold": "3" },
      }),
      [
        "resource create smtp_service systemd:postfix@- op monitor interval=30s timeout=20s start timeout=60s " +
          "meta migration-threshold=3",
      ],
    );
  });

  test("is refused if its id is in use", () => {
    const cib = parseCib(cibWith(`<group id="smtp_ip"><primitive id="x" class="systemd" type="x"/></group>`));
    assert.equal(
      refusal(cib, ip),
      "smtp_ip: the cluster's configuration already uses this id for a <group>. Choose another resourceId. " +
        "Nothing was changed.",
    );
  });

  test("is refused if another object has its group's id, or its group is in a clone", () => {
    const other = parseCib(cibWith(`<primitive id="web" class="systemd" type="x"/>`));
    assert.equal(
      refusal(other, { ...ip, group: "web" }),
      "smtp_ip: the cluster's configuration already uses the id of its group, web, for a <primitive>: choose another id " +
        "for the group. Nothing was changed.",
    );
    const cloned = parseCib(
      cibWith(`<clone id="everywhere"><group id="web"><primitive id="x" class="systemd" type="x"/></group></clone>`),
    );
    assert.match(
      refusal(cloned, { ...ip, group: "web" }),
      /^web is part of the clone everywhere, .* Nothing was changed\.$/,
    );
  });

  test("is refused if its id matches a generated id", () => {
    const cib = parseCib(fixture("bookworm", "cib-smtp.xml"));
    assert.match(
      refusal(cib, { ...ip, id: "smtp_ip-instance_attributes" }),
      /already uses this id for a <instance_attributes>/,
    );
  });
});

for (const suite of suites)
  describe(`a manually created primitive on ${suite}`, () => {
    const cib = parseCib(fixture(suite, "cib-smtp.xml"));

    test("is adopted unchanged if it matches", () => {
      assert.deepEqual(plan(cib, ip), []);
      assert.deepEqual(plan(cib, service), []);
    });

    test("matches in an equivalent notation", () => {
      assert.deepEqual(
        plan(cib, { ...service, operations: operationsFromInputs("30", { start: "100s", stop: "100" }) }),
        [],
      );
      assert.deepEqual(plan(cib, { ...ip, operations: operationsFromInputs("30000ms", {}) }), []);
    });

    test("is refused with each difference", () => {
      assert.equal(
        refusal(cib, {
          ...ip,
          agents: ["ocf:heartbeat:IPaddr"],
          options: { ip: "192.0.2.26", nic: "eth1" },
          absent: ["cidr_netmask"],
          operations: operationsFromInputs("10s", { start: "60s", monitor: "5s" }),
          meta: { "migration-threshold": "3" },
          group: "web",
        }),
        differs(
          "its agent is ocf:heartbeat:IPaddr2, but the program declares ocf:heartbeat:IPaddr",
          "its ip is 192.0.2.25, but the program declares 192.0.2.26",
          "its nic is not set, but the program declares eth1",
          "its cidr_netmask is 24, but the program declares none",
          "its monitor interval is 30s, but the program declares 10s",
          "its monitor timeout is not set, but the program declares 5s",
          "its start timeout is 20s, but the program declares 60s",
          "meta: its migration-threshold is not set, but the program declares 3",
          "it is a member of the group smtp-stack, but the program declares web",
        ),
      );
    });

    test("is updated if adoption allows that", () => {
      assert.deepEqual(
        plan(
          cib,
          { ...ip, options: { ip: "192.0.2.26", cidr_netmask: "24" }, operations: operationsFromInputs("10s", {}) },
          adoptedPrimitiveBaseline,
        ),
        ["resource update smtp_ip ip=192.0.2.26", "resource update smtp_ip op monitor interval=10s"],
      );
    });
  });

describe("an update", () => {
  const cib = parseCib(
    cibWith(`
    <primitive id="smtp_ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="i">
        <nvpair id="i1" name="ip" value="192.0.2.25"/>
        <nvpair id="i2" name="cidr_netmask" value="24"/>
        <nvpair id="i3" name="arp_count" value="5"/>
        <nvpair id="i4" name="iflabel" value="theirs"/>
      </instance_attributes>
      <meta_attributes id="m">
        <nvpair id="m1" name="priority" value="10"/>
        <nvpair id="m2" name="target-role" value="Stopped"/>
        <nvpair id="m3" name="is-managed" value="false"/>
      </meta_attributes>
      <operations>
        <op id="o1" name="monitor" interval="30s" timeout="20s" on-fail="restart"/>
        <op id="o2" name="start" interval="0s" timeout="20s" on-fail="block"/>
      </operations>
    </primitive>`),
  );
  const alone: DeclaredPrimitive = {
    ...ip,
    group: undefined,
    options: { ...ip.options, arp_count: "5" },
    meta: { priority: "10" },
  };
  const before = { options: alone.options, meta: alone.meta };

  const table: [name: string, declared: DeclaredPrimitive, ...commands: string[]][] = [
    ["changes nothing where nothing changed", alone],
    [
      "of an option changes only that option",
      { ...alone, options: { ...alone.options, ip: "192.0.2.26" } },
      "resource update smtp_ip ip=192.0.2.26",
    ],
    [
      "removes what is no longer declared, and keeps other people's settings",
      { ...alone, options: ip.options, meta: {} },
      "resource update smtp_ip arp_count=",
      "resource meta smtp_ip priority=",
    ],
    [
      "removes an omitted input of the resource type",
      { ...alone, options: { ip: "192.0.2.25", arp_count: "5" }, absent: ["cidr_netmask", "nic"] },
      "resource update smtp_ip cidr_netmask=",
    ],
    [
      "of the interval changes that one operation",
      { ...alone, operations: operationsFromInputs("10s", {}) },
      "resource update smtp_ip op monitor interval=10s on-fail=restart timeout=20s",
    ],
    [
      "of timeouts changes those operations",
      { ...alone, operations: operationsFromInputs("30s", { start: "60s", monitor: "30s" }) },
      "resource update smtp_ip op monitor interval=30s on-fail=restart timeout=30s",
      "resource update smtp_ip op start interval=0s on-fail=block timeout=60s",
    ],
    [
      "of a timeout that the operation has already",
      { ...alone, operations: operationsFromInputs("30s", { start: "20", monitor: "20000ms" }) },
    ],
    [
      "of a missing operation creates it",
      { ...alone, operations: operationsFromInputs("30s", { stop: "90s" }) },
      "resource update smtp_ip op stop interval=0s timeout=90s",
    ],
    [
      "of a meta attribute keeps the operator's meta attributes",
      { ...alone, meta: { priority: "20" } },
      "resource meta smtp_ip priority=20",
    ],
  ];
  for (const [name, declared, ...commands] of table)
    test(name, () => {
      assert.deepEqual(
        plan(cib, declared, before).map((words) =>
          words.replace(/(op \w+) (.*)$/, (_, head: string, rest: string) => `${head} ${sorted(rest)}`),
        ),
        commands.map((words) =>
          words.replace(/(op \w+) (.*)$/, (_, head: string, rest: string) => `${head} ${sorted(rest)}`),
        ),
      );
    });

  test("restores the agent's default timeouts when they are no longer declared", () => {
    const commands = plan(cib, alone, {
      ...before,
      operations: operationsFromInputs("30s", { start: "60s", monitor: "20s" }),
    });
    assert.deepEqual(commands.map(sorted), [sorted("resource update smtp_ip op monitor interval=30s on-fail=restart")]);
    const other = parseCib(
      cibWith(`<primitive id="smtp_service" class="systemd" type="postfix"><operations>
        <op id="o1" name="monitor" interval="30s" timeout="5s"/>
        <op id="o2" name="monitor" interval="60s" timeout="5s" role="Stopped"/>
        <op id="o3" name="stop" interval="0s" timeout="5s"/>
      </operations></primitive>`),
    );
    assert.deepEqual(
      plan(
        other,
        { ...service, group: undefined },
        { ...adoptedPrimitiveBaseline, operations: operationsFromInputs("30s", { stop: "5s", monitor: "5s" }) },
      ),
      [
        `cibadmin --modify --xml-text <op id="o1" timeout="20s"/>`,
        "resource update smtp_service op stop interval=0s timeout=100s",
      ],
    );
  });

  test("changes the interval when an operator has added other monitors", () => {
    const other = parseCib(
      cibWith(`<primitive id="smtp_service" class="systemd" type="postfix"><operations>
        <op id="o0" name="monitor" interval="0s"/>
        <op id="o1" name="monitor" interval="10s" role="Stopped"/>
        <op id="o2" name="monitor" interval="30s" role="Started"/>
      </operations></primitive>`),
    );
    assert.deepEqual(
      plan(
        other,
        { ...service, group: undefined, operations: operationsFromInputs("15s", {}) },
        adoptedPrimitiveBaseline,
      ),
      [`cibadmin --modify --xml-text <op id="o2" interval="15s"/>`],
    );
  });

  test("recreates a primitive that was deleted", () => {
    assert.match(plan(empty, ip, before)[0]!, /^resource create smtp_ip /);
  });
});

function sorted(words: string): string {
  return words.split(" ").sort().join(" ");
}

test("a value is compared as a duration only if it has a unit", () => {
  const cib = parseCib(
    cibWith(`<primitive id="smtp_ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="i"><nvpair id="i1" name="ip" value="192.0.2.25"/><nvpair id="i2" name="arp_count" value="024"/></instance_attributes>
      <operations><op id="o1" name="monitor" interval="30s"/></operations></primitive>`),
  );
  const counted = { ...ip, options: { ip: "192.0.2.25", arp_count: "24" } };
  assert.deepEqual(plan(cib, { ...counted, group: undefined }, adoptedPrimitiveBaseline), [
    "resource update smtp_ip arp_count=24",
  ]);
});

test("the recurring monitor for the role Started is selected among several monitors", () => {
  const cib = parseCib(
    cibWith(`<primitive id="smtp_service" class="systemd" type="postfix"><operations>
      <op id="o0" name="monitor" interval="0s"/>
      <op id="o1" name="monitor" interval="10s" role="Stopped"/>
      <op id="o2" name="monitor" interval="30s" role="Started"/>
    </operations></primitive>`),
  );
  assert.deepEqual(plan(cib, { ...service, group: undefined }), []);
});

test("utilization inherited from a template counts as the primitive's own, and cannot be removed from it", () => {
  const cib = parseCib(
    cibWith(
      `<template id="kind" class="ocf" provider="pacemaker" type="Dummy"><utilization id="u"><nvpair id="u-1" name="cpu" value="1"/><nvpair id="u-2" name="memory" value="64"/></utilization></template>` +
        `<primitive id="made" template="kind"><utilization id="o"><nvpair id="o-1" name="memory" value="32"/></utilization></primitive>`,
    ),
  );
  const made = (utilization: Record<string, string>): DeclaredPrimitive => ({
    id: "made",
    agents: ["ocf:pacemaker:Dummy"],
    options: {},
    operations: {},
    meta: {},
    utilization,
  });
  const both = made({ cpu: "1", memory: "32" });
  assert.deepEqual(plan(cib, both), []);
  assert.deepEqual(plan(cib, made({ cpu: "2", memory: "32" }), both), ["resource utilization made cpu=2"]);
  assert.deepEqual(plan(cib, made({}), both), ["resource utilization made memory="]);
});
