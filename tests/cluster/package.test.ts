/** Both ways to install the package, each done by npm in a project outside the checkout. */
import assert from "node:assert/strict";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import manifest from "../../package.json";
import { fingerprints, gitUrl, install, run, tarball } from "../package/install";
import { configuration, makeProject, onLab, smtpStack, succeeded } from "./harness";

const root = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-test-install-")));
after(() => rmSync(root, { recursive: true, force: true }));

const installs = [
  { kind: "a git URL", source: gitUrl, folder: join(root, "git") },
  { kind: "the tarball", source: tarball, folder: join(root, "tarball") },
] as const;

const packageIn = (folder: string) => join(folder, "node_modules/pulumi-pacemaker");

before(async () => {
  // Both must have ended before a failure removes their folders.
  const results = await Promise.allSettled(
    installs.map(async ({ source, folder }) => install(folder, await source(root))),
  );
  for (const result of results) if (result.status === "rejected") throw result.reason;
});

test("a git URL and the tarball install the same files with the same modes", () => {
  const [fromGit, fromTarball] = installs;
  const files = fingerprints(packageIn(fromGit.folder));
  assert.ok("dist/index.js" in files);
  assert.deepEqual(files, fingerprints(packageIn(fromTarball.folder)));
});

for (const { kind, folder } of installs)
  test(`installed from ${kind}: the library, the provider and the command load`, async () => {
    const loaded = await run(
      folder,
      process.execPath,
      "--print",
      `JSON.stringify([
        require.resolve("pulumi-pacemaker"),
        typeof require("pulumi-pacemaker").SmtpStack,
        typeof require("pulumi-pacemaker/provider").floatingIp.create,
      ])`,
    );
    assert.deepEqual(JSON.parse(loaded), [join(packageIn(folder), "dist/index.js"), "function", "function"]);
    const command = join(folder, "node_modules/.bin/pulumi-pacemaker");
    assert.match(await run(folder, command, "--help"), /^Usage: pulumi-pacemaker /m);
  });

onLab("trixie", "the installed package", (lab) => {
  for (const { kind, folder } of installs)
    test(`installed from ${kind}: Pulumi loads the plugin, and an SmtpStack comes up, greets and is destroyed`, async (t) => {
      const clean = await configuration(lab());
      const project = await makeProject(t, lab(), {
        program: smtpStack.program,
        nodeModules: join(folder, "node_modules"),
      });

      const plugin = join(packageIn(folder), "pulumi-resource-pacemaker");
      const { stdout } = succeeded(await project.pulumi(["package", "get-schema", plugin]));
      const schema = JSON.parse(stdout) as { version: string; resources: object };
      assert.equal(schema.version, manifest.version);
      assert.ok("pacemaker:index:SmtpStack" in schema.resources);

      succeeded(await project.up());
      await smtpStack.serves(lab());
      succeeded(await project.destroy());
      await smtpStack.isGone(lab(), clean);
    });
});
