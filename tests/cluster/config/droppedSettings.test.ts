/** What previews and updates say of the settings and files that a program drops, and the nodes keep. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, oneSuite, onEveryNode, onFileCluster, succeeded } from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { everywhere, program, tls } from "../../../harness/postfix/stack";
import { declare, deploy, previewOf } from "./helpers";

const stack = (postfix?: object) => program({ listeningPorts: [], postfix: postfix && { ...postfix, trial: false } });
const files = (...names: string[]) =>
  declare("SynchronizedFiles", "notes", {
    files: Object.fromEntries(names.map((name) => [`/etc/postfix/${name}`, { content: "canary-note\n" }])),
  });

onFileCluster(oneSuite("trixie"), "dropped settings", (lab) => {
  test("are named by each preview and by the update, and the advice removes them", async (t) => {
    await onEveryNode(lab(), "cp -a /etc/postfix /run/postfix.kept");
    t.after(() =>
      onEveryNode(lab(), "rm -rf /etc/postfix /var/lib/pulumi-pacemaker-files; mv /run/postfix.kept /etc/postfix"),
    );
    const project = await makeProject(t, lab(), { program: "" });
    const newer = {
      main: { biff: false, smtpd_client_restrictions: "check_client_access texthash:/etc/postfix/blocked" },
      master: { "slow/unix": "- - y - 1 smtp -o smtp_helo_name=canary.example.org" },
      maps: { blocked: { content: "203.0.113.9 REJECT canary-reason\n", type: "texthash" } },
      tls,
    };
    await deploy(project, stack(newer) + files("kept", "dropped"));

    const older = stack({ main: { biff: false } }) + files("kept");
    const outputs = [await previewOf(project, older), (await oursIn(project, ["preview"])).stdout];
    outputs.push((await deploy(project, older)).output);
    for (const output of outputs) {
      assert.match(
        output,
        /main: \{ smtpd_tls_key_file: null, smtpd_tls_cert_file: null, smtpd_client_restrictions: null \}/,
      );
      assert.match(output, /master: \{ "slow\/unix": null \}/);
      assert.match(output, /\/etc\/postfix\/blocked, \/etc\/postfix\/smtpd-key.pem, \/etc\/postfix\/smtpd-cert.pem/);
      assert.match(output, /stay on the nodes: \/etc\/postfix\/dropped\./);
      assert.doesNotMatch(output, /canary|PRIVATE KEY|biff/);
    }

    const look = () =>
      onEveryNode(lab(), "cat /etc/postfix/m*.cf | grep -Ec '^(smtpd_client_restrictions|slow) ' || :");
    assert.deepEqual(await look(), everywhere(lab(), "2\n"));
    const advised = { main: { biff: false, smtpd_client_restrictions: null }, master: { "slow/unix": null } };
    assert.doesNotMatch((await deploy(project, stack(advised) + files("kept"))).output, /no longer declares/);
    assert.deepEqual(await look(), everywhere(lab(), "0\n"));

    // Pulumi's own preview does not tell a provider of a delete.
    project.writeProgram(stack() + files("kept"));
    assert.match((await oursIn(project, ["preview"])).stdout, /main: \{ biff: null \}/);
    assert.match(succeeded(await project.up()).output, /main: \{ biff: null \}/);
    assert.doesNotMatch(succeeded(await project.destroy()).output, /no longer declares/);
  });
});
