/** The lines about mail with which `explain` and `status` begin, and the one line of the package's helpers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { explainResources, type Answers } from "../../../provider/src/cli/explain/answer";
import { formatExplanation } from "../../../provider/src/cli/explain/text";
import { formatHelpers } from "../../../provider/src/cli/format/helpers";
import { buildStatusReport } from "../../../provider/src/cli/status/status";
import { formatStatusReport } from "../../../provider/src/cli/status/text";
import { commandRemedy, type Diagnostic } from "../../../provider/src/inspect/diagnosis/diagnostic";
import type { Intake } from "../../../provider/src/mail/intake/model/intake";
import type { QueueStatus } from "../../../provider/src/mail/queues/model/queues";
import { ip, runOn } from "./fakeHosts";
import { runOnGated, type GatedHost } from "./gatedHosts";
import { nightOn } from "./situations";

const empty = { active: 0, deferred: 0, hold: 0, incoming: 0, oldestSeconds: 0, runs: false, folder: "/etc/postfix" };
const allEmpty = { "node-01": {}, "node-02": {}, "node-03": {} };
const taken = "Mail is taken at 192.0.2.25 on node-02.";
const emptyQueues = "Mail queues: node-01 empty, node-02 empty, node-03 empty";

const withoutThird = (seen: string): string => seen.replace(/(name="node-03" id="\d+" online=)"true"/g, '$1"false"');

function reportsOf({
  intake = { outcome: "answered", port: 25 } as Intake,
  queues = allEmpty as Record<string, Partial<QueueStatus>>,
  findings = [] as Diagnostic[],
  remarks = [] as Diagnostic[],
  inspection = nightOn("bookworm"),
}) {
  const target = { service: "mail_service", addressId: "mail_ip", address: ip, node: "node-02", from: "node-02" };
  const smtp = [{ ...target, ...intake }];
  const found = new Map(Object.entries(queues).map(([node, queue]) => [node, { ...empty, ...queue }]));
  const delivery = { queues: new Map([["mail_service", { instance: "-", found, unknown: [] }]]), findings };
  const all = [...findings, ...remarks];
  const explanation = explainResources(inspection, [], smtp, [], all, [], delivery);
  const report = buildStatusReport(inspection, { smtp }, [], all, delivery);
  const { mail, remarks: remarksInJson } = JSON.parse(JSON.stringify(explanation)) as Answers;
  assert.deepEqual((JSON.parse(JSON.stringify(report)) as Answers).mail, mail);
  return { explain: formatExplanation(explanation, false), status: formatStatusReport(report), mail, remarksInJson };
}

const firstParagraph = (text: string): string[] => text.split("\n\n")[0]!.split("\n");

/** Returns the first lines, which both commands must have in common. */
function beginning(given: Parameters<typeof reportsOf>[0]): string[] {
  const { explain, status } = reportsOf(given);
  assert.deepEqual(firstParagraph(status), firstParagraph(explain));
  return firstParagraph(explain);
}

const finding = (code: Diagnostic["code"], node: string): Diagnostic => ({
  code,
  subject: "mail_service",
  nodes: [node],
  text: "a finding",
});

test("both commands begin with where mail is taken, and that it leaves", () => {
  assert.deepEqual(beginning({}), [taken, "Mail leaves.", emptyQueues]);
  const counts = { active: 0, deferred: 0, hold: 0, incoming: 0, oldestSeconds: 0 };
  assert.deepEqual(reportsOf({}).mail, [
    {
      service: "mail_service",
      addresses: [{ address: ip, node: "node-02", intake: "taken" }],
      delivery: "leaves",
      findings: [],
      queues: { "node-01": counts, "node-02": counts, "node-03": counts },
      mayWaitOn: [],
    },
  ]);
});

test("mail that is not taken comes first, and empty queues are then no sign that mail leaves", () => {
  assert.deepEqual(beginning({ intake: { outcome: "silent", port: 25, seconds: 5 } }), [
    "Mail is NOT taken at 192.0.2.25 on node-02: no greeting within 5 s.",
    emptyQueues,
  ]);
  const outage = { ...finding("network-outage", "node-02"), subject: "mail_ip" };
  assert.match(beginning({ remarks: [outage] })[0]!, /^Mail is NOT taken .*: clients may not reach/);
  assert.match(beginning({ findings: [finding("connections-paused", "node-02")] })[0]!, /NOT taken .* are dropped/);
  assert.match(beginning({ intake: { outcome: "unknown", error: "no Python" } })[0]!, /^Whether mail is taken at/);
});

