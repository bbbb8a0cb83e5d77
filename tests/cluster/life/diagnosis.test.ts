/** Makes each cause that keeps a resource from running, checks its diagnosis, and runs the commands that this suggests. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stopNode } from "../../../lab";
import { removePrimitive } from "../../../provider/src/engine/changes/delete";
import { transact } from "../../../provider/src/pacemaker/transaction/transact";
import type { PacemakerError } from "../../../provider/src/common/errors";
import { setMeta } from "../../../provider/src/pacemaker/pcs/commands";
import { observe } from "../../../provider/src/pacemaker/cib/cibReader";
import { eventually, isControllerIdle, oneSuite, onLab, onNode, statuses } from "../../../harness/cluster";
import { clusterAs, commandsIn, diagnose, dummy, meta, modify } from "./causes";

const nodes = "node-01, node-02 and node-03";

const expired = `<rule id="RULE" score="INFINITY" boolean-op="and"><date_expression id="RULE-date" operation="OP" WHEN="2020-01-01"/></rule>`;
const rule = (id: string, operation: "gt" | "lt") =>
  expired
    .replaceAll("RULE", id)
    .replace("OP", operation)
    .replace("WHEN", operation === "gt" ? "start" : "end");

const stateful = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Stateful"/>`;

/** Each of these resources has a different reason not to run. */
const resources = [
  ...["banned", "by_kind", "by_attribute", "pat_one", "avoids"].map((id) => dummy(id)),
  ...["ticketed", "exclusive", "tagged", "in_set", "expired", "free"].map((id) => dummy(id)),
  dummy("off", meta("off", "target-role", "Stopped")),
  ...["beside", "after", "set_beside", "set_after"].map((id) => dummy(id)),
  `<template id="tmpl" class="ocf" provider="pacemaker" type="Dummy">${meta("tmpl", "target-role", "Stopped")}</template>`,
  `<primitive id="templated" template="tmpl"/>`,
  dummy("ruled", meta("ruled", "target-role", "Stopped", rule("ruled-rule", "gt"))),
  dummy("unruled", meta("unruled", "target-role", "Stopped", rule("unruled-rule", "lt"))),
  `<clone id="none-clone">${meta("none", "clone-max", "0")}${dummy("none")}</clone>`,
  `<clone id="all-clone">${dummy("all")}</clone>`,
  ...["with_none", "without_all", "with_promoted"].map((id) => dummy(id)),
  `<clone id="unpromoted-clone">${meta("unpromoted", "promotable", "true").replace("</meta", `<nvpair id="unpromoted-max" name="promoted-max" value="0"/></meta`)}${stateful("unpromoted")}</clone>`,
  `<group id="grp">${dummy("grp_one")}${dummy("grp_two")}${dummy("grp_three")}</group>`,
  `<group id="lax">${dummy("lax_one")}${dummy("lax_two", meta("lax_two", "critical", "false"))}</group>`,
  dummy("fails", meta("fails", "migration-threshold", "3")),
].join("");

const location = (id: string, more: string, inner = "") => `<rsc_location id="${id}" ${more}>${inner}</rsc_location>`;
const everywhere = (id: string, more: string, inner = "", score = "-INFINITY") =>
  ["1", "2", "3"]
    .map((n) =>
      location(`${id}-${n}`, `${more} node="node-0${n}" score="${score}"`, inner.replaceAll("ID", `${id}-${n}`)),
    )
    .join("");
const ruled = (id: string, operator: string, ...expressions: string[]) =>
  location(
    id,
    `rsc="${id.replace("-rule", "")}"`,
    `<rule id="${id}-r" score="-INFINITY" boolean-op="${operator}">` +
      expressions.map((one, at) => one.replace(" ", ` id="${id}-${at}" `)).join("") +
      "</rule>",
  );

