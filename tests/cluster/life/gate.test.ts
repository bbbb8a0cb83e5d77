/** Checks the predictions of `pulumi preview` against a live cluster, and the enforcement of maxDisruption. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, failedWith, makeProject, onLab, succeeded, whereAre } from "../harness";
import { members, previewMessages, stack, web } from "../config/previewProgram";
import { remoteCommands } from "./commands";
import { Operations } from "./operations";
import { address, group, makeUnit, programOf, service } from "./programs";

onLab("bookworm", "the preview of a whole program", (lab) => {
  test("predicts where new resources start, and refuses changes that exceed maxDisruption", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    // The machine that the clients are on has that address.
    const taken = await makeProject(t, lab(), { program: stack(1) });
    assert.match(
      succeeded(await taken.preview()).output,
      /lint: web_ip: 192\.0\.2\.1 responds, although the cluster does not run it on any node/,
    );
    const env = { PACEMAKER_DEBUG: "1" };
    const project = await makeProject(t, lab(), { program: stack(31), env });
    const created = succeeded(await project.preview());
    const [, node] = /web_ip: is new, and starts on (\S+)\./.exec(created.output) ?? assert.fail(created.output);
    assert.deepEqual(previewMessages(created), [
      "expected: in total, not counting deletions: 2 starts.",
      `expected: web_ip: is new, and starts on ${node}.`,
      `expected: web_service: is new, and starts on ${node}.`,
    ]);
    // Each message appears under its resource, including the first one that Pulumi checks.
    for (const id of members) {
      const told = created.diagnostics.find(({ message }) => message.startsWith(`expected: ${id}: `));
      assert.match(told?.urn ?? "", new RegExp(`::${id}$`));
    }
    t.diagnostic(`creation: ${created.seconds.toFixed(1)} s, ${remoteCommands(created).length} remote commands`);
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), members), node);

    // A second stack has none of the resources in its state, so it adopts them.
    const other = await makeProject(t, lab(), { program: stack(31) });
    assert.deepEqual(previewMessages(succeeded(await other.preview())), [
      "expected: in total, not counting deletions: nothing starts, stops or moves.",
      ...["web", ...members].map((id) => `expected: ${id}: already exists as declared, and is adopted unchanged.`),
    ]);

    // A new address would restart the later members. Both the preview and the update refuse that.
    const made = await configuration(lab());
    project.writeProgram(stack(32, { maxDisruption: "reload" }));
    failedWith(
      await project.preview(),
      'this change would exceed the disruption limit of web (maxDisruption "reload"): web_ip restarts on',
      /web_service restarts on .* PACEMAKER_MAX_DISRUPTION=restart in the environment/,
    );
    const operations = await Operations.watch(lab());
    project.writeProgram(
      programOf(
        address("web_ip", 32, { ...web, maxDisruption: "reload" }),
        service("web_service", "gate-one", web),
        group("web", members),
      ),
    );
    failedWith(
      await project.up(),
      'this change would exceed the disruption limit of web_ip (maxDisruption "reload"): web_ip restarts on',
    );
    // The group's limit applies to a change of a member, even without a preview.
    const limited = group("web", members, { maxDisruption: "reload" });
    project.writeProgram(programOf(address("web_ip", 32, web), service("web_service", "gate-one", web), limited));
    failedWith(
      await project.up(["--skip-preview"]),
      'this change would exceed the disruption limit of web (maxDisruption "reload"): web_ip restarts on',
    );
    assert.equal(await configuration(lab()), made);
    assert.deepEqual(await operations.words(), []);
    project.env.PACEMAKER_MAX_DISRUPTION = "restart";
    succeeded(await project.up());
    assert.notEqual(await configuration(lab()), made);
    delete project.env.PACEMAKER_MAX_DISRUPTION;
  });
});
