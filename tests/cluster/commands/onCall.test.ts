import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { inNamespace } from "../../../lab";
import {
  eventually,
  makeProject,
  oneSuite,
  onLab,
  onNode,
  smtpStack,
  statuses,
  succeeded,
} from "../../../harness/cluster";
import { dummy, meta, modify } from "../life/causes";
import { ours, oursIn } from "../../../harness/commands/command";

/** Beside the stack that runs: one that is disabled, one that is banned from every node, and one that cannot start. */
const stoppedResources = `<resources>
  ${dummy("off", meta("off", "target-role", "Stopped"))}${dummy("banned")}
  <primitive id="broken" class="systemd" type="no-such-service"/>
</resources><constraints>
  ${["1", "2", "3"].map((n) => `<rsc_location id="ban-${n}" rsc="banned" node="node-0${n}" score="-INFINITY"/>`).join("")}
  <rsc_order id="mail-first" first="smtp-stack" then="off"/>
</constraints>`;

onLab(oneSuite("trixie"), "the diagnostic commands", (lab) => {
  test("explain and status show which resources run, and why the others do not", async (t) => {
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    succeeded(await project.up());
    const first = await smtpStack.serves(lab());

    await modify(lab(), stoppedResources);
    await onNode(lab(), first, "pcs", "node", "standby", first);
    await eventually(
      "the stack to move, and broken to have failed",
      async () => {
        const now = await statuses(lab());
        const { role, nodes } = now.get("smtp_service")!;
        const hasMoved = role === "Started" && nodes[0] !== first;
        return (hasMoved && now.get("broken")?.role === "Stopped") || undefined;
      },
      120,
    );
    const second = await smtpStack.serves(lab());

    const explained = await ours(lab(), ["explain"]);
    assert.equal(explained.code, 1, explained.stderr);
    for (const text of [
      "off does not run:\n  - off is disabled by an operator (target-role=Stopped)\n        pcs resource enable off\n",
      "  - banned is banned from node-02 by the constraint ban-2\n        pcs constraint delete ban-2\n",
      "broken does not run:\n  - broken failed to ",
      `All other resources run: smtp-stack on ${second}.\n`,
      `  - ${first} is in standby\n        pcs node unstandby ${first}\n`,
    ])
      assert.ok(explained.stdout.includes(text), `${text}\nin\n${explained.stdout}`);

    const unknown = await ours(lab(), ["explain", "nothing"]);
    assert.equal(unknown.code, 2);
    assert.match(unknown.stderr, /the cluster has no resource "nothing"; it has smtp-stack, /);

    // What others change is compared with the stack's state, in its folder.
    await onNode(lab(), second, "pcs", "resource", "update", "smtp_ip", "op", "monitor", "interval=45s");
    const shown = await oursIn(project, ["status"]);
    assert.equal(shown.code, 0, shown.stderr);
    for (const pattern of [
      /^2 of 3 nodes ready, quorate, controller node-0\d +\d\d:\d\d:\d\d$/m,
      new RegExp(`^!  ${first}  in standby$`, "m"),
      new RegExp(`^     smtp_ip +${second} +${lab().floatingAddress}$`, "m"),
      /^! {2}off +- +stopped: disabled by an operator/m,
      new RegExp(`^   \\d\\d:\\d\\d:\\d\\d  smtp-stack  ${first} > ${second} +\\d+ s  ${first} is in standby$`, "m"),
      /^ {2}- smtp_ip: monitorInterval is "45s", but the program declares "30s"$/m,
      /^Mail queues: node-01 empty, node-02 empty, node-03 empty$/m,
    ])
      assert.match(shown.stdout, pattern);
    for (const line of shown.stdout.split("\n")) assert.ok(line.length <= 80, line);
  });

  test("status --watch redraws the screen until it is interrupted", async () => {
    const { hosts, privateKeyPath, knownHostsPath, namespace } = lab();
    const command = [
      process.execPath,
      join(__dirname, "../../../bin/pulumi-pacemaker.js"),
      "status",
      "--watch",
      ...hosts.flatMap((host) => ["--host", host]),
      "--identity",
      privateKeyPath,
      "--known-hosts",
      knownHostsPath,
    ].join(" ");
    const [program = "", ...argv] = inNamespace(namespace, [
      "script",
      "--quiet",
      "--return",
      "--command",
      command,
      "/dev/null",
    ]);
    const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
    let seen = "";
    child.stdout.setEncoding("utf8").on("data", (text) => (seen += text));
    const closed = once(child, "close");
    await eventually(
      "three frames",
      () => seen.split("nodes ready, quorate").length > 3 || undefined,
      // As a terminal passes Ctrl-C on.
    ).finally(() => child.stdin.write("\x03"));
    await closed;
    assert.match(seen, /The cluster has no resources/);
  });
});
