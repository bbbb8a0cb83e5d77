/** Checks that explain reports the root cause, and not its consequences. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import type { ClusterInspection } from "../../../provider/src/inspect/diagnosis/inspectCluster";
import { explainAsJson, nightOn, suites, type Suite } from "./situations";

const causesOf = (situation: ClusterInspection, id: string) => explainAsJson(situation, [id]).answers[0]!.causes;

const off = { why: "off is disabled by an operator (target-role=Stopped)", commands: ["pcs resource enable off"] };

for (const suite of suites)
  describe(`a clone that its agent would promote (${suite})`, () => {
    const under = (constraint: string) =>
      causesOf(
        nightOn(suite, (cib) =>
          cib
            .replace(
              /(<node id="1" uname="node-01")\s*\/>/,
              `$1><instance_attributes id="na"><nvpair id="nb" name="master-db" value="10"/></instance_attributes></node>`,
            )
            .replace("</constraints>", `${constraint}$&`),
        ),
        "db-clone",
      );

    test("is not promoted without its ticket", () => {
      const [cause, ...others] = under(`<rsc_ticket id="at-home" rsc="db-clone" rsc-role="Promoted" ticket="home"/>`);
      assert.match(
        cause!.why,
        /^db-clone needs the ticket home to be promoted \(constraint at-home\), which this cluster has not been granted/,
      );
      assert.equal(cause!.commands[0], "booth grant home");
      assert.deepEqual(others, []);
    });

    test("has no promotion score if the only node with a score is unavailable", () => {
      const left = nightOn(suite, (cib) =>
        cib.replace(
          /(<node id="3" uname="node-03")\s*(\/>|>)/,
          (_, start: string, end: string) =>
            `${start}><instance_attributes id="na"><nvpair id="nb" name="master-db" value="1001"/></instance_attributes>` +
            (end === "/>" ? "</node>" : ""),
        ),
      );
      assert.match(
        causesOf(left, "db-clone")[0]?.why ?? "",
        /^db has no promotion score above 0 on node-01 and node-02/,
      );
    });

    for (const [what, constraint, bond] of [
      [
        "is not promoted if it is colocated with a stopped resource",
        `<rsc_colocation id="c" rsc="db-clone" rsc-role="Promoted" with-rsc="off" score="INFINITY"/>`,
        "db-clone is promoted only on the same node as off",
      ],
      [
        "is not promoted if it is ordered after a stopped resource",
        `<rsc_order id="c" first="off" then="db-clone" then-action="promote"/>`,
        "db-clone is promoted only after off",
      ],
    ] as const)
      test(what, () =>
        assert.deepEqual(under(constraint), [{ why: `${bond}, which is Stopped (constraint c)`, commands: [] }, off]),
      );

    test("is not promoted on the node of a resource that it must avoid", () => {
      const [cause] = under(
        `<rsc_colocation id="c" rsc="db-clone" rsc-role="Promoted" with-rsc="web_ip" score="-INFINITY"/>`,
      );
      assert.deepEqual(cause, {
        why: "db-clone is not promoted on node-01, because web_ip runs there (constraint c)",
        commands: ["pcs constraint delete c"],
      });
    });
  });

/** mail_service runs nowhere, and mail_ip on node-01. */
const halfMail = (
  suite: Suite,
  change?: (cib: string) => string,
  look: (seen: string) => string = (seen) => seen,
): ClusterInspection =>
  nightOn(suite, change, (seen) =>
    look(
      seen
        .replace(/(<resource id="mail_ip"[^>]*>\s*<node name=)"node-02" id="2"/g, `$1"node-01" id="1"`)
        .replace(
          /(<resource id="mail_service"[^>]*) role="Started" active="true"([^>]*>)\s*<node [^>]*>/g,
          `$1 role="Stopped" active="false"$2`,
        )
        .replace(/(<node_weight [^>]*) score="[^"]*" id="mail_service"/g, `$1 score="-INFINITY" id="mail_service"`),
    ),
  );

