/** What `status` and `explain` say about the replicas of a spool. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeReplicas, diagnoseReplicas } from "../../provider/src/diagnosis/replicas";
import { parseReplicaState } from "../../provider/src/model/drbd/state";
import { procLines } from "./support";

const replicasOf = (...states: string[]) =>
  Object.fromEntries(states.map((state, index) => [`n${index + 1}`, parseReplicaState(procLines(state, 512))!]));
const remarksOn = (...states: string[]) =>
  diagnoseReplicas(new Map([["spool", replicasOf(...states)]])).map(({ text }) => text);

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
    "the replica of spool on n2 is behind by 512 KiB (Inconsistent, SyncTarget), so n2 cannot take over",
  ]);
  assert.match(describeReplicas(replicasOf(...states)), /n2 behind \(Inconsistent\)/);
});

test("a node without its peer has the only copy, and a passive one does not count as up to date", () => {
  const states = [
    "cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated",
    "cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown",
  ];
  const [active, passive] = remarksOn(...states);
  assert.match(active!, /other replica of spool is behind by 512 KiB: only n1 has all mail/);
  assert.match(passive!, /on n2 is not connected, and may be behind\. DRBD has given up connecting/);
  assert.equal(
    describeReplicas(replicasOf(...states)),
    "Its replicas: n1 up to date, WFConnection; n2 may be behind, StandAlone.",
  );
});

test("a lost disk has its remedy", () =>
  assert.match(remarksOn("cs:Connected ro:Secondary/Primary ds:Diskless/UpToDate").join(), /lost its disk.*--refresh/));
