/** Programs and the provider on the other versions of Node.js and of `@pulumi/pulumi` that package.json allows. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathWith } from "../../../scripts/cli";
import { ensureNode, ensureSdk, otherVersions } from "../harness/otherVersions";
import { configuration, makeProject, nothingChanged, onLab, smtpStack, succeeded } from "../harness";
import { copyModules } from "../harness/modules";

onLab("trixie", "an SmtpStack", (lab) => {
  for (const { node, pulumi } of otherVersions)
    test(`is created, refreshed and destroyed with Node.js ${node} and @pulumi/pulumi ${pulumi}`, async (t) => {
      const clean = await configuration(lab());
      const folder = mkdtempSync(join(tmpdir(), "pacemaker-test-modules-"));
      t.after(() => rmSync(folder, { recursive: true, force: true }));
      copyModules(folder);
      const nodeModules = join(folder, "node_modules");
      rmSync(join(nodeModules, "@pulumi"));
      symlinkSync(ensureSdk(pulumi), join(nodeModules, "@pulumi"));
      const project = await makeProject(t, lab(), {
        program: `${smtpStack.program}\nexports.versions = [process.version, require("@pulumi/pulumi/package.json").version];`,
        nodeModules,
      });
      project.env.PATH = pathWith(ensureNode(node), project.env.PATH);
      // Attaching a message to its resource relies on undocumented behaviour of the SDK.
      const { diagnostics } = succeeded(await project.preview());
      const told = diagnostics.find(({ message }) => message.startsWith("expected: smtp_ip: is new"));
      assert.match(told?.urn ?? "", /::smtp_ip$/);
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).versions, [`v${node}`, pulumi]);
      nothingChanged(await project.up(["--expect-no-changes", "--refresh"]));
      succeeded(await project.destroy());
      await smtpStack.isGone(lab(), clean);
    });
});
