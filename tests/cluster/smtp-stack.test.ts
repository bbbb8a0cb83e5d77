/** examples/smtp-stack, with the processes that a user's Pulumi starts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../lab";
import {
  banner,
  bothSuites,
  configuration,
  epoch,
  eventually,
  nothingChanged,
  onNode,
  Sampler,
  smtpStack,
  succeeded,
} from "../../harness/cluster";
import { exampleProject } from "../../harness/examples/life";
import { everywhere, freshLabForChecks, installedFiles, sh, waitForResults } from "../../harness/postfix/stack";

/** Puts the node into standby until another one serves, and returns that one. */
async function failOver(lab: Lab, node: string): Promise<string> {
  await onNode(lab, node, "pcs", "node", "standby", node);
  const other = await eventually(
    "the stack on another node",
    async () => {
      const current = await smtpStack.serves(lab);
      return current === node ? undefined : current;
    },
    120,
  );
  await smtpStack.unitsAreOff(lab, [other]);
  return other;
}

for (const suite of bothSuites("trixie"))
  test(`an SmtpStack from up to destroy (${suite})`, async (t) => {
    const lab = await freshLabForChecks(t, suite);
    const before = await configuration(lab);
    const config = { ip: lab.floatingAddress, cidrNetmask: String(lab.cidrNetmask) };
    const project = await exampleProject(t, lab, { folder: "smtp-stack", config });
    const sampler = await Sampler.start(lab);
    t.after(() => sampler.stop());

    succeeded(await project.up());
    const node = await smtpStack.serves(lab);
    await sampler.seesBoth(node);

    await t.test("up creates the group, runs Postfix on one node only, and exports the endpoint", async () => {
      await smtpStack.unitsAreOff(lab, [node]);
      const status = await onNode(lab, node, "pcs", "status");
      assert.match(status, /Resource Group: smtp-stack:\n.* smtp_ip\s.*Started.*\n.* smtp_service\s.*Started/);
      assert.deepEqual(await project.outputs(), {
        activeNode: node,
        address: `${lab.floatingAddress}/24`,
        endpoint: `${lab.floatingAddress}:25`,
      });
    });

    await t.test("the health check and the drain run, although the program names neither", async () => {
      await waitForResults(lab, { [node]: "passed" });
      for (const clone of ["smtp_check-clone", "smtp_drain-clone"]) {
        const nodes = await sh(lab, node, `crm_resource --quiet --locate --resource ${clone}`);
        assert.deepEqual(
          nodes.trim().split("\n").sort(),
          lab.nodes.map(({ name }) => name),
        );
      }
    });

    await t.test("a second up and a refresh change nothing", async () => {
      const version = await epoch(lab);
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab), version, "the CIB was changed");
    });

    await t.test("another node greets after the active one is put into standby, and keeps the address", async () => {
      const other = await failOver(lab, node);
      await sampler.seesBoth(other);
      assert.match(await banner(lab), new RegExp(`^220 ${other}\\.`));
      await onNode(lab, other, "pcs", "node", "unstandby", node);
      await sh(lab, other, "crm_resource --wait");
      assert.equal(await smtpStack.serves(lab), other);
    });

    await t.test("destroy leaves nothing, and Postfix never ran without its address", async () => {
      succeeded(await project.destroy());
      await sampler.stop();
      await smtpStack.isGone(lab, before, sampler);
      assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
      assert.deepEqual(await project.resources(), []);
    });
  });
