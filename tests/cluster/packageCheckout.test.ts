/** The programs of the repository find the package in the checkout itself, where it is not installed. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { REPO } from "../../harness/places";
import { configuredConnection, makeProject, oneSuite, onLab, succeeded } from "../../harness/cluster";

onLab(oneSuite("bookworm"), "a program in the checkout", (lab) => {
  for (const path of [".", "examples/smtp-stack"])
    test(`pulumi preview runs in "${path}"`, async (t) => {
      const folder = join(REPO, path);
      // The copy of the project holds the configuration, so nothing is written into the checkout.
      const project = await makeProject(t, lab(), { program: { folder } });
      const { plain, secret } = configuredConnection(lab());
      await project.configure({ ip: lab().floatingAddress, ...plain }, secret);
      const config = join(project.dir, "Pulumi.test.yaml");
      const preview = succeeded(await project.preview(["--cwd", folder, "--config-file", config]));
      assert.ok(preview.steps.includes("create smtp_ip"), preview.output);
    });
});
