/** Runs that are killed while they form a cluster, add a node, restart corosync, remove a node, and destroy. */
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
  oneSuite,
  succeeded,
  type Project,
} from "../../../harness/cluster";
import { endRunning } from "../../../harness/cluster/pulumi";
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
} from "../../../harness/formation/support";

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

const suite = oneSuite("trixie");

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
  };

  await t.test("the formation", async () => {
    await change([1, 2], "", [
      ["node-02", "start"],
      ["node-02", "start-on-boot"],
    ]);
    assert.match(await banner(lab), /^220 node-0/);
    assert.equal((await shell(lab, "node-02", "pcs status pcsd")).match(/Online/g)?.length, 2);
  });

  await t.test("the addition of a node", () =>
    withoutMissedGreeting(lab, () =>
      change([1, 2, 3], "", [
        ["node-02", "write"],
        ["node-03", "start-pcsd"],
      ]),
    ),
  );

  const withSecondLink = (numbers: number[]): string => {
    const nodes = numbers.map((n) => ({ host: hostsOf(n)[0], addresses: [hostsOf(n)[0], `198.51.100.1${n}`] }));
    return `quorum: { last_man_standing: 1 }, nodes: ${JSON.stringify(nodes)}`;
  };

  await t.test("a restart of corosync, for a quorum option and a second link", async () => {
    await onEveryNode(lab, "ip address add 198.51.100.1$(uname -n | tail -c2)/24 dev eth0");
    await withoutMissedGreeting(lab, () => change([1, 2, 3], withSecondLink([1, 2, 3]), [["node-02", "start"]]));
    assert.match(await votes(lab), /LastManStanding/);
    assert.match(await shell(lab, "node-01", "corosync-cfgtool -s"), /LINK ID 1[^]*connected/);
  });

  await t.test("the removal of a node", async () => {
    await withoutMissedGreeting(lab, () =>
      change([1, 2], withSecondLink([1, 2]), [
        ["node-03", "destroy"],
        ["node-02", "finish"],
      ]),
    );
    assert.match(await corosyncConf(lab), /two_node: 1/);
    nothingChanged(await project.up());
  });

  // The resource still knows that it has created the cluster.
  await t.test("the destroy", async () => {
    await killAt(lab, project, "destroy", ["node-02", "destroy"]);
    succeeded(await project.destroy([], long));
    await onEveryNode(lab, "test ! -e /etc/corosync/corosync.conf");
  });
});
