/** Follows "On your cluster" on fresh nodes whose Postfix has RHEL's habits, and has never run. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  onEveryNode,
  smtpStack,
  succeeded,
} from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { checkLine } from "../../harness/commands/command";
import { blockOf, onAdminHost } from "../../harness/commands/manual";
import { handIn, otherNodes, program, sh } from "../../harness/postfix/stack";
import { labDown, labUp, startNode, stopNode } from "../../lab";
import { read } from "../docs/pages";

const page = "docs/postfix/stack.md";

const coldProgram = /```typescript\n(.*?)```/s.exec(read(page))![1]!;

test("the manual leads from fresh nodes with RHEL's habits to a failover", async (t) => {
  const name = testLabName("rhel");
  await labDown(name);
  t.after(() => labDown(name));
  const lab = await labUp({ name, suite: "trixie", variant: "rhel", nodes: 2 }, console.log);
  const project = await makeProject(t, lab, { program: coldProgram, language: "typescript" });
  // The lab has two nodes, and the page names three.
  const connect = blockOf(page, "On your cluster", 1).replace(/^.*hosts\[2\].*\n/m, "");
  await onAdminHost(
    project,
    `mkdir ~/.ssh; cp ${lab.privateKeyPath} ~/.ssh/id_ed25519; cp ${lab.knownHostsPath} ~/.ssh/known_hosts\n${connect}`,
  );
  const isOk = () =>
    eventually(
      "the check to say OK",
      async () => {
        const line = await checkLine(lab);
        assert.match(line, /^0 PACEMAKER OK - .*, with a standby$/);
        return line;
      },
      90,
    );

  await t.test("a Postfix that listens only at localhost is refused before anything is created", async () => {
    const before = await configuration(lab);
    failedWith(
      await project.pulumi(["up", "--yes"]),
      /inet_interfaces is "localhost", which does not include 192\.0\.2\.25/,
    );
    assert.equal(await configuration(lab), before);
  });

  for (const standby of ["cold", "hot"])
    await t.test(`the preview accepts the setting and the manual's service in the program (${standby})`, async (t) => {
      const [, submission] = /"submission\/inet": "(.*?)"/.exec(read("docs/postfix/configuration.md"))!;
      const postfix = { main: { inet_interfaces: "all" }, master: { "submission/inet": submission } };
      const declaring = await makeProject(t, lab, { program: program({ standby, postfix }) });
      assert.doesNotMatch(succeeded(await declaring.preview()).output, /aliases|inet_interfaces is|jail|differs/);
    });

  await onEveryNode(lab, blockOf(page, "On your cluster", 0));
  await onAdminHost(project, blockOf(page, "On your cluster", 2));
  const active = await smtpStack.serves(lab);
  const standby = otherNodes(lab, active)[0]!;

  await t.test("the node on which Postfix has never run counts as a standby, and logs no error", async () => {
    await isOk();
    assert.equal(await sh(lab, standby, "ls /etc/aliases*"), "/etc/aliases\n");
    assert.doesNotMatch(await sh(lab, standby, "journalctl --output=cat"), /fatal: .*aliases/);
  });

  await t.test("root's mail on that node is delivered", async () => {
    const messageId = await handIn(lab, standby, "root");
    const found = await eventually(
      "the message in root's mailbox",
      () => sh(lab, standby, `grep -F '${messageId}' /var/mail/*`),
      120,
    );
    assert.ok(found.includes(`Message-ID: ${messageId}`), found);
  });

  await t.test("the other node takes over after a power cut, and the check says OK again", async () => {
    // The drain has built the aliases. Without them, the takeover is the one of a fresh node.
    await sh(lab, standby, "rm -f /etc/aliases.db");
    await stopNode(lab, active);
    assert.equal(await eventually("the stack to serve", () => smtpStack.serves(lab, standby), 120), standby);
    await startNode(lab, active);
    await isOk();
  });
});
