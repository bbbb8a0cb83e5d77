/** examples/replicated-mail from its own files, on two virtual machines and a container that votes. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { onlyOn, succeeded } from "../../../harness/cluster";
import { testLabName } from "../../../harness/cluster/labs";
import { oursIn, remarksOn } from "../../../harness/commands/command";
import { exampleProject } from "../../../harness/examples/life";
import { deliver, sendMessages } from "../../../harness/machines/mail";
import { clusterNodes, otherNode, query, waitRedundant } from "../../../harness/machines/observe";
import { openMachines, update } from "../../../harness/machines/project";
import { labDown, resetsOf, secondDiskDevice, startNode, stopNode } from "../../../lab";
import { assertPreviews, changesNodes, commonChanges, host, set, type Change } from "./previews";

/** No machine of the lab has this address. */
const newMachine = "192.0.2.19";

const changes: Record<string, Change> = {
  ...commonChanges,
  quorumDevice: [set("quorumDevice", newMachine), changesNodes],
  softdog: [set("softdog", "false"), /watchdog|it changes the nodes/],
  gracePeriod: [set("gracePeriod", "10s"), /nft/],
  disk: [set("disk", "/dev/ubdc"), /ubdc/],
  "another host": [set(host(2), newMachine), /two nodes|it changes the nodes/],
  "a replaced host": [set(host(1), newMachine), changesNodes],
  "a removed host": [["rm", "--path", host(1)], /node/],
};

for (const suite of onlyOn("bookworm"))
  test(`examples/replicated-mail delivers the mail of a dead node (${suite})`, async (t) => {
    const name = testLabName("machines");
    await labDown(name);
    t.after(() => labDown(name));
    const { lab } = await openMachines({ name, suite }, console.log);
    const config = { ip: lab.floatingAddress, disk: secondDiskDevice, quorumDevice: lab.hosts[2]!, softdog: "true" };
    const twoNodes = { ...lab, hosts: lab.hosts.slice(0, 2) };
    const project = await exampleProject(t, twoNodes, { folder: "replicated-mail", config });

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
    await startNode(lab, active);
    assert.equal(await waitRedundant(lab), otherNode(active));
    assert.deepEqual(resetsOf(lab, otherNode(active)), []);

    succeeded(await project.destroy([], { timeoutSeconds: 900 }));
    for (const node of clusterNodes) await query(lab, node, 'test -z "$(pidof corosync sbd master)"');
  });
