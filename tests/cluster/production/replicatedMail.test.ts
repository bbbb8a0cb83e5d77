/** examples/replicated-mail from its own files, on two virtual machines and a container that votes. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { onlyOn, succeeded } from "../../../harness/cluster";
import { testLabName } from "../../../harness/cluster/labs";
import { oursIn, remarksOn } from "../../../harness/commands/command";
import { replicatedMailProject } from "../../../harness/machines/example";
import { deliver, sendMessages } from "../../../harness/machines/mail";
import { clusterNodes, otherNode, query, waitRedundant } from "../../../harness/machines/observe";
import { openMachines, update } from "../../../harness/machines/project";
import { labDown, resetsOf, startNode, stopNode } from "../../../lab";
import { assertPreviews, changesNodes, commonChanges, host, set, type Change } from "./previews";
import { advance, location, placementAfter, standby } from "../config/scheduler";

/** No machine of the lab has this address. */
const newMachine = "192.0.2.19";

const changes: Record<string, Change> = {
  ...commonChanges,
  quorumDevice: [set("quorumDevice", newMachine), changesNodes],
  softdog: [set("softdog", "false"), /no usable watchdog/],
  gracePeriod: [set("gracePeriod", "5s"), /helpers of this package: \d+ changed/],
  disk: [set("disk", "/dev/ubdc"), /ubdc is not a block device/],
  "another host": [set(host(2), newMachine), changesNodes],
  "a replaced host": [set(host(1), newMachine), changesNodes],
  "a removed host": [["rm", "--path", host(1)], /quorumDevice needs at least two nodes/],
};

for (const suite of onlyOn("bookworm"))
  test(`examples/replicated-mail delivers the mail of a dead node (${suite})`, async (t) => {
    const name = testLabName("machines");
    await labDown(name);
    t.after(() => labDown(name));
    const { lab } = await openMachines({ name, suite }, console.log);
    const project = await replicatedMailProject(t, lab);
    succeeded(await update(project));
    const active = await waitRedundant(lab);
    assert.deepEqual(await remarksOn(project), []);

    await assertPreviews(t, changes, async (change) => {
      const file = join(project.dir, "Pulumi.test.yaml");
      const saved = readFileSync(file);
      succeeded(await project.pulumi(["config", ...change]));
      const { stdout, stderr } = await oursIn(project, ["preview"]);
      writeFileSync(file, saved);
      return stdout + stderr;
    });

    const accepted = await sendMessages(lab, 10);
    await stopNode(lab, active);
    accepted.push(...(await sendMessages(lab, 1)));
    assert.deepEqual(await deliver(lab, otherNode(active), accepted), []);
    await project.configure({ "postfix.smtpd_banner": "$myhostname changed" });
    succeeded(await project.up(["--target", "**:PostfixConfiguration::*"], { timeoutSeconds: 900 }));
    await startNode(lab, active);
    assert.equal(await waitRedundant(lab), otherNode(active));
    assert.deepEqual(resetsOf(lab, otherNode(active)), []);

    await t.test("the node that has missed the change is promoted only while the other cannot be", async () => {
      const current = otherNode(active);
      const nodesAfter = async (...commands: string[]) =>
        (
          await placementAfter(
            lab,
            commands.flatMap((one) => [one, advance, advance]),
          )
        )("smtp_service");
      assert.deepEqual(await nodesAfter(location("smtp_ip", active, 10_000)), [current]);
      assert.deepEqual(await nodesAfter(standby(current)), [active]);
      const unstandby = `crm_attribute --node ${current} --name standby --delete`;
      assert.deepEqual(await nodesAfter(standby(current), unstandby), [current]);
    });

    succeeded(await project.destroy([], { timeoutSeconds: 900 }));
    for (const node of clusterNodes) await query(lab, node, 'test -z "$(pidof corosync sbd master)"');
  });
