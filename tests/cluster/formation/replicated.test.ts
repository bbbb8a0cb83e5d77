/** A watchdog and a replicated spool on virtual machines. soak/scenarios/replication.test.ts has the other failures. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { labDown, resetsOf, stopNode } from "../../../lab";
import { deliver, sendMessages } from "../../../harness/machines/mail";
import { otherNode, query, waitRedundant } from "../../../harness/machines/observe";
import { deploy, openMachines, update } from "../../../harness/machines/project";
import { onlyOn, succeeded } from "../../../harness/cluster";
import { testLabName } from "../../../harness/cluster/labs";
import { stateFor } from "../life/golden";
import type { Credentials } from "../life/golden/credentials";
import { readRecording } from "../life/golden/recording";

const recording = readRecording("format-4-replicated");

for (const suite of onlyOn(recording.cluster.suite))
  test(`a replicated spool (${suite})`, async (t) => {
    const name = testLabName("machines");
    await labDown(name);
    t.after(() => labDown(name));
    const project = await deploy(await openMachines({ name, suite }, console.log), recording.program);
    const { lab } = project;
    const active = await waitRedundant(lab);
    const accepted = await sendMessages(lab, 10);

    await t.test("the stored state of format 4 opens, and nothing is replaced or restarted", async () => {
      const file = join(project.dir, "state.json");
      writeFileSync(file, stateFor(lab, recording, (await project.outputs()).credentials as Credentials));
      succeeded(await project.pulumi(["stack", "import", "--stack", "test", "--file", file]));
      const processes = () => query(lab, active, "pidof master corosync");
      const before = await processes();
      const { steps } = succeeded(await update(project, ["--refresh"]));
      assert.deepEqual(steps.filter((step) => !/^(same|refresh|update) /.test(step)).sort(), [
        "create smtp-smtp_agents",
        "create smtp-smtp_check-preferred",
        "create smtp-smtp_drain",
        "create smtp-smtp_drain-clone",
        "delete smtp-smtp_check_agent",
      ]);
      assert.equal(await processes(), before);
    });

    await t.test("after a power cut of the active node, the other one delivers all mail", async () => {
      await stopNode(lab, active);
      accepted.push(...(await sendMessages(lab, 1)));
      assert.deepEqual(await deliver(lab, otherNode(active), accepted), []);
      assert.deepEqual(resetsOf(lab, otherNode(active)), []);
    });
  });
