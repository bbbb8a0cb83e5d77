/** What `pulumi stack export` shows of secrets that the program has not marked. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  epoch,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  onFileCluster,
  succeeded,
  type Project,
} from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { revealExportedSecrets } from "../../../provider/src/cli/connection";
import { assertUpToDate, declare, deploy, dummy, previewOf } from "./helpers";

const program = (relayhost: string): string =>
  [
    declare(
      "PostfixConfiguration",
      "settings",
      `trial: false, main: { relayhost: "${relayhost}", smtp_sasl_password_maps: "static:u:canary-1" }`,
    ),
    dummy("plain", `options: { passwd: "canary-2", fake: "readable" }`),
    dummy("late", `options: plain.resourceId.apply((id) => ({ fake: "https://" + id + ":canary-3@example.org/" }))`),
    dummy("whole", `options: pulumi.secret({ passwd: "canary-4" })`),
    declare("Alert", "notify", { path: "/bin/true", recipients: [{ value: "https://hooks.example.org/canary-5" }] }),
    declare("NodeAttributes", "two", { node: "node-02", attributes: { bmc_pw: "canary-6" } }),
    `exports.lengths = [plain.options.passwd, whole.options.passwd, notify.recipients[0].value].map((one) =>
      pulumi.unsecret(one.apply((text) => text.length)));`,
  ].join("\n");

const shown = async (project: Project): Promise<string[]> =>
  [...new Set((await project.exportText()).match(/canary-\d/g))].sort();

/** Rewrites the state as version 0.7.0 wrote it, which encrypted only what the program or a class had marked. */
async function storeInPlainText(project: Project): Promise<void> {
  const state = JSON.parse(await project.exportText(true)) as {
    deployment: { resources: { urn: string; inputs?: Record<string, unknown>; outputs?: Record<string, unknown> }[] };
  };
  for (const { inputs = {}, outputs = {} } of state.deployment.resources) {
    for (const name of (outputs.__encrypted ?? []) as string[])
      for (const values of [inputs, outputs]) values[name] = revealExportedSecrets(values[name]);
    delete outputs.__encrypted;
  }
  const file = join(project.dir, "state.json");
  writeFileSync(file, JSON.stringify(state));
  succeeded(await project.pulumi(["stack", "import", "--stack", "test", "--file", file]));
}

onFileCluster(oneSuite("trixie"), "secrets that the program does not mark", (lab) => {
  test("are encrypted in a new state, and in an old one after one update", async (t) => {
    await onEveryNode(lab(), "cp -a /etc/postfix /run/postfix.kept");
    t.after(() =>
      onEveryNode(lab(), "rm -rf /etc/postfix /var/lib/pulumi-pacemaker-files; mv /run/postfix.kept /etc/postfix"),
    );
    const project = await makeProject(t, lab(), { program: "", ownProcesses: true });
    const { output } = await deploy(project, program("[one.example.org]"), ["--diff"]);
    assert.doesNotMatch(output, /canary-/);
    assert.deepEqual(await shown(project), []);
    assert.deepEqual(await project.outputs(), { lengths: [8, 8, 34] });

    await storeInPlainText(project);
    assert.deepEqual(await shown(project), ["canary-1", "canary-2", "canary-3", "canary-5", "canary-6"]);
    const activity = async () => [await epoch(lab()), await onEveryNode(lab(), "stat -c '%i %z' /etc/postfix/main.cf")];
    const before = await activity();
    const { stdout, stderr } = await oursIn(project, ["preview"]);
    assert.doesNotMatch(stdout, /canary-|restarts on|~ /, stderr);
    succeeded(await project.up());
    assert.deepEqual(await shown(project), []);
    assert.deepEqual(await activity(), before);

    nothingChanged(await project.up());
    await assertUpToDate(project);
    assert.deepEqual(await shown(project), []);
    const diff = await previewOf(project, program("[two.example.org]"), ["--diff"]);
    assert.match(diff, /relayhost *: "\[one.example.org\]" => "\[two.example.org\]"/);
    assert.doesNotMatch(diff, /canary-/);
  });
});
