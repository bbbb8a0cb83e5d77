import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { judge } from "../../../provider/src/cli/explain/check";
import { PacemakerError } from "../../../provider/src/common/errors";
import { diagnoseDeliveries } from "../../../provider/src/mail/diagnosis/delivery";
import { diagnoseSpools } from "../../../provider/src/mail/diagnosis/spool";
import type { Diagnostic } from "../../../provider/src/inspect/diagnosis/diagnostic";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import type { DeliveryReport } from "../../../provider/src/mail/intake/model/delivery";
import type { QueueStatus } from "../../../provider/src/mail/queues/model/queues";
import { primitive } from "../../cli/adopt/primitives";
import { cibWith } from "../../pacemaker/model/fixtures";
import { nightOn } from "./situations";

const inspection = nightOn("bookworm");
const empty = { active: 0, deferred: 0, hold: 0, incoming: 0, oldestSeconds: 0, runs: false, folder: "/etc/postfix" };
const waiting = { messages: 5, seconds: 200, overdueSeconds: 0, reason: "connect to relay: Connection refused" };

const queuesOf = (queue: Partial<QueueStatus>) =>
  new Map([["mail_service", { instance: "-", found: new Map([["node-01", { ...empty, ...queue }]]), unknown: [] }]]);

function remarksOf(queue: Partial<QueueStatus>, report: Partial<DeliveryReport>, view = inspection, now?: number) {
  const reports = new Map([["node-01", { output: { certificates: [], ...report } }]]);
  return diagnoseDeliveries(view, queuesOf(queue), new Map([["mail_service", reports]]), now);
}

async function line(remarks: readonly Diagnostic[]): Promise<string> {
  const explanation = explainResources(inspection, ["mail"], [], [], remarks);
  const requested = requestedPrimitives(inspection, ["mail"]);
  const { state, summary } = await judge(
    { inspection, explanation, requested, missing: [], unread: [] },
    async () => [],
  );
  return state === "OK" ? state : `${state} - ${summary}`;
}

test("mail on a passive node is a warning after two minutes, with Postfix's reason and the command", async () => {
  assert.equal(
    await line(remarksOf({ deferred: 5 }, { queue: { waiting, stall: null } })),
    "WARNING - mail waits on node-01, where mail_service does not run: 5 messages for up to 3 min " +
      `(connect to relay: Connection refused). Deliver it: "npx pulumi-pacemaker queues --drain node-01"`,
  );
  assert.deepEqual(remarksOf({ deferred: 5 }, { queue: { waiting: { ...waiting, seconds: 60 }, stall: null } }), []);
});

test("without root, the counts decide, and mail on hold stays OK", async () => {
  assert.match(await line(remarksOf({ incoming: 1, oldestSeconds: 600 }, {})), /^WARNING - mail waits on node-01/);
  assert.deepEqual(remarksOf({ hold: 1, oldestSeconds: 600 }, {}), []);
  const unchecked = remarksOf({ runs: true, deferred: 1, oldestSeconds: 600 }, {});
  assert.match(unchecked[0]!.text, /could not be checked: that needs root$/);
  assert.equal(await line(unchecked), "OK");
});

test("with autoDrain, deferred mail on a passive node is a warning only if it is overdue or stuck", () => {
  const drain = primitive("mail_drain", "ocf:pulumi-pacemaker:mail_drain", {
    options: { task: "drain", service: "mail_service" },
  });
  const started = { ...inspection.status.resources.get("mail_service")!, nodes: ["node-01"] };
  const view = {
    ...inspection,
    cib: parseCib(cibWith(drain)),
    status: { ...inspection.status, resources: new Map([["mail_drain", started]]) },
  };
  assert.deepEqual(remarksOf({}, { queue: { waiting, stall: null } }, view), []);
  const [overdue] = remarksOf({}, { queue: { waiting: { ...waiting, overdueSeconds: 120 }, stall: null } }, view);
  assert.match(overdue!.text, /mail_drain has not delivered it/);
  const stuck = { cause: "failed", messages: 1, seconds: 9, reason: "said: 554 No" } as const;
  const queue = { waiting: { ...waiting, seconds: 9, stuck }, stall: null };
  const [refused] = remarksOf({ runs: true, isDraining: true }, { queue }, view);
  assert.match(refused!.text, /1 message for up to 9 s \(said: 554 No\). mail_drain cannot deliver it/);
});

