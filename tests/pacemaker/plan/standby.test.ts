import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { findHotStandby } from "../../../provider/src/pacemaker/model/hotStandby";
import { planGroupOrHotStandby } from "../../../provider/src/pacemaker/plan/hotStandby";
import { planPrimitive } from "../../../provider/src/pacemaker/plan/primitive";
import { cibWith } from "../model/fixtures";
import { refusalBy } from "./refusal";

const ip = (id = "ip", meta = "") =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">${meta}</primitive>`;
const service = (meta = "") => `<primitive id="s" class="systemd" type="postfix">${meta}</primitive>`;
const staged = (id: string) =>
  `<meta_attributes id="${id}-m"><nvpair id="${id}-m-1" name="target-role" value="Stopped"/>` +
  `<nvpair id="${id}-m-2" name="pulumi-staged" value="g"/></meta_attributes>`;
const clone = (meta = "true", content = service(), more = "") =>
  `<clone id="s-clone">${content}<meta_attributes id="s-clone-m">` +
  `<nvpair id="s-clone-m-1" name="interleave" value="${meta}"/>${more}</meta_attributes></clone>`;
const colocation = (score = "INFINITY", id = "colocation-ip-s-clone-INFINITY") =>
  `<rsc_colocation id="${id}" rsc="ip" with-rsc="s-clone" score="${score}"/>`;
const order = (more = "", id = "order-s-clone-ip-mandatory") =>
  `<rsc_order id="${id}" first="s-clone" then="ip" ${more}/>`;
const group = `<group id="g">${ip()}${service()}</group>`;

const cib = (resources: string, constraints = "") => parseCib(cibWith(resources, { constraints }));
const hot = { id: "g", members: ["ip", "s"], meta: {}, standby: "hot" as const };
const cold = { id: "g", members: ["ip", "s"], meta: {} };

const plan = (...values: Parameters<typeof planGroupOrHotStandby>): string[] =>
  planGroupOrHotStandby(...values).map((command) => command.join(" "));

const creations = [
  `cibadmin --create --scope constraints --xml-text <rsc_colocation id="colocation-ip-s-clone-INFINITY" rsc="ip" with-rsc="s-clone" score="INFINITY"/>`,
  `cibadmin --create --scope constraints --xml-text <rsc_order id="order-s-clone-ip-mandatory" first="s-clone" then="ip" first-action="start" then-action="start" kind="Mandatory"/>`,
];

const refusal = refusalBy(planGroupOrHotStandby);

