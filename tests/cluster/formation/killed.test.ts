import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode, type Lab } from "../../../lab";
import {
  banner,
  cibText,
  during,
  freshMachines,
  nothingChanged,
  onEveryNode,
  succeeded,
  suitesOr,
  type Project,
} from "../harness";
import { endRunning } from "../harness/pulumi";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  long,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
  votes,
  withoutMissedGreeting,
} from "./support";

/** Each action on a node starts with `mktemp`. This one holds the action named in /run/hold, and then makes it fail. */
const holdingMktemp = `#!/bin/sh
if [ -f /run/hold ] && tr '\\0' '\\n' </proc/$PPID/cmdline | grep -qxFf /run/hold; then
  touch /run/held
  while [ -f /run/hold ]; do sleep 0.1; done
  exit 1
fi
exec /bin/mktemp "$@"
`;

/** Kills Pulumi and its provider when the node is about to run the action. The other nodes may already have run it. */
async function killAt(
  lab: Lab,
  project: Project,
  verb: "up" | "destroy",
  [node, action]: readonly [string, string],
): Promise<void> {
  await shell(lab, node, `rm -f /run/held; echo ${action} >/run/hold`);
  const run = project[verb]([], long);
  await during(run, `${action} on ${node}`, () => shell(lab, node, "test -f /run/held"));
  endRunning();
  await run;
  await shell(lab, node, "rm /run/hold");
  succeeded(await project.pulumi(["cancel", "--yes", "--stack", "test"]));
}

for (const suite of suitesOr("bookworm"))
  test(`each run continues after one that was killed (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 3);
    for (const { name } of lab.nodes)
      await execOnNode(lab, name, ["sh", "-c", 'cat >"$0" && chmod +x "$0"', "/usr/local/bin/mktemp"], {
        stdin: holdingMktemp,
      });
    const project = await projectOf(t, lab, "");
    /** Kills one run at each of the actions, each time further on, and lets a last run finish. */
    const change = async (
      numbers: number[],
      inputs: string,
      kills: readonly (readonly [string, string])[],
    ): Promise<void> => {
      project.writeProgram(clusterProgram(hostsOf(...numbers), inputs, noFencing + smtpAfterFencing()));
      for (const kill of kills) await killAt(lab, project, "up", kill);
      succeeded(await project.up([], long));
      await assertNodes(lab, namesOf(...numbers));
      assert.doesNotMatch(await cibText(lab), /pulumi-joining|maintenance|dc-deadtime/);
      nothingChanged(await project.up());
    };

    await change([1, 2], "", [
      ["node-02", "configure"],
      ["node-02", "start"],
      ["node-01", "authenticate"],
      ["node-02", "finish"],
      ["node-02", "start-on-boot"],
    ]);
    assert.match(await banner(lab), /^220 node-0/);
    assert.equal((await shell(lab, "node-02", "pcs status pcsd")).match(/Online/g)?.length, 2);

    await withoutMissedGreeting(lab, async () => {
      await change([1, 2, 3], "", [
        ["node-03", "configure"],
        ["node-02", "write"],
        ["node-03", "start"],
        ["node-03", "start-pcsd"],
        ["node-03", "start-on-boot"],
      ]);
      await change([1, 2, 3], "quorum: { last_man_standing: 1 }", [
        ["node-02", "write"],
        ["node-02", "stop"],
        ["node-02", "start"],
        ["node-02", "finish"],
      ]);
      assert.match(await votes(lab), /LastManStanding/);
      await change([1, 2], "quorum: { last_man_standing: 1 }", [
        ["node-03", "destroy"],
        ["node-02", "write"],
        ["node-02", "finish"],
      ]);
      assert.match(await corosyncConf(lab), /two_node: 1/);
    });

    // The resource still knows that it has created the cluster.
    await killAt(lab, project, "destroy", ["node-02", "destroy"]);
    succeeded(await project.destroy([], long));
    await onEveryNode(lab, "test ! -e /etc/corosync/corosync.conf");
  });
