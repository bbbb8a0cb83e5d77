/** Both ways to install the package, each done by npm in a project outside the checkout, and an upgrade. */
import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import manifest from "../../package.json";
import { fingerprints, gitUrl, install, run, tarball } from "../../harness/install";
import {
  configuration,
  copyModules,
  freshLab,
  makeProject,
  nothingChanged,
  oneSuite,
  smtpStack,
  succeeded,
  type Project,
} from "../../harness/cluster";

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

/** A user's package of components, which finds ours by its name. */
const mailPackage = `
const pulumi = require("@pulumi/pulumi");
const pacemaker = require("pulumi-pacemaker");
exports.Mail = class Mail extends pulumi.ComponentResource {
  constructor(name, args, options) {
    super("example:index:Mail", name, {}, options);
    this.registerOutputs({ endpoint: new pacemaker.SmtpStack(name, args, { parent: this }).endpoint });
  }
};
`;

const mailProgram = (monitorInterval: string) =>
  `new (require("@example/mail").Mail)("smtp", { connection, ip, cidrNetmask, monitorInterval: "${monitorInterval}", healthCheck: false, autoDrain: false });`;

/** Adds the user's package to the node_modules in a folder, and returns the path of that node_modules. */
function withMailPackage(folder: string): string {
  const mail = join(folder, "node_modules/@example/mail");
  mkdirSync(mail, { recursive: true });
  writeFileSync(join(mail, "index.js"), mailPackage);
  return join(folder, "node_modules");
}

/** Creates a folder with a copy of the package in which every module is edited, and whose provider prints a line. */
function laterRelease(): string {
  const folder = mkdtempSync(join(root, "later-"));
  const dist = join(copyModules(folder), "dist");
  for (const file of readdirSync(dist, { recursive: true, encoding: "utf8" }))
    if (file.endsWith(".js")) appendFileSync(join(dist, file), "\n// a later release\n");
  appendFileSync(join(dist, "provider.js"), `process.stderr.write("the later release runs\\n");\n`);
  return folder;
}

/** The `__provider` input of each resource in the state. */
async function providerTexts(project: Project): Promise<unknown[]> {
  return (await project.resources())
    .filter(({ type }) => type.startsWith("pulumi-nodejs:dynamic/"))
    .sort((a, b) => (a.urn < b.urn ? -1 : 1))
    .map(({ inputs }) => inputs?.__provider);
}

test("one state passes from the git install to the tarball and to a later release", async (t) => {
  const lab = await freshLab(t, oneSuite("trixie"));
  const [fromGit, fromTarball] = installs;
  const clean = await configuration(lab);
  const project = await makeProject(t, lab, {
    program: mailProgram("30s"),
    nodeModules: withMailPackage(fromGit.folder),
  });

  for (const { kind, folder } of installs)
    await t.test(`installed from ${kind}: Pulumi loads the plugin`, async () => {
      const plugin = join(packageIn(folder), "pulumi-resource-pacemaker");
      const { stdout } = succeeded(await project.pulumi(["package", "get-schema", plugin]));
      const schema = JSON.parse(stdout) as { version: string; resources: object };
      assert.equal(schema.version, manifest.version);
      assert.ok("pacemaker:index:SmtpStack" in schema.resources);
    });

  let texts: unknown[] = [];
  await t.test("installed from a git URL: an SmtpStack in a user's component comes up and greets", async () => {
    succeeded(await project.up());
    await smtpStack.serves(lab);
    texts = await providerTexts(project);
    assert.equal(texts.length, 3);
    for (const text of texts) {
      // An encrypted value would be an object.
      assert.ok(typeof text === "string" && text.length < 1024, JSON.stringify(text));
      assert.doesNotMatch(text, /PRIVATE KEY|192\.0\.2\./);
    }
  });

  await t.test("installed from the tarball: only what the program changes is updated", async () => {
    project.useModules(withMailPackage(fromTarball.folder));
    project.writeProgram(mailProgram("20s"));
    const { steps } = succeeded(await project.up());
    assert.deepEqual(steps.filter((step) => !step.startsWith("same ")).sort(), [
      "update smtp_ip",
      "update smtp_service",
    ]);
    await smtpStack.serves(lab);
    assert.deepEqual(await providerTexts(project), texts);
  });

  await t.test("a later release changes nothing, and its code runs the destroy", async () => {
    project.useModules(withMailPackage(laterRelease()));
    assert.match(nothingChanged(await project.up(["--expect-no-changes"])).output, /the later release runs/);
    assert.deepEqual(await providerTexts(project), texts);
    assert.match(succeeded(await project.destroy()).output, /the later release runs/);
    await smtpStack.isGone(lab, clean);
  });
});
