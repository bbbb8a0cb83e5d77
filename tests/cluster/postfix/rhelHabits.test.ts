/** The trial and the comparison on a Postfix with RHEL's habits that has never run. No machine boots. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { newInstallation, type Installation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage, variantCommand } from "../../../lab";
import { pythonCommand } from "../../../provider/src/common/python";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import type { TrialFinding } from "../../../provider/src/engine/files/trial";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import { postfixSetupScript, type PostfixSetup } from "../../../provider/src/mail/comparison/model/sync";
import { postfixTrial } from "../../../provider/src/mail/configuration/trial";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

async function newMachine(t: TestContext, name: string): Promise<Installation> {
  const machine = await newInstallation(t, "trixie", name);
  await machine.sh("echo 127.0.0.1 localhost >>/etc/hosts");
  const { code, stderr } = await machine.exec(variantCommand("rhel", name));
  assert.equal(code, 0, stderr);
  return machine;
}

/** Runs the trial on a copy of the configuration, with a further service. */
async function tryOn({ exec, sh }: Installation, service = ""): Promise<{ isRefused: boolean; text: string }> {
  const folder = "/etc/postfix";
  const copy = `/run/copy${folder}`;
  await sh(`rm -rf /run/copy; mkdir -p /run/copy/etc; cp -a ${folder} ${copy}; echo '${service}' >>${copy}/master.cf`);
  const trial = postfixTrial({
    folder,
    paths: [`${folder}/main.cf`, `${folder}/master.cf`],
    pathsOfOthers: [],
    expectation: () => ({ servers: "all", serves: false, seconds: 0, addresses: [] }),
    warn: assert.fail,
  });
  const command = trial.staged({} as FilesNode, false).map((word) => (word === `{${folder}}` ? copy : word));
  const { stdout, stderr } = await exec(command);
  assert.equal(stderr, "");
  const { findings } = JSON.parse(stdout) as { findings: TrialFinding[] };
  return {
    isRefused: findings.some(({ kind }) => trial.refusing.includes(kind)),
    text: findings.flatMap((finding) => [trial.describe(finding), ...finding.lines]).join("\n"),
  };
}

const passed = { isRefused: false, text: "" };

test("the trial builds the aliases for itself, if the start of Postfix would build them", needsRoot, async (t) => {
  const machine = await newMachine(t, "node-01");
  assert.deepEqual(await tryOn(machine), passed);
  assert.equal(await machine.sh("ls /etc/aliases*"), "/etc/aliases\n");

  await machine.sh("rm /usr/libexec/postfix/aliasesdb");
  const { isRefused, text } = await tryOn(machine);
  assert.match(text, /\/etc\/aliases\.db: No such file/);
  assert.ok(isRefused);
});

test("aliases that are not built yet are compared by their source", needsRoot, async (t) => {
  const [started, fresh] = await Promise.all([newMachine(t, "node-01"), newMachine(t, "node-02")]);
  const aliasesDiffer = async (): Promise<boolean> => {
    const setups = [started, fresh].map(async ({ exec }, index) => {
      const { stdout } = await exec(pythonCommand("-"), postfixSetupScript("-"));
      return [`node-0${index + 1}`, JSON.parse(stdout) as PostfixSetup] as const;
    });
    return findSetupDifferences(new Map(await Promise.all(setups))).some(({ subject }) => subject === "/etc/aliases");
  };
  await started.sh("/usr/libexec/postfix/aliasesdb");
  assert.equal(await aliasesDiffer(), false);
  await fresh.sh("echo 'team: root' >>/etc/aliases");
  assert.equal(await aliasesDiffer(), true);
});

test("the trial refuses a new service that would look up names in an empty jail", needsRoot, async (t) => {
  const machine = await newMachine(t, "node-01");
  await machine.sh("newaliases");
  const jailed = "submission inet n - y - - smtpd";
  const refusal = await tryOn(machine, jailed);
  assert.match(refusal.text, /^submission\/inet would resolve no names, .*\n.*chroot/);
  assert.ok(refusal.isRefused);
  assert.deepEqual(await tryOn(machine, "submission inet n - n - - smtpd\nclean unix n - y - 0 cleanup"), passed);

  for (const [fill, file] of [
    ["install /bin/true", "/etc/postfix/chroot-update"],
    ["install -D /etc/hosts", "/var/spool/postfix/etc/resolv.conf"],
  ]) {
    await machine.sh(`${fill} ${file}`);
    assert.deepEqual(await tryOn(machine, jailed), passed, file);
    await machine.sh(`rm ${file}`);
  }

  await machine.sh("postconf -F smtp/unix/chroot=y");
  const warning = await tryOn(machine);
  assert.match(warning.text, /^smtp\/unix resolves no names, as before the change/);
  assert.equal(warning.isRefused, false);
});

test("Debian fills the jail when Postfix starts", needsRoot, async (t) => {
  const machine = await newInstallation(t, "bookworm", "node-01");
  assert.equal(await machine.sh("ls /var/spool/postfix/etc"), "");
  assert.deepEqual(await tryOn(machine, "submission inet n - y - - smtpd"), passed);
});