describe("a hot standby group", () => {
  test("is created from staged members in one change, which starts them last", () => {
    const commands = plan(cib(ip("ip", staged("ip")) + service(staged("s"))), hot, undefined);
    assert.deepEqual(commands.slice(0, 4), [
      "resource clone s s-clone",
      "resource meta s-clone interleave=true",
      ...creations,
    ]);
    assert.equal(commands.length, 5);
    assert.match(commands[4]!, /--delete-all .*pulumi-staged/);
  });

  test("is left unchanged if it matches the declaration, whatever ids its constraints have", () => {
    for (const constraints of [
      colocation() + order(),
      colocation("+infinity", "mine") + order(`kind="Mandatory"`, "too"),
      colocation() + order(`score="INFINITY" symmetrical="yes"`),
    ])
      for (const previous of [hot, undefined])
        assert.deepEqual(plan(cib(ip() + clone(), constraints), hot, previous), []);
  });

  test("releases an address that was held while the service was replaced", () => {
    const hold = (id: string) => `<rsc_location id="${id}" rsc="ip" node="n1" score="-INFINITY"/>`;
    const own = "pulumi-waiting-0123abcd-order-s-clone-ip-mandatory";
    const held = cib(ip() + service(), hold(own) + hold("pulumi-waiting-0123abcd-another-constraint"));
    for (const declared of [hot, cold])
      assert.deepEqual(
        plan(held, declared, hot).filter((command) => command.includes("pulumi-waiting")),
        [`cibadmin --delete-all --force --xpath //constraints/*[@id="${own}"]`],
      );
  });

  test("detaches its addresses from the previous service when the service changes", () => {
    const other = `<primitive id="t" class="systemd" type="nginx"/>`;
    const commands = plan(cib(ip() + clone() + other, colocation() + order()), { ...hot, members: ["ip", "t"] }, hot);
    for (const id of ["colocation-ip-s-clone-INFINITY", "order-s-clone-ip-mandatory"])
      assert.ok(commands.includes(`cibadmin --delete-all --force --xpath //constraints/*[@id="${id}"]`));
  });

  test("keeps its addresses together when the service changes", () => {
    const other = `<primitive id="t" class="systemd" type="nginx"/>`;
    const commands = plan(
      cib(
        ip() + ip("ip2") + clone() + other,
        `${colocation()}${order()}<rsc_colocation id="both" rsc="ip2" with-rsc="ip" score="INFINITY"/>`,
      ),
      { ...hot, members: ["ip", "ip2", "t"] },
      { ...hot, members: ["ip", "ip2", "s"] },
    );
    assert.doesNotMatch(commands.join("\n"), /"both"/);
    assert.match(commands.join("\n"), /@id="order-s-clone-ip-mandatory"/);
  });

  test("reverts what others changed, and keeps what they added", () => {
    const theirs = `<rsc_colocation id="theirs" rsc="ip" with-rsc="s-clone" score="100"/>`;
    assert.deepEqual(plan(cib(ip() + clone("false"), theirs + order(`kind="Optional"`)), hot, hot), [
      "resource meta s-clone interleave=true",
      `cibadmin --delete-all --force --xpath //constraints/*[@id="order-s-clone-ip-mandatory"]`,
      ...creations,
    ]);
  });

  test("colocates additional addresses with the first one, and removes them completely", () => {
    const wider = { ...hot, members: ["ip", "ip2", "s"] };
    const made = plan(cib(ip() + ip("ip2") + clone(), colocation() + order()), wider, hot);
    assert.equal(made.length, 3);
    assert.match(made.join("\n"), /rsc="ip2" with-rsc="ip" score="INFINITY"/);
    const second =
      `<rsc_colocation id="a" rsc="ip2" with-rsc="s-clone" score="INFINITY"/>` +
      `<rsc_order id="b" first="s-clone" then="ip2"/><rsc_colocation id="c" rsc="ip2" with-rsc="ip" score="INFINITY"/>`;
    assert.deepEqual(
      plan(cib(ip() + ip("ip2") + clone(), colocation() + order() + second), hot, wider),
      ["a", "b", "c"].map((id) => `cibadmin --delete-all --force --xpath //constraints/*[@id="${id}"]`),
    );
  });
});

describe("a network member in hot standby", () => {
  const cloud = `<primitive id="n" class="ocf" provider="lab" type="cloud"/>`;
  const wider = { ...hot, members: ["n", "ip", "s"], networkMembers: ["n"] };
  const bound = (suffix: string) =>
    cib(
      ip() + cloud + clone(),
      colocation() +
        order() +
        `<rsc_colocation id="colocation-n-ip-${suffix}" rsc="n" with-rsc="ip" score="INFINITY"/>` +
        `<rsc_order id="order-n-ip-${suffix}" first="n" then="ip"/>`,
    );

  test("gets its own constraints, even if others have the same effect", () => {
    assert.match(
      plan(bound("other"), wider, hot).join("\n"),
      /^.*"colocation-n-ip-network".*\n.*"order-n-ip-network".*$/,
    );
    assert.deepEqual(plan(bound("network"), wider, wider), []);
  });

  test("stops in the change that removes its constraints", () => {
    for (const declared of [hot, cold]) {
      const commands = plan(bound("network"), declared, wider).join("\n");
      assert.match(commands, /--delete-all .*colocation-n-ip-network/);
      assert.match(commands, /resource meta n target-role=Stopped/);
    }
  });

  test("cannot be an address", () => {
    assert.match(
      refusal(cib(ip() + ip("n") + clone()), wider, hot),
      /n is an address, so it cannot be a network member/,
    );
  });
});