/** As pcs writes them. */
const constraints = [
  everywhere("ban", `rsc="banned"`),
  location("ban-free", `rsc="free" node="node-01" score="-INFINITY"`),
  everywhere("ban-pattern", `rsc-pattern="^pat"`),
  everywhere("avoid", `rsc="avoids"`, "", "-50"),
  everywhere("ban-tag", `rsc="marked"`),
  everywhere("ban-set", "", `<resource_set id="ID-set"><resource_ref id="in_set"/></resource_set>`),
  ruled("by_kind-rule", "and", `<expression attribute="#kind" operation="eq" value="cluster"/>`),
  ruled(
    "by_attribute-rule",
    "or",
    `<expression attribute="rack" operation="not_defined"/>`,
    `<expression attribute="rack" operation="eq" value="r1"/>`,
  ),
  ruled(
    "expired-rule",
    "and",
    `<date_expression operation="lt" end="2020-01-01"/>`,
    `<expression attribute="#uname" operation="defined"/>`,
  ),
  location("only", `rsc="exclusive" node="node-01" score="-INFINITY" resource-discovery="exclusive"`),
  `<rsc_ticket id="ticket-T1" rsc="ticketed" ticket="T1"/>`,
  `<rsc_colocation id="colo" rsc="beside" with-rsc="off" score="INFINITY"/>`,
  `<rsc_order id="order" first="off" then="after"/>`,
  `<rsc_colocation id="colo-set" score="INFINITY"><resource_set id="colo-set-1"><resource_ref id="set_beside"/></resource_set><resource_set id="colo-set-2"><resource_ref id="off"/></resource_set></rsc_colocation>`,
  `<rsc_order id="order-set" kind="Mandatory"><resource_set id="order-set-1"><resource_ref id="off"/></resource_set><resource_set id="order-set-2"><resource_ref id="set_after"/></resource_set></rsc_order>`,
  `<rsc_colocation id="colo-none" rsc="with_none" with-rsc="none-clone" score="INFINITY"/>`,
  `<rsc_colocation id="apart" rsc="without_all" with-rsc="all-clone" score="-INFINITY"/>`,
  `<rsc_colocation id="colo-promoted" rsc="with_promoted" with-rsc="unpromoted-clone" with-rsc-role="PROMOTED" score="INFINITY"/>`,
  everywhere("ban-two", `rsc="grp_two"`),
].join("");

const template = (id: string, name: string, value: string) =>
  `<template id="${id}" class="ocf" provider="pacemaker" type="Dummy">${meta(id, name, value)}</template>`;
const property = (name: string, value: string) =>
  `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="p-${name}" name="${name}" value="${value}"/></cluster_property_set></crm_config>`;
const notGranted = `which this cluster has not been granted: run "booth grant T" to grant it to this site; without booth, revoke it at the site that has it, and only then run "crm_ticket --ticket T --grant --force"`;

