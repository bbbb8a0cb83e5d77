import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, makeProject, nothingChanged, onLab, Sampler, smtpStack, succeeded } from "../harness";
import { urnOf, urnsOf } from "../config/resourceUrns";

// Pulumi does not call diff for a forced replacement. It deletes and creates, and the group's inputs do not change.
onLab("bookworm", "a forced replacement", (lab) => {
  test("restores an SmtpStack, whichever of its resources is replaced", async (t) => {
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    succeeded(await project.up());
    const made = await configuration(lab());
    const sampler = await Sampler.start(lab());
    t.after(() => sampler.stop());

    const forced = async (what: string, args: string[]): Promise<void> => {
      const outcome = succeeded(await project.up(args));
      t.diagnostic(`${what}: ${outcome.steps.join(", ")}; ${outcome.seconds.toFixed(1)} s`);
      assert.ok(
        outcome.steps.some((step) => step.startsWith("create-replacement")),
        outcome.output,
      );
      assert.equal(await configuration(lab()), made, what);
      await smtpStack.serves(lab());
    };
    const replace = async (flag: string, ...names: string[]) => {
      const urns = await urnsOf(project, names);
      await forced(
        `${flag} ${names.join(", ")}`,
        urns.flatMap((urn) => [flag, urn]),
      );
    };
    await replace("--replace", "smtp_ip");
    await replace("--target-replace", "smtp_service");
    await replace("--replace", "smtp_ip", "smtp_service", "smtp-stack");
    const tainted = await urnOf(project, "smtp_ip");
    succeeded(await project.pulumi(["state", "taint", tainted, "--yes", "--stack", "test"]));
    await forced("taint", []);
    assert.deepEqual(sampler.misplacements(), []);
    nothingChanged(await project.up(["--expect-no-changes"]));
    succeeded(await project.destroy());
  });
});
