/** What `explain --check` names first when the replicas of a spool are apart, and whether its commands work. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { judge } from "../../../provider/src/cli/explain/check";
import type { MailDiagnostic } from "../../../provider/src/mail/diagnosis/diagnostic";
import { diagnoseOutdatedNodes } from "../../../provider/src/mail/diagnosis/outdatedNodes";
import { diagnoseReplicas } from "../../../provider/src/mail/diagnosis/spool";
import { splitBrainRemedy } from "../../../provider/src/pacemaker/model/drbd/config";
import { toReplication } from "../../../provider/src/mail/spool/replicas";
import { nightOn } from "../../inspect/onCall/situations";
import { generationLine, generations, procLines } from "./support";

const inspection = nightOn("bookworm");

/** Both nodes also lack files, a certificate expires, and no node can take over. */
async function check(states: string[], ids = ["mail"]): Promise<string> {
  const outputs = new Map(states.map((state, index) => [`node-0${index + 1}`, procLines(state)]));
  const requested = requestedPrimitives(inspection, ids);
  const remarks: MailDiagnostic[] = [
    { code: "certificate-expiry", subject: "mail_service", text: "a certificate expires" },
    ...diagnoseOutdatedNodes(
      inspection.cib,
      requested,
      [],
      [...outputs.keys()].map((node) => [node, "files"]),
    ),
    ...diagnoseReplicas(new Map([["spool", toReplication(inspection, { id: "spool" }, outputs)]])),
  ];
  const explanation = explainResources(inspection, ids, { nodeRemarks: remarks });
  const subject = { inspection, explanation, requested, missing: [], unread: [] };
  const { state, summary } = await judge(subject, async () => ["no node can take over"]);
  return `${state} ${summary}`;
}

test("a split brain comes first, also in an outage", async () => {
  const states = [
    `cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown\n${generationLine(generations.ahead)}\n`,
    `cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown\n${generationLine(generations.alsoAhead)}\n`,
  ];
  assert.match(await check(states), /^WARNING the replicas of spool have a split brain: .*--discard-my-data/);
  assert.match(
    await check(states, ["mail", "off"]),
    /^CRITICAL the replicas of spool have a split brain.*; off does not run/,
  );
});

test("a cut of the replication is reported as mail on one disk", async () =>
  assert.match(
    await check([
      "cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated",
      "cs:WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown",
    ]),
    /^WARNING the mail in spool is on one disk only; .* only node-01 has all mail/,
  ));

test("a missing standby comes before a certificate that expires", async () =>
  assert.equal(await check([]), "WARNING no node can take over; a certificate expires"));

/** DRBD 8.4 has no connection to end in the state StandAlone, and makes a new one only in that state. */
const drbdadm = `drbdadm() {
  case "$1 $state" in
  cstate*) echo "$state" ;;
  "disconnect StandAlone") echo "Failure: (162)" >&2; return 10 ;;
  disconnect*) state=StandAlone ;;
  "connect StandAlone") echo "$*" ;;
  *) echo "Failure" >&2; return 10 ;;
  esac
}`;

for (const state of ["StandAlone", "WFConnection"])
  test(`the command that gives up a node's changes prints no failure in the state ${state}`, () => {
    const [, discard] = /run "([^"]+)" there/.exec(splitBrainRemedy("data"))!;
    const script = `state=${state}; ${drbdadm}; ${discard}`;
    const { status, stdout, stderr } = spawnSync("/bin/sh", ["-ec", script], { encoding: "utf8" });
    assert.deepEqual([status, stdout, stderr], [0, "connect --discard-my-data data\n", ""]);
  });
