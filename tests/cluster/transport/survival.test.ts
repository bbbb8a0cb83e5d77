import assert from "node:assert/strict";
import { test } from "node:test";
import { cutNode, waitOnline } from "../../../lab";
import {
  configuration,
  designatedController,
  during,
  eventually,
  labConnection,
  makeProject,
  oneSuite,
  onLab,
  onNode,
  statuses,
  succeeded,
} from "../../../harness/cluster";
import { open, shut } from "./lab";

const program = `new pacemaker.FloatingIp("plain", { connection, ip, cidrNetmask });`;

onLab(oneSuite("bookworm"), "a first host that fails", (lab) => {
  test("up runs no cibadmin or staging script on a first host that is reachable but has lost quorum", async (t) => {
    const [first, second] = lab().nodes.map(({ name }) => name);
    await shut(lab(), first!, `!= ${lab().clientAddress}`);
    await eventually("the loss of quorum", async () => {
      const members = await onNode(lab(), second!, "crm_node", "--partition");
      return members.includes(first!) ? undefined : true;
    });
    const project = await makeProject(t, lab(), { program, env: { PACEMAKER_DEBUG: "1" } });
    const up = succeeded(await project.up());
    assert.match(up.output, /192\.0\.2\.12:22 [^\n]*cibadmin --patch/);
    assert.doesNotMatch(up.output, /192\.0\.2\.11:22 [^\n]*(cibadmin|sh -s)/);
    await open(lab(), first!);
    await waitOnline(lab());
    // After it rejoins, the first node must have the configuration of the quorate partition.
    assert.equal(await configuration(lab(), first!), await configuration(lab(), second!));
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
      "cibadmin",
      "--modify",
      "--node",
      stale,
      "--scope",
      "status",
      "--xml-text",
      `<node_state id="1" x="1"/>`,
    );
    const versionOn = async (node: string) => {
      const text = await onNode(lab(), stale, "cibadmin", "--query", "--node", node);
      return /<cib [^>]*>/.exec(text)![0].match(/epoch="\d+"|num_updates="\d+"/g);
    };
    assert.notDeepEqual(await versionOn(stale), await versionOn(controller));
    succeeded(await project.up());
    assert.equal((await statuses(lab(), controller)).get("plain")?.role, "Started");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab(), controller), before);
  });

  test("another host applies the change when the first one is disconnected during staging", async (t) => {
    const [first, second] = lab().nodes.map(({ name }) => name);
    const project = await makeProject(t, lab(), { program, env: { PACEMAKER_DEBUG: "1" } });
    // Delay crm_diff, so that the node is still staging when it is disconnected.
    const slow = `touch /run/staging; sleep 20; exec /usr/sbin/crm_diff.real "$@"`;
    await onNode(
      lab(),
      first!,
      "/bin/sh",
      "-ec",
      `cd /usr/sbin; mv crm_diff crm_diff.real; printf '#!/bin/sh\n%s\n' '${slow}' >crm_diff; chmod 755 crm_diff`,
    );
    t.after(() =>
      onNode(lab(), first!, "/bin/sh", "-ec", "cd /usr/sbin; mv crm_diff.real crm_diff; rm -f /run/staging"),
    );
    const run = project.up();
    await during(run, "staging begins", () => onNode(lab(), first!, "ls", "/run/staging"));
    await cutNode(lab(), first!);
    const up = succeeded(await run);
    // Staging must have completed on another host, and not on the first.
    const [lost, ...others] = lab().hosts;
    const staged = (host: string) => new RegExp(`pacemaker: ${host}:22 [\\d.]+ s, exit 0: /bin/sh -s`);
    assert.doesNotMatch(up.output, staged(lost!));
    assert.match(up.output, staged(`(${others.join("|")})`));
    assert.equal((await statuses(lab(), second!)).get("plain")?.role, "Started");
  });
});