for (const suite of suites)
  describe(`a stopped member of a group (${suite})`, () => {
    test("is reported as kept stopped by on-fail=stop", () => {
      const stopped = halfMail(suite, (cib) => cib.replace(`<op id="mail_service-m"`, `$& on-fail="stop"`));
      assert.deepEqual(causesOf(stopped, "mail").at(-1), {
        why: "mail_service is kept stopped, because its monitor failed on node-01 (on-fail=stop)",
        commands: ["pcs resource cleanup mail_service"],
      });
    });

    test("is reported as misconfigured, without advice to move the group", () => {
      const wrong = halfMail(
        suite,
        (cib) => cib.replace(/(<lrm_rsc_op id="mail_service_last_failure_0"[^>]*) rc-code="7"/, `$1 rc-code="6"`),
        (seen) =>
          seen.replace(
            /(<failure op_key="mail_service[^>]*exitstatus=)"[^"]*"([^>]*exitcode=)"7"/,
            `$1"not configured"$2"6"`,
          ),
      );
      const causes = causesOf(wrong, "mail");
      assert.match(causes[0]!.why, /^mail_service failed to monitor on node-01: not configured, exit code 6/);
      assert.deepEqual(causes.slice(1), [
        {
          why:
            "mail_service is not started on any node, because its agent reports invalid parameters (exit code 6); once they are fixed, " +
            "Pacemaker tries again after the failure is cleared",
          commands: ["pcs resource cleanup mail_service"],
        },
      ]);
    });

    test("is not critical because of the resource defaults", () => {
      const lax = halfMail(suite, (cib) =>
        cib.replace(
          "</rsc_defaults>",
          `<meta_attributes id="lax"><nvpair id="lax-c" name="critical" value="false"/></meta_attributes>$&`,
        ),
      );
      assert.ok(
        causesOf(lax, "mail").some(({ commands }) =>
          commands.includes("pcs resource defaults set update lax meta critical="),
        ),
      );
    });
  });

test("reports an unmanaged dependency with the command that manages it again", () => {
  const waiting = nightOn(
    "trixie",
    (cib) =>
      cib
        .replace(/<rsc_location id="ban-\d"[^>]*\/>/g, "")
        .replace(/(name="target-role" value=")Stopped/, "$1Started")
        .replace(
          /(<primitive id="banned"[^>]*?)(\/>|>)/,
          (_, start: string, end: string) =>
            `${start}><meta_attributes id="mb"><nvpair id="mbm" name="is-managed" value="false"/></meta_attributes>${end === "/>" ? "</primitive>" : ""}`,
        )
        .replace("</constraints>", `<rsc_order id="o" first="banned" then="off"/>$&`),
    (seen) =>
      seen
        .replace(/(<resource id="banned"[^>]*managed=")true/g, "$1false")
        .replace(/(score=")-INFINITY(" id="banned")/g, "$10$2"),
  );
  assert.deepEqual(causesOf(waiting, "off").find(({ why }) => why === "banned is unmanaged")?.commands, [
    "pcs resource manage banned",
  ]);
});

test("reports no unknown reason for a surplus clone instance", () => {
  const stopped = nightOn("trixie", undefined, (seen) =>
    seen.replace(
      /(<resource id="web"[^>]*) role="Started" active="true"([^>]*>)\s*<node [^>]*>/g,
      `$1 role="Stopped" active="false"$2`,
    ),
  );
  assert.deepEqual(
    causesOf(stopped, "web-clone").filter(({ why }) => why.includes("for an unknown reason")),
    [],
  );
});

for (const suite of suites)
  describe(`a resource that another one requires (${suite})`, () => {
    test("is the cause if its software is missing", () => {
      const missing = nightOn(suite, (cib) =>
        cib
          .replaceAll(/<rsc_location id="ban-\d"[^>]*>/g, "")
          .replaceAll(/(<lrm_rsc_op id="banned_[^>]*) rc-code="7"/g, `$1 rc-code="5"`)
          .replace("</constraints>", `<rsc_order id="c" first="banned" then="off"/>$&`),
      );
      assert.match(causesOf(missing, "off").at(-1)!.why, /^banned needs something that is missing on node-01/);
    });

    test("has its ban noted once, and offered for deletion instead of the colocation", () => {
      const constraints = `<rsc_colocation id="c" rsc="mail" with-rsc="web_ip" score="INFINITY"/>
        <rsc_colocation id="d" rsc="web_ip" with-rsc="mail" score="INFINITY"/>
        <rsc_location id="cli-ban-web_ip" rsc="web_ip" node="node-01" score="-INFINITY"/>`;
      const banned = nightOn(
        suite,
        (cib) => cib.replace("</constraints>", `${constraints}$&`),
        (seen) => seen.replace(/(<resource id="web_ip"[^>]*>\s*<node name=)"node-01" id="1"/g, `$1"node-02" id="2"`),
      );
      const lift = "pcs constraint delete cli-ban-web_ip";
      const offered = explainAsJson(banned, ["mail"]).answers[0]!.elsewhere[0]!.why.flatMap(({ commands }) => commands);
      assert.ok(offered.includes(lift) && !offered.includes("pcs constraint delete c"), offered.join());
      assert.equal(explainAsJson(banned).remarks.filter(({ commands }) => commands.includes(lift)).length, 1);
    });
  });