describe("switching between cold and hot standby", () => {
  test("to hot removes the group and creates the clone in one change", () => {
    assert.deepEqual(plan(cib(group), hot, cold), [
      "resource ungroup g",
      "resource clone s s-clone",
      "resource meta s-clone interleave=true",
      ...creations,
    ]);
  });

  test("to cold leaves the active instance running even if a member follows the service", () => {
    const milter = `<primitive id="m" class="systemd" type="opendkim"/>`;
    const wider = { ...cold, members: ["ip", "s", "m"] };
    assert.equal(
      plan(cib(ip() + clone() + milter, colocation() + order()), wider, hot).at(-1),
      "resource meta s multiple-active=stop_unexpected pulumi-leaves-others=g",
    );
    const disabled = `<nvpair id="d" name="target-role" value="Stopped"/>`;
    assert.match(refusal(cib(ip() + clone("true", service(), disabled) + milter), wider, hot), /s-clone was disabled/);
  });

  test("to hot is refused with instructions if the group still contains an omitted member", () => {
    const three = `<group id="g">${ip()}${service()}<primitive id="m" class="systemd" type="opendkim"/></group>`;
    const before = { ...cold, members: ["ip", "s", "m"] };
    assert.match(refusal(cib(three), hot, before), /with standby "cold" first/);
    assert.match(refusal(cib(three), hot, cold), /pcs resource group remove g m/);
  });

  const other = `<primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/>`;
  const tag = (...ids: string[]) =>
    `<tags><tag id="t">${ids.map((id) => `<obj_ref id="${id}"/>`).join("")}</tag></tags>`;
  const coldWith = (constraints: string, tags = "") => parseCib(cibWith(group + other, { constraints, tags }));
  const hotWith = (constraints: string, tags = "") =>
    parseCib(cibWith(ip() + clone() + other, { constraints: colocation() + order() + constraints, tags }));
  const portable = (id: string) => [
    `<rsc_location id="c" rsc="${id}" node="n3" score="-INFINITY"/>`,
    `<rsc_colocation id="c" rsc="x" with-rsc="${id}" score="INFINITY"/>`,
    `<rsc_colocation id="c" rsc="${id}" with-rsc="x" score="-INFINITY"/>`,
    `<rsc_order id="c" first="${id}" then="x"/>`,
    `<rsc_ticket id="c" rsc="${id}" ticket="site"/>`,
  ];

  for (const [mode, given, declared, previous, from, to, removal] of [
    ["hot", coldWith, hot, cold, "g", "ip", "resource ungroup g"],
    ["cold", hotWith, cold, hot, "s-clone", "s", "resource unclone s"],
  ] as const) {
    test(`to ${mode} carries an operator's constraints from ${from} over to ${to}`, () => {
      for (const [index, constraint] of portable(from).entries()) {
        const commands = plan(given(constraint), declared, previous);
        const carried = commands.findIndex((one) => one.endsWith(portable(to)[index]!));
        assert.ok(carried >= 0 && carried < commands.indexOf(removal), commands.join("\n"));
      }
    });

    test(`to ${mode} keeps a tag of ${from}, and the constraints on that tag`, () => {
      const commands = plan(given(portable("t")[0]!, tag(from)), declared, previous).filter((one) => /\bt\b/.test(one));
      assert.equal(commands.length, 2, commands.join("\n"));
      assert.match(commands[0]!, new RegExp(`<tag id="t"><obj_ref id="${to}"/>`));
      assert.ok(commands[1]!.endsWith(`//tags/tag[@id="t"]/obj_ref[@id="${from}"]`));
    });

    test(`to ${mode} is refused for what cannot be carried over from ${from}`, () => {
      const role = `<acls><acl_role id="r"><acl_permission id="p" kind="deny" reference="${from}"/></acl_role></acls>`;
      const ban = `<rsc_location id="cli-ban-${from}-on-n1" rsc="${from}" node="n1" score="-INFINITY"/>`;
      const cases = [
        [given("", role), /the ACL role r/],
        [given(ban), new RegExp(`"pcs resource clear ${from}"`)],
        [given(`<rsc_order id="c" first="ip" then="${from}" kind="Optional"/>`), /constraint c .*names ip too/],
      ] as const;
      for (const [found, words] of cases) assert.match(refusal(found, declared, previous), words);
    });
  }

  test("to hot is refused for a constraint that the service would no longer obey", () => {
    const needsOther = (id: string) => `<rsc_order id="c" first="x" then="${id}"/>`;
    const cases = [
      coldWith(needsOther("g")),
      coldWith(needsOther("t"), tag("g")),
      coldWith(`<rsc_colocation id="c" rsc="g" with-rsc="x" score="INFINITY"/>`),
      coldWith(`<rsc_order id="c" first="g" first-action="stop" then="x"/>`),
      coldWith(`<rsc_location id="c" rsc="g" node="n3" score="-INFINITY" resource-discovery="never"/>`),
      coldWith(
        `<rsc_order id="c"><resource_set id="o"><resource_ref id="x"/><resource_ref id="g"/></resource_set></rsc_order>`,
      ),
    ];
    for (const found of cases)
      assert.match(refusal(found, hot, cold), /^- the constraint c .* name ip or s in place of [gt], or delete it/m);
  });

  test("to cold moves the program's constraints to the service", () => {
    const ban = (on: string) => `<rsc_location id="c1" rsc="${on}" node="n3" score="-INFINITY"/>`;
    const commands = plan(
      cib(ip() + clone(), colocation() + order() + ban("s-clone")),
      cold,
      hot,
      (id: string) => id === "c1",
    );
    const kept = commands.findIndex((one) => one.endsWith(ban("s")));
    const gone = commands.findIndex((one) => one.includes(`@rsc="s-clone"`));
    assert.ok(kept >= 0 && kept < gone, commands.join("\n"));
  });

  test("does not treat a colocated service as one of the addresses", () => {
    const beside = `<rsc_colocation id="m" rsc="milter" with-rsc="s-clone" score="INFINITY"/>`;
    const milter = `<primitive id="milter" class="systemd" type="opendkim"/>`;
    const found = cib(ip() + clone() + milter, colocation() + order() + beside);
    assert.deepEqual(findHotStandby(found, "s")?.addresses, ["ip"]);
    assert.equal(findHotStandby(found, "milter"), undefined);
  });

  test("to cold replaces the clone through XML if a template exists, because pcs 0.12.0 cannot", () => {
    const template = `<template id="kind" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="made" template="kind"/>`;
    const commands = plan(cib(ip() + clone() + template, colocation() + order()), cold, hot);
    assert.ok(!commands.some((command) => command.includes("unclone")));
    assert.ok(
      commands.some((command) =>
        /^cibadmin --replace --force --xpath \/cib\/configuration\/resources\/\/clone\[@id="s-clone"\] --xml-text <primitive id="s" /.test(
          command,
        ),
      ),
      commands.join("\n"),
    );
  });

  test("to cold removes the clone, and leaves the active instance running", () => {
    const commands = plan(cib(ip() + clone(), colocation() + order()), cold, hot);
    const at = (words: string) => commands.findIndex((command) => command.startsWith(words));
    assert.ok(at("resource unclone s") < at("resource group add g ip s"));
    assert.equal(commands.at(-1), "resource meta s multiple-active=stop_unexpected pulumi-leaves-others=g");
    for (const id of ["colocation-ip-s-clone-INFINITY", "order-s-clone-ip-mandatory"])
      assert.ok(
        commands.some((command) => command.includes(`@id="${id}"`)),
        id,
      );
  });

  test("is refused while an operator has disabled the group or clone that it would remove", () => {
    const disabled = `<nvpair id="d" name="target-role" value="Stopped"/>`;
    assert.match(
      refusal(cib(ip() + clone("true", service(), disabled)), cold, hot),
      /^g cannot change its standby mode: s-clone was disabled by an operator/,
    );
    const stopped = group.replace("</group>", `<meta_attributes id="m">${disabled}</meta_attributes></group>`);
    assert.match(
      refusal(cib(stopped), hot, cold),
      /g was disabled by an operator .*Run "pcs resource enable g" to enable it/,
    );
  });
});

