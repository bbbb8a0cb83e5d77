/** The programs of the repository find the package in the checkout itself, where it is not installed. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../lab";
import { REPO } from "../../harness/places";
import { configuredConnection, freshMachines, makeProject, oneSuite, onLab, succeeded } from "../../harness/cluster";

const suite = oneSuite("bookworm");

async function previewIn(t: TestContext, lab: Lab, path: string) {
  const folder = join(REPO, path);
  // The copy of the project holds the configuration, so nothing is written into the checkout.
  const project = await makeProject(t, lab, { program: { folder } });
  const { plain, secret } = configuredConnection(lab);
  await project.configure({ ip: lab.floatingAddress, ...plain }, secret);
  const config = join(project.dir, "Pulumi.test.yaml");
  return succeeded(await project.preview(["--cwd", folder, "--config-file", config]));
}

onLab(suite, "a program in the checkout", (lab) => {
  test("pulumi preview runs in examples/smtp-stack", async (t) => {
    const { steps, output } = await previewIn(t, lab(), "examples/smtp-stack");
    assert.ok(steps.includes("create smtp_ip"), output);
  });
});

test(`pulumi preview runs at the top of the checkout, for two machines without a cluster (${suite})`, async (t) => {
  const { steps, output } = await previewIn(t, await freshMachines(t, suite, "installed", 2), ".");
  for (const step of ["create mail", "create mail-smtp_ip"]) assert.ok(steps.includes(step), output);
});
