/** Checks the warning for survives, and changes that maxDisruption allows. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, makeProject, onFileCluster, onNode, succeeded, whereAre } from "../harness";
import { members, previewMessages, stack, web } from "./previewProgram";
import { address, group, makeUnit, programOf, service } from "../life/programs";

onFileCluster("bookworm", "survives and maxDisruption", (lab) => {
  test("warns if a group would not survive a node loss, and writes neither limit to the CIB", async (t) => {
    await makeUnit(t, lab(), "gate-one");
    const project = await makeProject(t, lab(), { program: stack(31, { survives: 1 }) });
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    assert.deepEqual(previewMessages(succeeded(await project.preview())), []);
    const others = lab().nodes.flatMap(({ name }) => (name === node ? [] : [name]));
    for (const one of others)
      await onNode(...([lab(), node, "pcs", "constraint"] as const), ...["location", "web", "avoids", one]);
    const banned = await configuration(lab());
    const [warning = "", ...more] = previewMessages(succeeded(await project.preview()));
    assert.deepEqual(more, []);
    assert.match(
      warning,
      new RegExp(
        `^web: would not survive the loss of ${node}, although survives is 1: web_ip, web_service would not run on any node:\n`,
      ),
    );
    for (const one of others) assert.match(warning, new RegExp(`web is banned from ${one} by`));
    // maxDisruption and survives are not stored in the CIB.
    project.writeProgram(stack(31, { maxDisruption: "none" }));
    assert.deepEqual(succeeded(await project.up()).changes, { same: 3, update: 1 });
    assert.equal(await configuration(lab()), banned);

    // A resource that cannot start anyway does not count as disrupted.
    const pcs = (...words: string[]) => onNode(lab(), node, "pcs", ...words);
    const dummy = "ocf:pacemaker:Dummy";
    await pcs("resource", "create", "off", dummy, "--disabled");
    await pcs("resource", "create", "waiting", dummy);
    await pcs("constraint", "order", "off", "then", "waiting");
    const noDisruption = { maxDisruption: "none", meta: { priority: 5 } };
    project.writeProgram(stack(31, noDisruption));
    succeeded(await project.preview());
    succeeded(await project.up());

    // One run raises the group's limit to "move" and removes a member from the group.
    project.writeProgram(
      programOf(
        address("web_ip", 31, web),
        service("web_service", "gate-one"),
        group("web", ["web_ip"], { maxDisruption: "move" }),
      ),
    );
    succeeded(await project.preview());
    succeeded(await project.up());
  });
});