describe("a group that cannot run in hot standby is refused", () => {
  for (const [name, found, members, words] of [
    [
      "a member that is not an address",
      ip() + `<primitive id="milter" class="systemd" type="opendkim"/>` + service(),
      ["ip", "milter", "s"],
      /milter is systemd:opendkim: hot standby allows only addresses/,
    ],
    ["an address in the service's place", service() + ip(), ["s", "ip"], /its last member ip is an address/],
    ["a service alone", service(), ["s"], /at least one address/],
    [
      "a group with somebody else's member",
      group.replace("</group>", `<primitive id="theirs" class="systemd" type="x"/></group>`),
      ["ip", "s"],
      /the group g also contains theirs/,
    ],
    [
      "someone else's clone",
      ip() + `<clone id="other">${service()}</clone>`,
      ["ip", "s"],
      /s is part of the clone other/,
    ],
    [
      "the clone's id taken",
      ip() + service() + ip("s-clone"),
      ["ip", "s"],
      /already uses the id s-clone for a <primitive>/,
    ],
    [
      "a clone that is promotable",
      ip() + clone("true", service(), `<nvpair id="p" name="promotable" value="true"/>`),
      ["ip", "s"],
      /the clone s-clone is promotable/,
    ],
  ] as const)
    test(name, () => {
      assert.match(refusal(cib(found), { ...hot, members: [...members] }, hot), words);
    });

  test("an existing group or a differing clone that the program has not declared before", () => {
    assert.match(
      refusal(cib(group), hot, undefined),
      /g is a group in the cluster, but the program declares standby "hot"/,
    );
    assert.match(
      refusal(cib(ip() + clone("false")), hot, undefined),
      /its interleave is false, but the program declares true/,
    );
  });
});

