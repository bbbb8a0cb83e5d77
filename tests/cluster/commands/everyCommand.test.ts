/** Each command of `pulumi-pacemaker` once, on one SmtpStack. The other files of this folder and of ../postfix go deeper. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  configuration,
  configuredConnection,
  freshLab,
  makeProject,
  oneSuite,
  onNode,
  smtpStack,
  succeeded,
} from "../../../harness/cluster";
import { runInLab } from "../../../harness/cluster/pulumi";
import { oursIn, remarksOn } from "../../../harness/commands/command";

test("each command works in the folder of a project", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));
  // The cluster's own drain would take the message that "queues" is to find.
  const program = `new pacemaker.SmtpStack("smtp", { ip, cidrNetmask, healthCheck: false, autoDrain: false });`;
  const project = await makeProject(t, lab, { program });
  const { plain, secret } = configuredConnection(lab);
  const withoutHostKeys = Object.entries(plain).filter(([path]) => !path.includes("hostKeys"));
  await project.configure(Object.fromEntries(withoutHostKeys), secret);
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await oursIn(project, args);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  const tested: string[] = [];
  const command = (name: string, check: () => Promise<void>) => {
    tested.push(name);
    return t.test(name, check);
  };
  const empty = await configuration(lab);

  await command("host-keys", async () => {
    const printed = await run("host-keys", ...lab.hosts);
    for (const key of Object.values(lab.hostKeys)) assert.ok(printed.includes(key), printed);
    // All later commands connect with the keys that the printed commands store.
    const script = printed.replace(/^[^#]*\n(?=#)/, "");
    succeeded(await runInLab(lab, ["sh", "-ec", script], { cwd: project.dir, env: project.env, timeoutSeconds: 120 }));
  });
  await command("preview", async () => {
    const printed = await run("preview");
    assert.match(printed, /smtp_ip +created; starts on node-0\d/);
    assert.match(printed, /smtp_service +created; starts on node-0\d/);
    assert.equal(await configuration(lab), empty);
  });

  succeeded(await project.up());
  const node = await smtpStack.serves(lab);
  const configured = await configuration(lab);

  await command("status", async () => {
    const printed = await run("status");
    assert.match(printed, new RegExp(`smtp-stack.*${node}`));
    assert.ok(printed.includes(lab.floatingAddress), printed);
  });
  const allWell =
    `Mail is taken at ${lab.floatingAddress} on ${node}.\nMail leaves.\n` +
    `Mail queues: node-01 empty, node-02 empty, node-03 empty\n\nAll is well: smtp-stack on ${node}.\n`;
  await command("explain", async () => {
    assert.equal(await run("explain"), allWell);
  });
  await t.test("explain and status ask another node if the disks of the first one are full", async (t) => {
    const first = lab.nodes[0]!.name;
    const folders = "/var/lib/pacemaker/cib /var/tmp /tmp";
    const fill = `for one in ${folders}; do mount -t tmpfs -o size=4k full $one; head -c 4096 /dev/zero >$one/full; done`;
    await onNode(lab, first, "/bin/sh", "-ec", fill);
    t.after(() => onNode(lab, first, "/bin/sh", "-ec", `umount --lazy ${folders}`));
    await assert.rejects(onNode(lab, first, "crm_simulate", "--live-check", "--run"));
    assert.equal(await run("explain"), allWell);
    assert.match(await run("explain", "--check"), /^PACEMAKER OK - .* with a standby/);
    assert.match(await run("status"), new RegExp(`smtp-stack.*${node}`));
  });
  await command("graph", async () => {
    await run("graph", "--svg", "cluster.svg");
    const svg = readFileSync(join(project.dir, "cluster.svg"), "utf8");
    assert.ok(svg.includes(`>smtp_ip  ${lab.floatingAddress}<`), svg);
  });
  await command("lint", async () => {
    assert.ok((await remarksOn(project)).includes("no-fencing cluster"));
  });
  await command("adopt", async () => {
    const program = await run("adopt");
    assert.match(program, /new pacemaker\.SmtpStack\(/);
    assert.ok(program.includes(`"${lab.floatingAddress}"`), program);
  });
  await command("queues", async () => {
    const passive = lab.nodes.find(({ name }) => name !== node)!.name;
    const send = "echo 'Subject: queued' | sendmail root@localhost";
    await onNode(lab, passive, "/bin/sh", "-ec", send);
    assert.match(await run("queues"), new RegExp(`^${passive} +stopped +0 +0 +0 +1 `, "m"));
    assert.equal(await run("queues", "--drain", passive), `${passive}: 1 delivered, 0 left.\n`);
  });
  const passive = lab.nodes.find(({ name }) => name !== node)!.name;
  await command("trace", async () => {
    const drained = new RegExp(`: sent\\n  ${passive}, queue id .*\\n.*picked up from the local user 0`);
    assert.match(await run("trace", "--to", "root@localhost"), drained);
  });
  await command("standby", async () => {
    assert.match(await run("standby", passive), new RegExp(`takes mail on ${node}.*${passive} is in standby`, "s"));
  });
  await command("unstandby", async () => {
    assert.match(await run("unstandby", passive), new RegExp(`${passive} is back. It could take over`));
  });
  await command("drill", async () => {
    const { from, to } = JSON.parse(await run("drill", "--json"));
    assert.equal(from, node);
    assert.notEqual(to, node);
    await smtpStack.serves(lab);
    assert.equal(await configuration(lab), configured);
  });

  const usage = (await run("--help")).split("\n\n")[0]!;
  const offered = [...usage.matchAll(/pulumi-pacemaker ([a-z-]+)/g)];
  assert.deepEqual(offered.map(([, name]) => name).sort(), tested.sort());
});