test("queued mail is not said to leave, and mail on hold is counted apart", () => {
  const queued = (queue: Partial<QueueStatus>) => beginning({ queues: { ...allEmpty, "node-02": queue } }).slice(1);
  assert.deepEqual(queued({ deferred: 3, oldestSeconds: 45 }), [
    "Mail is queued, and no fault of its delivery was found.",
    "Mail queues: node-01 empty, node-02 3 (oldest 45 s), node-03 empty",
  ]);
  assert.deepEqual(queued({ hold: 2, oldestSeconds: 45 }), [
    "Mail leaves.",
    "Mail queues: node-01 empty, node-02 2 (oldest 45 s, 2 on hold), node-03 empty",
  ]);
});

test("a fault of the delivery is printed once, at the top, and stays among the remarks in JSON", () => {
  const stall = { ...finding("mail-stalls", "node-02"), remedy: commandRemedy("postqueue -f", "") };
  const { explain, status, mail, remarksInJson } = reportsOf({ findings: [stall] });
  const lines = [taken, "NOT all mail can leave:", "  - a finding"];
  assert.deepEqual(firstParagraph(explain), [...lines, "        postqueue -f", emptyQueues]);
  assert.deepEqual(firstParagraph(status), [...lines, emptyQueues]);
  for (const text of [explain, status]) assert.equal(text.split("a finding").length, 2);
  const json = { why: "a finding", commands: ["postqueue -f"] };
  assert.deepEqual([mail[0]!.delivery, mail[0]!.findings], ["stalls", [json]]);
  assert.ok(remarksInJson.some(({ why }) => why === json.why));
});

for (const [code, node, delivery] of [
  ["mail-waits", "node-01", "stalls"],
  ["hop-refuses", "node-02", "stalls"],
  ["node-refused", "node-02", "stalls"],
  ["node-refused", "node-01", "leaves"],
  ["smtp-remark", "node-02", "unknown"],
  ["certificate-expiry", "node-02", "leaves"],
] as const)
  test(`the delivery is "${delivery}" with ${code} on ${node}, while node-02 is active`, () =>
    assert.equal(reportsOf({ findings: [finding(code, node)] }).mail[0]!.delivery, delivery));

test("mail is not said to leave if the queue of the active node could not be read", () =>
  assert.equal(beginning({ queues: { "node-01": {} } })[1], "Whether mail leaves is not known."));

test("mail may wait on an offline node, unless its queue could be read", () => {
  const inspection = nightOn("bookworm", undefined, withoutThird);
  const queues = { "node-01": {}, "node-02": {} };
  assert.deepEqual(beginning({ inspection, queues }), [
    taken,
    "Mail leaves.",
    "Mail may wait on node-03, which is offline. Keep its disk.",
    "Mail queues: node-01 empty, node-02 empty, node-03 unknown",
  ]);
  assert.deepEqual(reportsOf({ inspection, queues }).mail[0]!.mayWaitOn, ["node-03"]);
  assert.deepEqual(reportsOf({ inspection }).mail[0]!.mayWaitOn, []);
  assert.deepEqual(reportsOf({ queues }).mail[0]!.mayWaitOn, []);
});

const members = ["node-01", "node-02"];
const gated = (active?: string): GatedHost[] => members.map((node) => ({ node, belief: { members, active } }));

test("the helpers are one line while they are well, and a stopped one is explained", async () => {
  const well = await runOnGated(gated("node-01"), "explain");
  assert.match(well, /^0 Mail is taken at 192\.0\.2\.25 on node-01\. .* Helpers running: mail_check, mail_gate( |$)/);
  assert.doesNotMatch(well, /mail_check-clone|mail_gate on/);
  const json = JSON.parse((await runOnGated(gated("node-01"), "status", "--json")).slice(2)) as Answers;
  assert.deepEqual(json.helpers, ["mail_check", "mail_gate"]);

  assert.match(
    await runOnGated(gated(), "explain"),
    /^1 Mail is NOT taken at 192\.0\.2\.25: ip does not run\. .*mail_gate .*not run.* Helpers running: mail_check( |$)/,
  );
  assert.match(await runOnGated(gated(), "status"), /! mail_gate - stopped.* helpers running: mail_check /);
});

test("helpers whose ids do not fit into a line are counted", () =>
  assert.deepEqual(formatHelpers(["a".repeat(40), "b".repeat(40)], "Helpers running: "), ["Helpers running: 2"]));

test("without Postfix, explain begins with an offline node", async () => {
  const belief = { members, isQuorate: true, active: "node-01" };
  const hosts = [...members.map((node) => ({ node, belief, hasAddress: node === "node-01" })), { node: "node-03" }];
  assert.match(await runOn(hosts, "explain"), /^0 node-03 is offline\.\n\nAll resources run: /);
});
