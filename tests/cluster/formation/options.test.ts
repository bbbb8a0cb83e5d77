import assert from "node:assert/strict";
import { test } from "node:test";
import { cibText, freshMachines, nothingChanged, onEveryNode, succeeded, suitesOr } from "../harness";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  corosyncPid,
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

const defaults = `
new pacemaker.ResourceDefaults("stay", { connection: cluster.connection, values: { "resource-stickiness": 100 } });`;

for (const suite of suitesOr("bookworm"))
  test(`options change while the service runs, and a refresh shows drift (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 3);
    const programOf = (inputs: string): string =>
      clusterProgram(hostsOf(1, 2, 3), inputs, noFencing + defaults + smtpAfterFencing("healthCheck: {}"));
    const project = await projectOf(t, lab, programOf(""));
    succeeded(await project.up([], long));
    assert.match(await shell(lab, "node-01", "crm_simulate -Ls"), /smtp_service allocation score on node-0\d: 100/);
    const runtime = (key: string): Promise<string> => shell(lab, "node-03", `corosync-cmapctl -g ${key}`);
    const change = async (inputs: string, expected: RegExp): Promise<void> => {
      project.writeProgram(programOf(inputs));
      assert.match(succeeded(await project.preview()).output, expected);
      succeeded(await project.up([], long));
      await assertNodes(lab, namesOf(1, 2, 3));
    };

    await withoutMissedGreeting(lab, async () => {
      const pid = await corosyncPid(lab);
      const live = `totem: { token: 5000 }, transport: { crypto: { cipher: "aes128" }, compression: { model: "zlib" } }, startOnBoot: false`;
      await change(live, /will set totem.token to 5000, .* without a restart/);
      assert.match(await runtime("runtime.config.totem.token"), /= 5650/);
      await shell(lab, "node-02", "! systemctl is-enabled pacemaker");

      await shell(lab, "node-01", "pcs cluster config update totem token=7000 join=60");
      const { output } = succeeded(await project.refresh());
      assert.match(output, /node-02: totem.token is 7000 instead of 5000/);
      assert.match(output, /does not declare: totem.join=60/);
      succeeded(await project.up());
      assert.match(await runtime("runtime.config.totem.token"), /= 5650/);
      assert.match(await corosyncConf(lab), /join: 60/);
      nothingChanged(await project.up(["--refresh"]));
      assert.equal(await corosyncPid(lab), pid);

      await onEveryNode(lab, "ip address add 198.51.100.1$(uname -n | tail -c2)/24 dev eth0");
      const nodes = [1, 2, 3].map((n) => ({ host: hostsOf(n)[0], addresses: [hostsOf(n)[0], `198.51.100.1${n}`] }));
      await change(
        `quorum: { wait_for_all: true }, nodes: ${JSON.stringify(nodes)}`,
        /restarts on all nodes in maintenance mode/,
      );
      assert.notEqual(await corosyncPid(lab), pid);
      assert.match(await votes(lab), /WaitForAll/);
      assert.match(await shell(lab, "node-01", "corosync-cfgtool -s"), /LINK ID 1[^]*connected/);
      assert.doesNotMatch(await corosyncConf(lab), /token:|aes128|zlib/);
      assert.doesNotMatch(await cibText(lab), /maintenance/);
      await shell(lab, "node-01", "crm_resource --wait");
    });
  });