test("a relay that bounces everything is a warning although the queue is empty", async () => {
  const stall = { cause: "bounces", messages: 25, seconds: 9, reason: "said: 554 No" } as const;
  assert.match(
    await line(remarksOf({ runs: true }, { queue: { waiting: null, stall } })),
    /^WARNING - .*the relay has bounced 25 messages .*said: 554 No/,
  );
});

test("a full active queue gets its limit named, and no advice to restart", async () => {
  const stall = { ...waiting, cause: "limit", reason: "qmgr_message_active_limit = 20000" } as const;
  assert.match(
    await line(remarksOf({ runs: true }, { queue: { waiting, stall } })),
    /active queue is full.*qmgr_message_active_limit = 20000\). Wait for the backlog, or change these limits$/,
  );
});

test("mail that waits for a busy filter is a warning, and gets no advice to restart", async () => {
  assert.match(
    await line(remarksOf({ runs: true }, { queue: { waiting, stall: { ...waiting, cause: "busy" } } })),
    /^WARNING - mail does not leave node-01: a busy filter .* 5 messages .*Wait for it, or give it more workers$/,
  );
});

test("a running Postfix with deferred mail is a warning only if it stalls", async () => {
  assert.deepEqual(remarksOf({ runs: true }, { queue: { waiting, stall: null } }), []);
  assert.match(
    await line(remarksOf({ runs: true }, { queue: { waiting, stall: { ...waiting, cause: "hop" } } })),
    /^WARNING - mail does not leave node-01: 5 messages .*Connection refused.*"postqueue -f"$/,
  );
});

test("a spool that is not mounted is a warning", async () => {
  const spool = primitive("spool", "ocf:heartbeat:Filesystem", { options: { directory: "/var/spool/postfix" } });
  assert.match(
    await line(diagnoseSpools(parseCib(cibWith(spool)), queuesOf({}))),
    /^WARNING - .*"npx pulumi-pacemaker explain spool"$/,
  );
});

test("a spool that a node without a readable queue may have mounted is no warning", async () => {
  const spool = primitive("spool", "ocf:heartbeat:Filesystem", { options: { directory: "/var/spool/postfix" } });
  const unknown = [{ address: "node-02", error: new PacemakerError("rights", "denied") }];
  const queues = new Map([["mail_service", { instance: "-", found: new Map(), unknown }]]);
  assert.equal(await line(diagnoseSpools(parseCib(cibWith(spool)), queues)), "OK");
});

test("a rule that pauses connections without a move is critical", async () => {
  assert.match(
    await line(remarksOf({}, { pauseTable: "t" })),
    /^CRITICAL - the nftables table t .*"nft delete table inet t"$/,
  );
});

test("a certificate is a warning from seven days before its end", async () => {
  const pem = readFileSync(join(__dirname, "../../../harness/certificates/mail.cert.pem"), "utf8");
  const end = Date.parse(new X509Certificate(pem).validTo);
  const daysBefore = (days: number) =>
    line(remarksOf({}, { certificates: [{ path: "/c", pem }] }, inspection, end - days * 86_400_000));
  assert.equal(await daysBefore(7.1), "OK");
  assert.match(await daysBefore(6.9), /^WARNING - the certificate \/c on node-01 expires on \d{4}-\d\d-\d\d at/);
  assert.match(await daysBefore(-1), /^WARNING - the certificate \/c on node-01 has expired on/);
});