onLab(oneSuite("bookworm"), "why a resource is not started", (lab) => {
  const sh = (script: string, node = "node-01") => onNode(lab(), node, "/bin/sh", "-ec", script);
  const why = async (id: string) => (await diagnose(lab()))(id);
  const patch = (sections: string) =>
    modify(lab(), sections.replaceAll("PROMOTED", lab().suite === "bookworm" ? "Master" : "Promoted"));
  /** Runs the suggested commands. pcs deletes the first constraint, and cibadmin the others, because pcs is slow. */
  const runCommandsIn = async (lines: readonly string[]) => {
    const commands = commandsIn(lines);
    const deletions = commands.filter((one) => one.startsWith("pcs constraint delete ")).slice(1);
    const ids = deletions.map((one) => `@id='${one.split(" ").at(-1)}'`);
    for (const command of commands) if (!deletions.includes(command)) await sh(command);
    if (ids.length > 0) await sh(`cibadmin --delete-all --force --xpath "//constraints/*[${ids.join(" or ")}]"`);
  };
  /** Waits until only blocked actions are planned, because these never run. */
  const idle = () =>
    eventually("the cluster to be idle", async () => {
      if (!(await isControllerIdle(lab()))) return undefined;
      const printed = await sh("crm_simulate --live-check --simulate --output-as=xml");
      const plansMore = printed.split("\n").some((line) => /<rsc_action (?!.*blocked="true")/.test(line));
      return plansMore ? undefined : true;
    });
  const until = (what: string, id: string, role: string, on?: string) =>
    eventually(`${id} to ${what}`, async () => {
      const found = (await statuses(lab())).get(id);
      const isThere = on === undefined || found?.nodes.includes(on);
      return found?.role === role && isThere ? found : undefined;
    });
  /** Asserts the diagnosis, and runs the commands that it suggests. */
  const checkAndFix = async (id: string, lines: readonly string[]) => {
    assert.deepEqual(await why(id), lines, id);
    for (const command of commandsIn(lines)) await sh(command);
  };

  test("reports each cause with its CIB object and a command that fixes it", async () => {
    await patch(`
        <resources>${resources}</resources>
        <tags><tag id="marked"><obj_ref id="tagged"/></tag></tags>
        <constraints>${constraints}</constraints>`);
    await idle();
    // A member that is not critical: its group stays where it is.
    const here = (await statuses(lab())).get("lax_one")!.nodes[0]!;
    const others = lab()
      .nodes.map(({ name }) => name)
      .filter((name) => name !== here);
    await patch(
      `<constraints>${location("ban-lax", `rsc="lax_two" node="${here}" score="-INFINITY"`)}${location("lax-here", `rsc="lax_one" node="${here}" score="INFINITY"`)}</constraints>`,
    );
    await sh(
      `for node in node-01 node-02 node-03; do
           crm_attribute --type status --node $node --name 'fail-count-fails#monitor_10000' --update 3 &
         done; wait`,
    );
    await until("stop", "fails", "Stopped");
    await idle();
    const remedy = (id: string) => `left unchanged. Run "pcs constraint delete ${id}" to undo this`;
    const eachBan = (id: string, by: string, more = "") =>
      ["1", "2", "3"].map(
        (n) => `${id} is banned from node-0${n} by the constraint ${by}-${n}${more}; ${remedy(`${by}-${n}`)}`,
      );
    const disabled = `off is disabled by an operator (target-role=Stopped); left unchanged. Run "pcs resource enable off" to undo this`;
    const expected: Record<string, string[]> = {
      banned: eachBan("banned", "ban"),
      by_kind: [
        `by_kind is banned from ${nodes} by the rule of the constraint by_kind-rule (#kind eq cluster); ${remedy("by_kind-rule")}`,
      ],
      by_attribute: [
        `by_attribute is banned from ${nodes} by the rule of the constraint by_attribute-rule (not_defined rack or rack eq r1); ${remedy("by_attribute-rule")}`,
      ],
      pat_one: eachBan("pat_one", "ban-pattern", " (rsc-pattern ^pat)"),
      avoids: ["1", "2", "3"].map(
        (n) => `avoids is excluded from node-0${n} by the constraint avoid-${n} (score -50); ${remedy(`avoid-${n}`)}`,
      ),
      tagged: eachBan("tagged", "ban-tag"),
      in_set: eachBan("in_set", "ban-set"),
      expired: [],
      free: [],
      ticketed: [
        `ticketed needs the ticket T1 (constraint ticket-T1), which this cluster has not been granted: ` +
          `run "booth grant T1" to grant it to this site; without booth, revoke it at the site that has it, and only then run ` +
          `"crm_ticket --ticket T1 --grant --force"`,
      ],
      exclusive: [
        `exclusive is banned from node-01 by the constraint only; ${remedy("only")}`,
        `exclusive is excluded from node-02 and node-03 because resource-discovery is exclusive in only; ${remedy("only")}`,
      ],
      off: [disabled],
      beside: [
        `beside runs only on the same node as off, which is Stopped (constraint colo): run "pcs constraint delete colo" to remove the dependency`,
        disabled,
      ],
      after: [
        `after starts only after off, which is Stopped (constraint order): run "pcs constraint delete order" to remove the dependency`,
        disabled,
      ],
      set_beside: [
        `set_beside runs only on the same node as off, which is Stopped (constraint colo-set): run "pcs constraint delete colo-set" to remove the dependency`,
        disabled,
      ],
      set_after: [
        `set_after starts only after off, which is Stopped (constraint order-set): run "pcs constraint delete order-set" to remove the dependency`,
        disabled,
      ],
      templated: [
        `templated is disabled by the template tmpl (target-role=Stopped); left unchanged. Run ` +
          `"cibadmin --delete --force --xpath "//meta_attributes[@id='tmpl-meta']/nvpair[@name='target-role']"" to undo this`,
      ],
      ruled: [
        `ruled is disabled by a rule of ruled (target-role=Stopped); left unchanged. Run ` +
          `"cibadmin --delete --force --xpath "//meta_attributes[@id='ruled-meta']/nvpair[@name='target-role']"" to undo this`,
      ],
      unruled: [],
      with_none: [
        `with_none runs only on the same node as none-clone, and none in it is Stopped (constraint colo-none): run "pcs constraint delete colo-none" to remove the dependency`,
        `none-clone runs on at most 0 of the nodes (clone-max=0): run "pcs resource meta none-clone clone-max=" to undo this`,
      ],
      without_all: [
        `without_all is excluded from ${nodes}, because all-clone runs there (constraint apart): run "pcs constraint delete apart" to let it run on the same node`,
      ],
      with_promoted: [
        `with_promoted runs only on the same node as unpromoted-clone, which is not promoted on any node (constraint colo-promoted): ` +
          `run "pcs constraint delete colo-promoted" to remove the dependency`,
        `unpromoted-clone is promoted on at most 0 of the nodes (promoted-max=0): run "pcs resource meta unpromoted-clone promoted-max=" to undo this`,
      ],
      grp_one: [],
      grp_three: [
        ...eachBan("grp_two", "ban-two"),
        `grp_three comes after grp_two in the group grp, and grp_two is Stopped`,
      ],
      lax_two: [
        `lax_two is banned from ${here} by the constraint ban-lax; ${remedy("ban-lax")}`,
        `lax_two is excluded from ${others.join(" and ")}, because the group lax runs on ${here} and does not move for a member that is ` +
          `not critical (critical=false): run "pcs resource meta lax_two critical=" to let the group move`,
      ],
      fails: [
        `fails is excluded from ${nodes} because it failed there (fail-count 3, migration-threshold 3): run "pcs resource cleanup fails" to clear the failures`,
      ],
    };
    const causesOf = await diagnose(lab());
    for (const [id, lines] of Object.entries(expected)) assert.deepEqual(causesOf(id), lines, id);
    await runCommandsIn(Object.values(expected).flat());
    await idle();
    const fixed = await statuses(lab());
    for (const [id, lines] of Object.entries(expected))
      if (lines.length > 0) assert.notEqual(fixed.get(id)?.role, "Stopped", id);

    // These causes apply to the whole cluster.
    for (const [sections, undo, lines] of [
      [
        `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="opt-in" name="symmetric-cluster" value="false"/></cluster_property_set></crm_config>`,
        `//nvpair[@id='opt-in']`,
        [
          `free is banned from node-01 by the constraint ban-free; ${remedy("ban-free")}`,
          `free is excluded from node-02 and node-03 because symmetric-cluster is false and no location constraint lets it run there: ` +
            `run "pcs constraint location free prefers NODE=0" to allow it`,
        ],
      ],
      [
        `<rsc_defaults><meta_attributes id="all-off"><nvpair id="all-off-role" name="target-role" value="Stopped"/></meta_attributes></rsc_defaults>`,
        `//meta_attributes[@id='all-off']`,
        [
          `free is disabled by the resource defaults (all-off) (target-role=Stopped); left unchanged. Run ` +
            `"pcs resource defaults set update all-off meta target-role=" to undo this`,
        ],
      ],
      ...["migrate-on-red", "progressive"].map(
        (strategy) =>
          [
            `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="health" name="node-health-strategy" value="${strategy}"/></cluster_property_set></crm_config>
           <nodes>${["2", "3"].map((n) => `<node id="${n}" uname="node-0${n}"><instance_attributes id="health-${n}"><nvpair id="health-${n}-disk" name="#health-disk" value="red"/></instance_attributes></node>`).join("")}</nodes>`,
            `//nvpair[@id='health']`,
            [
              `free is banned from node-01 by the constraint ban-free; ${remedy("ban-free")}`,
              ...["node-02", "node-03"].map(
                (name) =>
                  `${name} is unhealthy: #health-disk is red there (node-health-strategy=${strategy}). Fix the condition that it monitors, or run ` +
                  `"crm_attribute --node ${name} --name '#health-disk' --delete" to clear it`,
              ),
            ],
          ] as const,
      ),
      [
        `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="reckon" name="placement-strategy" value="utilization"/></cluster_property_set></crm_config>
           <resources>${dummy("free", `<utilization id="free-use"><nvpair id="free-use-mem" name="mem" value="8"/></utilization>`)}</resources>`,
        `//nvpair[@id='reckon']`,
        [
          `free is banned from node-01 by the constraint ban-free; ${remedy("ban-free")}`,
          `free needs mem=8, and 0 of 0 is left on ${nodes} (placement-strategy=utilization): ` +
            `run "pcs node utilization NODE mem=..." to raise the capacity, or "pcs resource utilization" to lower the requirement`,
        ],
      ],
    ] as const) {
      await patch(sections);
      await until("stop", "free", "Stopped");
      assert.deepEqual(await why("free"), lines);
      const remedies = lines
        .filter((line) => !line.includes("ban-free"))
        .map((line) => line.replace("NODE", "node-02").replace("...", "64"));
      await runCommandsIn(remedies);
      await until("start", "free", "Started");
      await sh(`cibadmin --delete --force --xpath "${undo}" || [ $? -eq 105 ]`);
    }
  });

  test("explains that an ACL denies access to a user in haclient", async () => {
    const advice =
      `operator is in the group haclient, so a cluster ACL is denying access ("pcs acl" lists the ACLs). ` +
      `Give the user a role with write access: "pcs acl role create pulumi write xpath /cib", then "pcs acl user create operator pulumi" ` +
      `("pcs acl role assign pulumi to user operator" if it already has roles); or let it use sudo.`;
    const refused = async (work: Promise<unknown>, words: string) => {
      const error = await work.then(
        () => assert.fail("it was allowed"),
        (thrown: PacemakerError) => thrown,
      );
      assert.equal(error.kind, "rights");
      assert.match(error.message, /^cibadmin|^.usr.sbin.cibadmin/);
      assert.ok(error.message.includes(words), error.message);
      assert.ok(error.message.endsWith(advice), error.message);
    };
    const permission = (scope: string) =>
      `<acls><acl_role id="reader"><acl_permission id="reader-read" kind="read" xpath="${scope}"/></acl_role>` +
      `<acl_target id="operator"><role id="reader"/></acl_target></acls>`;
    await patch(
      `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="acls-on" name="enable-acl" value="true"/></cluster_property_set></crm_config>
         <resources>${dummy("free")}</resources>${permission("/cib")}`,
    );
    const cluster = () => clusterAs(lab(), "operator");
    await refused(
      transact(cluster(), "change free", () => [setMeta("free", { priority: "1" })]),
      "Permission denied",
    );
    // If only a part of the CIB is visible, the rest must not count as absent.
    await patch(permission("//nodes"));
    await refused(observe(cluster()), "hidden");
    await sh(`cibadmin --delete --xml-text '<acl_target id="operator"/>'`);
    await refused(observe(cluster()), "Permission denied");
  });

  test("suggests commands that fix unmanaged, frozen and multiply active resources, and a clone limit", async () => {
    await modify(
      lab(),
      `<resources>${template("tmpl", "is-managed", "false")}<primitive id="templated" template="tmpl"/>
         ${dummy("twice", meta("twice", "multiple-active", "block"))}${dummy("frozen")}
         <clone id="no-clone">${meta("no", "clone-node-max", "0")}${dummy("no")}</clone></resources>`,
    );
    await sh("crm_ticket --ticket T --grant --force");
    await until("start", "twice", "Started");
    await until("start", "frozen", "Started");

    await checkAndFix("templated", [
      `templated is unmanaged because of the template tmpl (is-managed=false): run ` +
        `"cibadmin --delete --force --xpath "//meta_attributes[@id='tmpl-meta']/nvpair[@name='is-managed']"" to undo this`,
    ]);
    await until("start", "templated", "Started");
    await checkAndFix("no", [
      `no-clone runs on no node (clone-node-max=0): run "pcs resource meta no-clone clone-node-max=" to undo this`,
    ]);
    await until("start", "no", "Started");

    await modify(
      lab(),
      `<rsc_defaults><meta_attributes id="hands-off"><nvpair id="hands-off-m" name="is-managed" value="false"/></meta_attributes></rsc_defaults>
         <resources>${dummy("late")}</resources>`,
    );
    await until("be seen", "late", "Stopped");
    await checkAndFix("late", [
      `late is unmanaged because of the resource defaults (hands-off) (is-managed=false): run ` +
        `"pcs resource defaults set update hands-off meta is-managed=" to undo this`,
    ]);
    await until("start", "late", "Started");

    await modify(
      lab(),
      `<constraints><rsc_ticket id="tied" rsc="frozen" ticket="T" loss-policy="freeze"/></constraints>`,
    );
    await sh("crm_ticket --ticket T --revoke --force");
    await eventually("frozen to be left", async () =>
      (await sh("crm_mon --output-as=xml")).match(/<resource id="frozen"[^>]* blocked="true"/) ? true : undefined,
    );
    const left = `frozen is frozen in its current state (loss-policy=freeze in the constraint tied) because it needs the ticket T, ${notGranted}`;
    assert.deepEqual(await why("frozen"), [left]);
    await assert.rejects(
      removePrimitive(clusterAs(lab()), "frozen", undefined),
      /frozen is blocked on node-0\d, so Pacemaker does not stop it. frozen is frozen in its current state \(loss-policy=freeze in the constraint tied\) because it needs the ticket T, which this cluster has not been granted: run "booth grant T" to grant it to this site; without booth, revoke it at the site that has it, and only then run "crm_ticket --ticket T --grant --force", and run this again\./,
    );
    for (const command of commandsIn([left])) await sh(command);
    await until("stop", "frozen", "Stopped");

    const [first = ""] = (await statuses(lab())).get("twice")!.nodes;
    const second = lab().nodes.find(({ name }) => name !== first)!.name;
    await sh("touch /run/Dummy-twice.state", second);
    await sh("crm_resource --refresh --resource twice");
    await eventually("twice to be found twice", async () =>
      (await statuses(lab())).get("twice")?.nodes.length === 2 ? true : undefined,
    );
    assert.deepEqual(await why("twice"), [
      `twice is active on ${[first, second].sort().join(" and ")}, and twice sets multiple-active=block: ` +
        `stop it manually on all nodes but one, then run "pcs resource refresh twice"`,
    ]);
    await sh("rm /run/Dummy-twice.state", second);
    await sh("pcs resource refresh twice");
    await eventually("twice to be there once", async () =>
      (await statuses(lab())).get("twice")?.nodes.length === 1 ? true : undefined,
    );
  });

  test("suggests commands that start a resource whose node was shut down or lost", async () => {
    await modify(
      lab(),
      `${property("shutdown-lock", "true")}<resources>${dummy("locked")}</resources>
         <constraints><rsc_location id="there" rsc="locked" node="node-03" score="100"/></constraints>`,
    );
    await until("start", "locked", "Started", "node-03");
    await sh("systemctl stop pacemaker", "node-03");
    await until("stop", "locked", "Stopped");
    await checkAndFix("locked", [
      "offline: node-03",
      `locked waits for node-03, which was shut down while it ran there (shutdown-lock): start that node, or run ` +
        `"crm_resource --refresh --resource locked --node node-03" to let the resource run elsewhere`,
    ]);
    await until("start", "locked", "Started");
    await sh("systemctl start pacemaker", "node-03");
    await until("go back", "locked", "Started", "node-03");

    // A fencing device that cannot fence: nobody knows whether the node is off.
    await modify(lab(), `<resources><primitive id="fence" class="stonith" type="fence_none"/></resources>`);
    await sh("crm_attribute --name stonith-enabled --update true");
    await stopNode(lab(), "node-03");
    await eventually("node-03 to be unclean", async () =>
      (await sh("crm_mon --output-as=xml")).match(/<node name="node-03"[^>]* unclean="true"/) ? true : undefined,
    );
    await checkAndFix("locked", [
      "offline: node-03",
      `node-03 has to be fenced first (UNCLEAN), and nothing that may run there starts until then: see "pcs stonith history"; ` +
        `if you are sure that node-03 is powered off, run "stonith_admin --confirm node-03" to confirm it`,
    ]);
    await eventually("locked to run elsewhere", async () => {
      const found = (await statuses(lab())).get("locked");
      return found?.role === "Started" && !found.nodes.includes("node-03") ? true : undefined;
    });
  });
});
