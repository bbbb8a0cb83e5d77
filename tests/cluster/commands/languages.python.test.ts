/** Follows the section "Python" of languages.md, with the generated SDK and the `pulumi` package of PyPI. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import {
  configuration,
  configuredConnection,
  epoch,
  nothingChanged,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { makeYamlProject, pluginFolder } from "../../../harness/cluster/yaml";
import { blockOf } from "../../../harness/commands/manual";
import { pathWith } from "../../../harness/pulumiCli";
import { ensureLanguages, ensurePythonHost } from "../../../harness/pulumiCli/languages";
import { run } from "../../../lab/command";
import { read } from "../../docs/pages";

const page = "docs/getting-started/languages.md";

const withPlugin = (text: string): string =>
  text.replaceAll("/opt/pacemaker/node_modules/pulumi-pacemaker", pluginFolder());

const listingsIn = (language: string): string[] =>
  [...read(page).matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "gms"))].map(([, text]) => text!);

onFileCluster(oneSuite("bookworm"), "a program in Python", (lab) => {
  test("creates an SmtpStack, changes nothing in a second update, and destroys it", async (t) => {
    const empty = await configuration(lab());
    const project = await makeYamlProject(t, lab(), "mail", { resources: {} });
    const { dir, env } = project;
    const [yamlProject = "", runtime = ""] = listingsIn("yaml");
    const writeProject = (text: string): void => writeFileSync(join(dir, "Pulumi.yaml"), withPlugin(text));
    writeProject(yamlProject);

    // The lab has no route to PyPI, so these commands run outside of it, with the user's settings of pip.
    const { generators } = await ensureLanguages(console.log);
    await run(["sh", "-ec", `cd "$0"\n${withPlugin(blockOf(page, "Python"))}`, dir], {
      env: { ...env, ...process.env, PULUMI_HOME: env.PULUMI_HOME, PATH: pathWith(generators, env.PATH) },
      timeoutMs: 900_000,
    });
    writeProject(yamlProject.slice(0, yamlProject.indexOf("runtime:")) + runtime);
    const exported = 'import pulumi\npulumi.export("address", smtp.address)\n';
    // No Postfix runs on the file-backed cluster, so no port can be checked.
    const program = listingsIn("python")[0]!.replace("cidr_netmask=24", "$&, listening_ports=[]");
    writeFileSync(join(dir, "__main__.py"), program + exported);
    env.PATH = [await ensurePythonHost(console.log), join(dir, "venv/bin"), env.PATH].join(delimiter);
    const { plain, secret } = configuredConnection(lab());
    await project.configure(plain, secret);

    succeeded(await project.up());
    assert.match(await whereAre(lab(), ["smtp_ip", "smtp_service"]), /^node-0\d$/);
    assert.match(await configuration(lab()), /cidr_netmask.*24/);
    assert.deepEqual(await project.outputs(), { address: "192.0.2.25/24" });
    assert.doesNotMatch(await project.exportText(), /PRIVATE KEY/);

    const version = await epoch(lab());
    nothingChanged(await project.up(["--expect-no-changes"]));
    assert.equal(await epoch(lab()), version);

    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), empty);
  });
});
