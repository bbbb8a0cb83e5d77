/** What is told as the cause: the thing itself, not what only follows from it. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import type { ClusterInspection } from "../../provider/src/diagnosis/inspectCluster";
import { explainAsJson, nightOn, suites, type Suite } from "./situations";

const causesOf = (situation: ClusterInspection, id: string) =>
  explainAsJson(situation, [id]).answers[0]!.causes;

const off = {
  why: "off is disabled by an operator (target-role=Stopped)",
  commands: ["pcs resource enable off"],
};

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

    test("lacks the ticket for that", () => {
      const [cause, ...others] = under(
        `<rsc_ticket id="at-home" rsc="db-clone" rsc-role="Promoted" ticket="home"/>`,
      );
      assert.match(
        cause!.why,
        /^db-clone needs the ticket home to be promoted \(constraint at-home\), which this cluster has not been granted/,
      );
      assert.equal(cause!.commands[0], "booth grant home");
      assert.deepEqual(others, []);
    });

    test("is proposed by nobody, where the one with a score is away", () => {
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
        /^the agent of db proposes none of node-01 and node-02/,
      );
    });

    for (const [what, constraint, bond] of [
      [
        "is promoted beside what is stopped",
        `<rsc_colocation id="c" rsc="db-clone" rsc-role="Promoted" with-rsc="off" score="INFINITY"/>`,
        "db-clone is promoted only where off runs",
      ],
      [
        "is promoted after what is stopped",
        `<rsc_order id="c" first="off" then="db-clone" then-action="promote"/>`,
        "db-clone is promoted only after off",
      ],
    ] as const)
      test(what, () =>
        assert.deepEqual(under(constraint), [
          {
            why: `${bond}, and that is Stopped (constraint c)`,
            commands: [],
          },
          off,
        ]),
      );

    test("is promoted beside what runs where it does not", () => {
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
        .replace(
          /(<resource id="mail_ip"[^>]*>\s*<node name=)"node-02" id="2"/g,
          `$1"node-01" id="1"`,
        )
        .replace(
          /(<resource id="mail_service"[^>]*) role="Started" active="true"([^>]*>)\s*<node [^>]*>/g,
          `$1 role="Stopped" active="false"$2`,
        )
        .replace(
          /(<node_weight [^>]*) score="[^"]*" id="mail_service"/g,
          `$1 score="-INFINITY" id="mail_service"`,
        ),
    ),
  );

for (const suite of suites)
  describe(`a member of a group that runs nowhere (${suite})`, () => {
    test("is wrongly configured: to move the group would be in vain", () => {
      const wrong = halfMail(
        suite,
        (cib) =>
          cib.replace(
            /(<lrm_rsc_op id="mail_service_last_failure_0"[^>]*) rc-code="7"/,
            `$1 rc-code="6"`,
          ),
        (seen) =>
          seen.replace(
            /(<failure op_key="mail_service[^>]*exitstatus=)"[^"]*"([^>]*exitcode=)"7"/,
            `$1"not configured"$2"6"`,
          ),
      );
      const causes = causesOf(wrong, "mail");
      assert.match(
        causes[0]!.why,
        /^mail_service failed to monitor on node-01: not configured, exit code 6/,
      );
      assert.deepEqual(causes.slice(1), [
        {
          why:
            "mail_service is started nowhere, since its agent finds its parameters wrong (exit code 6); once they are right, " +
            "Pacemaker tries again where that is forgotten",
          commands: ["pcs resource cleanup mail_service"],
        },
      ]);
    });

    test("is not critical by the defaults of all resources", () => {
      const lax = halfMail(suite, (cib) =>
        cib.replace(
          "</rsc_defaults>",
          `<meta_attributes id="lax"><nvpair id="lax-c" name="critical" value="false"/></meta_attributes>$&`,
        ),
      );
      assert.ok(
        causesOf(lax, "mail").some(({ commands }) =>
          commands.includes(
            "pcs resource defaults set update lax meta critical=",
          ),
        ),
      );
    });
  });

test("what something waits for, and Pacemaker leaves alone, is told with its own command", () => {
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
        .replace(
          "</constraints>",
          `<rsc_order id="o" first="banned" then="off"/>$&`,
        ),
    (seen) =>
      seen
        .replace(/(<resource id="banned"[^>]*managed=")true/g, "$1false")
        .replace(/(score=")-INFINITY(" id="banned")/g, "$10$2"),
  );
  assert.deepEqual(
    causesOf(waiting, "off").find(({ why }) => why === "banned is unmanaged")
      ?.commands,
    ["pcs resource manage banned"],
  );
});

test("an instance of a clone that is one too many is no reason for the others", () => {
  const stopped = nightOn("trixie", undefined, (seen) =>
    seen.replace(
      /(<resource id="web"[^>]*) role="Started" active="true"([^>]*>)\s*<node [^>]*>/g,
      `$1 role="Stopped" active="false"$2`,
    ),
  );
  assert.deepEqual(
    causesOf(stopped, "web-clone").filter(({ why }) =>
      why.includes("not known here"),
    ),
    [],
  );
});
