import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { cutNode, healNode, waitOnline } from "../../../lab";
import {
  configuration,
  designatedController,
  eventually,
  labConnection,
  makeProject,
  nothingChanged,
  onNode,
  statuses,
  succeeded,
} from "../harness";
import { runInLab } from "../harness/pulumi";
import { watched } from "../life/interrupt";
import type { Row } from "./faults";
import { onTransportLab, open, shut } from "./lab";

const program = `new pacemaker.FloatingIp("plain", { connection, ip, cidrNetmask });`;

onTransportLab("a first host that fails", (lab) => {
  test("another host is used when the first one fails at any stage, from connecting to running a command", async (t) => {
    const table = join(__dirname, "table.ts");
    const { stdout } = await promisify(execFile)(process.execPath, ["--import", "tsx", table, lab().name, "--quick"], {
      timeout: 240_000,
    });
    const { rows } = JSON.parse(stdout) as { rows: Row[] };
    const stages = new Set(rows.map(({ stage }) => stage));
    assert.deepEqual([...stages].sort(), [
      ...["banner", "channel", "cluster", "command", "connect"],
      ...["key exchange", "login", "trust"],
    ]);
    for (const { fault, next, stage } of rows) {
      t.diagnostic(`${stage}, ${fault}: ${next.seconds.toFixed(1)} s`);
      if (fault.startsWith("its sshd is killed")) continue;
      const [first, second] = lab().nodes.map(({ name }) => name);
      // The second node may still be waiting for the first, so the third, which is queried in parallel, may answer.
      if (fault.startsWith("its cable")) {
        assert.notEqual(next.node, first);
        continue;
      }
      assert.equal(next.node, second, fault);
      // The next host is tried when the first one fails or is slow to answer, without waiting for a timeout.
      assert.doesNotMatch(next.askedAfter ?? "", /within [\d.]+ s/, fault);
    }
  });

  test("up runs no cibadmin or staging script on a first host that is reachable but has lost quorum", async (t) => {
    const [first, second] = lab().nodes.map(({ name }) => name);
    await shut(lab(), first!, `!= ${lab().clientAddress}`);
    await eventually("the loss of quorum", async () => {
      const members = await onNode(lab(), second!, "crm_node", "--partition");
      return members.includes(first!) ? undefined : true;
    });
    const project = await makeProject(t, lab(), { program, env: { PACEMAKER_DEBUG: "1" } });
    const up = succeeded(await project.up());
    t.diagnostic(`up: ${up.seconds.toFixed(1)} s`);
    assert.match(up.output, /192\.0\.2\.12:22 [^\n]*cibadmin --patch/);
    assert.doesNotMatch(up.output, /192\.0\.2\.11:22 [^\n]*(cibadmin|sh -s)/);
    await open(lab(), first!);
    await waitOnline(lab());
    // After it rejoins, the first node must have the configuration of the quorate partition.
    assert.equal(await configuration(lab(), first!), await configuration(lab(), second!));
    succeeded(await project.destroy());
  });

  test("up and destroy change the designated controller's CIB when the first host has a different CIB version", async (t) => {
    const controller = await eventually("a designated controller", () => designatedController(lab()));
    const { name: stale, address } = lab().nodes.find(({ name }) => name !== controller)!;
    const before = await configuration(lab(), controller);
    const connection = labConnection(lab());
    connection.hosts.sort((a) => (a === address ? -1 : 1));
    const project = await makeProject(t, lab(), { program, connection });
    // Update only this node's CIB, so that its version is ahead of the others, as after a partition has healed.
    await onNode(
      lab(),
      stale,
      ...["cibadmin", "--modify", "--node", stale, "--scope", "status"],
      ...["--xml-text", `<node_state id="1" x="1"/>`],
    );
    const versionOn = async (node: string) => {
      const text = await onNode(lab(), stale, ...["cibadmin", "--query", "--node", node]);
      return /<cib [^>]*>/.exec(text)![0].match(/epoch="\d+"|num_updates="\d+"/g);
    };
    assert.notDeepEqual(await versionOn(stale), await versionOn(controller));
    const up = succeeded(await project.up());
    t.diagnostic(`up by way of ${stale}: ${up.seconds.toFixed(1)} s`);
    assert.equal((await statuses(lab(), controller)).get("plain")?.role, "Started");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab(), controller), before);
  });

  test("another host applies the change when the first one is disconnected during staging", async (t) => {
    const [first, second] = lab().nodes.map(({ name }) => name);
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program, env: { PACEMAKER_DEBUG: "1" } });
    // Delay crm_diff, so that the node is still staging when it is disconnected.
    const slow = `sleep 9; exec /usr/sbin/crm_diff.real "$@"`;
    await onNode(
      lab(),
      first!,
      ...["/bin/sh", "-ec"],
      `cd /usr/sbin; mv crm_diff crm_diff.real; printf '#!/bin/sh\n%s\n' '${slow}' >crm_diff; chmod 755 crm_diff`,
    );
    t.after(() => onNode(lab(), first!, ...["mv", "/usr/sbin/crm_diff.real", "/usr/sbin/crm_diff"]));
    let cut: Promise<void> | undefined;
    const up = await watched(
      lab(),
      0,
      (step) => {
        if (step === "staging") cut ??= cutNode(lab(), first!);
      },
      () => project.up(),
    );
    t.diagnostic(`up with the host lost: ${up.seconds.toFixed(1)} s`);
    succeeded(up);
    await cut;
    // Staging must have completed on another host, and not on the first.
    const [lost, ...others] = lab().hosts;
    const staged = (host: string) => new RegExp(`pacemaker: ${host}:22 [\\d.]+ s, exit 0: /bin/sh -s`);
    assert.doesNotMatch(up.output, staged(lost!));
    assert.match(up.output, staged(`(${others.join("|")})`));
    assert.equal((await statuses(lab(), second!)).get("plain")?.role, "Started");
    nothingChanged(await project.up());
    succeeded(await project.destroy());
    assert.equal(await configuration(lab(), second!), before);
    await healNode(lab(), first!);
    await waitOnline(lab());
    assert.equal(await configuration(lab(), first!), before);
  });

  test("host-keys prints commands that store working host keys in the stack configuration", async (t) => {
    const project = await makeProject(t, lab(), { program: `new pacemaker.FloatingIp("plain", { ip, cidrNetmask });` });
    const { hosts, user, privateKey } = labConnection(lab());
    const main = join(project.dir, "node_modules/pulumi-pacemaker/dist/commands/main.js");
    const printed = await runInLab(lab(), [process.execPath, main, "host-keys", ...hosts], {
      cwd: project.dir,
      env: project.env,
      timeoutSeconds: 30,
    });
    succeeded(printed);
    const set = await runInLab(lab(), ["sh", "-ec", printed.stdout.replace(/^[^#]*\n(?=#)/, "")], {
      cwd: project.dir,
      env: project.env,
      timeoutSeconds: 60,
    });
    succeeded(set);
    await project.configure(
      {
        ...Object.fromEntries(hosts.map((host, index) => [`pacemaker:connection.hosts[${index}]`, host])),
        "pacemaker:connection.user": user,
      },
      { "pacemaker:connection.privateKey": privateKey },
    );
    succeeded(await project.up());
    succeeded(await project.destroy());
  });
});