test("a primitive in a clone is refused, unless that clone is or was declared for it", () => {
  const found = cib(clone());
  const declared = {
    id: "s",
    agents: ["systemd:postfix"],
    options: {},
    meta: {},
    operations: { monitor: { interval: "30s" } },
  };
  const own = { ...declared, clone: "s-clone" };
  assert.throws(() => planPrimitive(found, declared, declared), /part of the clone s-clone/);
  planPrimitive(found, own, own);
  planPrimitive(found, declared, own);
  assert.throws(() => planPrimitive(found, { ...declared, clone: "s2-clone" }, declared), /part of the clone s-clone/);
});

test("the service and addresses of a hot standby group are found from any of its members", () => {
  const found = cib(ip() + ip("other") + clone(), colocation() + order());
  for (const id of ["ip", "s"]) assert.deepEqual(findHotStandby(found, id), { service: "s", addresses: ["ip"] });
  assert.equal(findHotStandby(found, "other"), undefined);
  // A group that is where the clone is says nothing of an address.
  const group = cib(`<group id="vips">${ip()}</group>${clone()}`, colocation().replace('rsc="ip"', 'rsc="vips"'));
  assert.deepEqual(findHotStandby(group, "s")?.addresses ?? [], []);
  // The one that the others are with leads, wherever it stands.
  const led = cib(
    ip("ip2") + ip() + clone(),
    `<rsc_colocation id="a" rsc="ip2" with-rsc="s-clone" score="INFINITY"/>` +
      `<rsc_colocation id="b" rsc="ip2" with-rsc="ip" score="INFINITY"/>` +
      colocation(),
  );
  assert.deepEqual(findHotStandby(led, "s")?.addresses, ["ip", "ip2"]);
});
