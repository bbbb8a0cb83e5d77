/** The main job, with the processes that a user's Pulumi starts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab, Suite } from "../../lab";
import {
  banner,
  configuration,
  epoch,
  eventually,
  freshLab,
  makeProject,
  nothingChanged,
  onNode,
  Sampler,
  smtpStack,
  succeeded,
} from "../../harness/cluster";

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

export function testMainJob(suite: Suite): void {
  test(`an SmtpStack from up to destroy (${suite})`, async (t) => {
    const lab = await freshLab(t, suite);
    const before = await configuration(lab);
    const project = await makeProject(t, lab, { program: smtpStack.program, ownProcesses: true });
    const sampler = await Sampler.start(lab);
    t.after(() => sampler.stop());

    succeeded(await project.up());
    const node = await smtpStack.serves(lab);
    await sampler.seesBoth(node);

    await t.test("up creates the group, runs Postfix on one node only, and exports the endpoint", async () => {
      await smtpStack.unitsAreOff(lab, [node]);
      assert.equal(await configuration(lab), smtpStack.madeFrom(before, suite));
      assert.deepEqual(await project.outputs(), {
        activeNode: node,
        address: `${lab.floatingAddress}/24`,
        endpoint: `${lab.floatingAddress}:25`,
      });
    });

    await t.test("a second up and a refresh change nothing", async () => {
      const version = await epoch(lab);
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab), version, "the CIB was changed");
    });

    await t.test("another node greets after the active one is put into standby", async () => {
      const other = await failOver(lab, node);
      await sampler.seesBoth(other);
      assert.match(await banner(lab), new RegExp(`^220 ${other}\\.`));
      await onNode(lab, other, "pcs", "node", "unstandby", node);
    });

    await t.test("destroy leaves nothing, and Postfix never ran without its address", async () => {
      succeeded(await project.destroy());
      await sampler.stop();
      await smtpStack.isGone(lab, before, sampler);
      assert.deepEqual(await project.resources(), []);
    });
  });
}
