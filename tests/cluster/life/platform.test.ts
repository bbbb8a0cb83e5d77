/** The cold program while its name, its addresses and its keys change. The subtests build on each other. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  failedWith,
  freshLab,
  labConnection,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  onNode,
  smtpStack,
  succeeded,
  type LabConnection,
} from "../../../harness/cluster";
import { replaceAccess, replaceAddresses, replaceKey, revokeKey } from "../../../harness/cluster/access";
import { runInLab } from "../../../harness/cluster/pulumi";
import { oursIn } from "../../../harness/commands/command";

const program = (name: string, more = "") =>
  `new pacemaker.SmtpStack("${name}", { ip, cidrNetmask, healthCheck: { acceptsMail: true }, ${more} });`;

test("a stack in the hands of a platform team", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));
  t.after(() => revokeKey(lab));
  // Only a provider process of its own gets the stack's present configuration.
  const project = await makeProject(t, lab, { program: program("smtp"), ownProcesses: true });
  let connection = labConnection(lab);
  async function configure(change: Partial<LabConnection>) {
    connection = { ...connection, ...change };
    await project.configure({}, { "pacemaker:connection": JSON.stringify(connection) });
  }
  await configure({});

  await t.test("its preview is short, predicts every part, and has no warning", async () => {
    const { output } = succeeded(await project.preview(["--diff"]));
    assert.doesNotMatch(output, /warning|cannot be predicted|refused|\.py\b|^.{300}/m);
    assert.match(output, /expected: smtp_check: is new, and starts/);
  });

  succeeded(await project.up());
  const active = await smtpStack.serves(lab);
  const postfix = () => onNode(lab, active, "pidof", "master");
  const pid = await postfix();

  await t.test("a rename with other addresses and another key deletes nothing", async () => {
    await configure(await replaceAccess(lab, 0));
    project.writeProgram(program("mail", `idPrefix: "smtp", maxDisruption: "none"`));
    const gate = await oursIn(project, ["preview"]);
    assert.equal(gate.code, 0, gate.stdout + gate.stderr);
    assert.doesNotMatch(gate.stdout + gate.stderr, /another cluster|does not cover/);
    succeeded(await project.up());
    assert.equal(await smtpStack.serves(lab), active);
    assert.equal(await postfix(), pid);
  });

  await t.test("after a rotation of the key, up --refresh disables a unit that was enabled again", async () => {
    await onEveryNode(lab, "SYSTEMCTL_SKIP_SYSV=1 systemctl enable postfix");
    await configure({ privateKey: await replaceKey(lab) });
    const { output } = succeeded(await project.up(["--refresh"]));
    for (const { name } of lab.nodes) assert.ok(output.includes(`postfix.service is enabled on ${name}`), output);
    await smtpStack.unitsAreOff(lab, [active]);
    assert.equal(await postfix(), pid);
  });

  await t.test("after a rotation of the host keys, a refresh uses the configured ones", async (t) => {
    const file = "/etc/ssh/ssh_host_ed25519_key";
    t.after(() => onEveryNode(lab, `mv ${file}.old ${file}; mv ${file}.pub.old ${file}.pub; systemctl restart ssh`));
    const keys = await onEveryNode(
      lab,
      `mv ${file} ${file}.old; mv ${file}.pub ${file}.pub.old
      ssh-keygen -q -t ed25519 -N '' -f ${file}; systemctl restart ssh; cat ${file}.pub`,
    );
    const pins = lab.nodes.map(({ name }, index) => [connection.hosts[index]!, keys[name]!.trim()] as const);
    await configure({ hostKeys: Object.fromEntries(pins) });
    nothingChanged(await project.refresh());
  });

  await t.test("if the machines are gone, destroy prints one error with a command that works", async () => {
    await replaceAddresses(lab, 1);
    const { diagnostics } = failedWith(await project.destroy(), "gone for good");
    const messages = diagnostics.map(({ message }) => message).join("\n");
    const commands = messages.match(/PACEMAKER_FORGET_HOSTS=.*/g) ?? [];
    assert.equal(commands.length, 1, messages);
    succeeded(
      await runInLab(lab, ["sh", "-c", commands[0]!], { cwd: project.dir, env: project.env, timeoutSeconds: 120 }),
    );
    assert.deepEqual(await project.resources(), []);
    assert.equal(await postfix(), pid);
  });
});
