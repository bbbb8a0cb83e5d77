/** What `status` and `explain` say about the replicas of a spool. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { formatDiagnostic } from "../../../provider/src/inspect/diagnosis/diagnostic";
import { describeReplicas, diagnoseReplicas } from "../../../provider/src/mail/diagnosis/replicas";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { toReplication } from "../../../provider/src/mail/spool/replicas";
import { generationLine, generations, procLines } from "./support";

const cib = parseCib(`<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources>
  <clone id="both"><primitive id="drbd" class="ocf" provider="linbit" type="drbd"><instance_attributes id="a">
    <nvpair id="b" name="drbd_resource" value="data"/></instance_attributes></primitive></clone></resources>
  <constraints><rsc_colocation id="c" rsc="spool" with-rsc="both" score="INFINITY"/></constraints></configuration></cib>`);

const replicationOf = (states: string[], failures: object[] = []) =>
  toReplication(
    { cib, status: { failures } as unknown as ClusterStatus },
    { id: "spool" },
    new Map(states.map((state, index) => [`n${index + 1}`, procLines(state, 512)])),
  );
const replicasOf = (...states: string[]) => replicationOf(states).replicas;
const remarksOn = (...states: string[]) =>
  diagnoseReplicas(new Map([["spool", replicationOf(states)]])).map(formatDiagnostic);
const waiting = (generation: number[]) =>
  `cs:WFConnection ro:Secondary/Unknown ds:Consistent/DUnknown\n${generationLine(generation)}\n`;

test("the only current replica is not called behind while it waits", () => {
  assert.match(remarksOn(waiting(generations.ahead)).join(), /on n1 has all mail, and waits/);
  assert.match(remarksOn(waiting(generations.inStep)).join(), /may be behind/);
});

test("a split brain is named, with its remedy", () =>
  assert.match(
    remarksOn(waiting(generations.ahead), waiting(generations.alsoAhead)).join(),
    /split brain.*--discard-my-data data"/,
  ));

test("a replica that did not start has DRBD's reason", () => {
  const replication = replicationOf([], [{ resource: "drbd", node: "n2", exitReason: "failed to attach" }]);
  assert.match(
    diagnoseReplicas(new Map([["spool", replication]]))[0]!.text,
    /on n2 did not start \(failed to attach\)/,
  );
});

test("replicas in step get no remark", () => {
  const states = ["Primary/Secondary", "Secondary/Primary"].map(
    (roles) => `cs:Connected ro:${roles} ds:UpToDate/UpToDate`,
  );
  assert.deepEqual(remarksOn(...states), []);
  assert.equal(describeReplicas(replicasOf(...states)), "Its replicas: n1 up to date; n2 up to date.");
});

test("a replica that is being copied is behind", () => {
  const states = [
    "cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent",
    "cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate",
  ];
  assert.deepEqual(remarksOn(...states), [
    "the mail in spool is on one disk only",
    "the replica of spool on n2 is behind by 512 KiB (Inconsistent, SyncTarget), so n2 cannot take over",
  ]);
  assert.match(describeReplicas(replicasOf(...states)), /n2 behind \(Inconsistent\)/);
});

test("a node without its peer has the only copy, and a passive one does not count as up to date", () => {
  const states = [
    "cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated",
    "cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown",
  ];
  const [, active, passive] = remarksOn(...states);
  assert.match(active!, /other replica of spool is behind by 512 KiB: only n1 has all mail/);
  assert.match(passive!, /on n2 is not connected, and may be behind\. DRBD has given up connecting/);
  assert.equal(
    describeReplicas(replicasOf(...states)),
    "Its replicas: n1 up to date, WFConnection; n2 may be behind, StandAlone.",
  );
});

test("a lost disk has its remedy", () =>
  assert.match(remarksOn("cs:Connected ro:Secondary/Primary ds:Diskless/UpToDate").join(), /lost its disk.*--refresh/));
