import assert from "node:assert/strict";
import { test } from "node:test";
import { findSmtpTargets } from "../../../provider/src/mail/intake/intake";
import { buildStatusReport } from "../../../provider/src/cli/status/status";
import type { Intake, IntakeDefect } from "../../../provider/src/mail/intake/model/intake";
import { explainAsJson, nightOn } from "./situations";

const stack = { service: "mail_service", addressId: "mail_ip", address: "192.0.2.25", node: "node-02" };
const probed = (greeting: Intake) => [{ ...stack, from: "node-02", ...greeting }];

/** Returns the `nightOn` cluster with a health check for `mail`, and its results on node-01, node-02 and so on. */
const withVerdicts = (...results: string[]) =>
  nightOn("bookworm", (cib) =>
    cib
      .replace(
        "</resources>",
        `<clone id="check-clone"><primitive id="check" class="ocf" provider="pulumi-pacemaker" type="check">
          <instance_attributes id="c"><nvpair id="c-s" name="service" value="mail_service"/>
          <nvpair id="c-a" name="address" value="mail_ip"/><nvpair id="c-p" name="port" value="587"/></instance_attributes>
        </primitive></clone></resources>`,
      )
      .replace(
        "</constraints>",
        `<rsc_location id="location-check-banned" rsc="mail_ip"><rule id="r" score="-INFINITY">
          <expression id="e" attribute="check" operation="eq" value="banned"/></rule></rsc_location></constraints>`,
      )
      .replace(/<instance_attributes id="status-(\d)">/g, (start, node) =>
        results[node - 1] ? `${start}<nvpair id="v${node}" name="check" value="${results[node - 1]}"/>` : start,
      ),
  );

test("only the addresses of Postfix are probed, at the port of the health check", () => {
  const target = { ...stack, instance: "-" };
  assert.deepEqual(findSmtpTargets(nightOn("bookworm")), [{ ...target, port: 25 }]);
  assert.deepEqual(findSmtpTargets(withVerdicts()), [{ ...target, port: 587 }]);
});

test("explain and status report a stack as failed if Postfix sends no SMTP greeting", () => {
  const smtp = probed({ outcome: "silent", port: 25, seconds: 5 });
  const [answer] = explainAsJson(nightOn("bookworm"), ["mail"], smtp).answers;
  assert.equal(answer!.state, "failed");
  assert.deepEqual(answer!.causes, [
    {
      why:
        "Postfix does not answer at 192.0.2.25:25: no greeting within 5 s. Read its log on node-02 (journalctl -e " +
        "SYSLOG_FACILITY=2), and restart it. Pacemaker notices this only with the input healthCheck",
      commands: ["pcs resource restart mail_service"],
    },
  ]);
  const { resources } = buildStatusReport(nightOn("bookworm"), { smtp });
  assert.deepEqual(
    resources.slice(0, 4).map(({ id, state }) => `${id} ${state}`),
    ["mail failed", "mail_ip failed", "mail_service failed", "web-clone runs"],
  );
});

test("an inconclusive SMTP probe adds a remark, and the stack is still reported as running", () => {
  for (const [greeting, remark] of [
    [{ outcome: "busy", port: 25, limit: 2 }, /is busy on node-02: all 2 /],
    [{ outcome: "declined", port: 25, reply: "421 later" }, /"421 later"/],
    [{ outcome: "not configured" }, /does not accept mail at 192\.0\.2\.25/],
    [{ outcome: "unknown", error: "why" }, /could not be checked .*: why$/],
  ] as const) {
    const { answers, remarks } = explainAsJson(nightOn("bookworm"), ["mail"], probed(greeting));
    assert.equal(answers[0]!.state, "runs");
    assert.match(remarks[0]!.why, remark);
  }
});

test("reports each health check result other than passed", () => {
  const outputFor = (...results: string[]) =>
    explainAsJson(withVerdicts(...results), ["mail"])
      .remarks.map(({ why }) => why)
      .filter((why) => why.includes("health check"));
  assert.deepEqual(outputFor("passed", "passed"), []);
  assert.deepEqual(outputFor("passed", "failing"), [
    "the health check check is failing on node-02: if that continues, the address moves to a node where mail_service answers",
  ]);
  assert.deepEqual(outputFor("failed", "failed"), [
    "the health check check has failed on node-01 and node-02, and no other node is better: mail_service stays where it is",
  ]);
});

test("explain suggests lifting a health check ban by deleting the node attribute, not the constraint", () => {
  const ban = {
    why: "the health check check has banned mail_ip from node-01, because that node did not take mail",
    commands: ["attrd_updater --name check --delete --node node-01"],
  };
  const found = explainAsJson(withVerdicts("banned"), ["mail"]);
  assert.deepEqual(found.remarks[0], ban);
  assert.deepEqual(found.answers[0]!.elsewhere[0]!.why[0], ban);
  assert.doesNotMatch(JSON.stringify(found), /location-check-banned/);
});

test("explain shows the reason that the health check has published", () => {
  const withReason = (verdict: string, reason: string) =>
    `${verdict}"/><nvpair id="${verdict}" name="check_reason" value="${reason}`;
  const inspection = withVerdicts(
    withReason("banned", "fails: eth1 has no carrier"),
    withReason("passed", "doubted: eth1 lacks the route to 10.0.0.0/8"),
  );
  assert.deepEqual(
    explainAsJson(inspection, ["mail"])
      .remarks.slice(0, 2)
      .map(({ why }) => why),
    [
      "the health check check has banned mail_ip from node-01 (fails: eth1 has no carrier)",
      "the health check check does not count node-02 as sound (doubted: eth1 lacks the route to 10.0.0.0/8)",
    ],
  );
});

const refusing = (defect: Pick<IntakeDefect, "part" | "name" | "problem" | "text" | "unit">): Intake => ({
  outcome: "refusing",
  port: 25,
  defects: [{ ...defect, refuses: true }],
});

test("a hung milter is blamed, and the command restarts its resource on that node only", () => {
  const clone = `<clone id="scan-clone"><primitive id="scan" class="systemd" type="rspamd"/></clone>`;
  const inspection = nightOn("bookworm", (cib) => cib.replace("</resources>", `${clone}$&`));
  const hung = refusing({ part: "milter", name: "unix:a", problem: "hung", text: "it hangs", unit: "rspamd.service" });
  assert.deepEqual(explainAsJson(inspection, ["mail"], probed(hung)).answers[0]!.causes, [
    {
      why:
        "it hangs, so node-02 refuses mail at 192.0.2.25. Read its log on node-02 (journalctl -e -u rspamd.service), " +
        "and restart it. Pacemaker notices this only with the input healthCheck.acceptsMail",
      commands: ["pcs resource restart scan-clone node-02"],
    },
  ]);
});

test("a full queue fails the stack on the active node, and is a remark on a passive one", () => {
  const full = probed(refusing({ part: "queue", name: "/q", problem: "full", text: "/q is full", unit: null }));
  assert.equal(buildStatusReport(nightOn("bookworm"), { smtp: full }).resources[0]!.state, "failed");
  const { resources, remarks } = buildStatusReport(nightOn("bookworm"), { standbys: full });
  assert.equal(resources[0]!.state, "runs");
  assert.equal(remarks[0]!.text, "mail_service would not take mail on node-02: /q is full");
});
