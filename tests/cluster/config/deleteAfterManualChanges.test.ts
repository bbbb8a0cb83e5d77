/** Checks a destroy after resources were deleted or regrouped manually. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, failedWith, makeProject, onFileCluster, onNode, succeeded } from "../harness";
import { membersOf } from "../life/observe";
import { address, group, programOf } from "../life/programs";

const web = { group: "web" };

onFileCluster("bookworm", "a destroy after manual changes", (lab) => {
  test("skips a deleted resource, and refuses to delete a member of an undeclared group", async (t) => {
    const before = await configuration(lab());
    const pcs = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
    const project = await makeProject(t, lab(), {
      program: programOf(
        ...[address("web_ip", 31, web), address("web_last", 32, web)],
        group("web", ["web_ip", "web_last"]),
        address("alone", 33),
      ),
    });
    succeeded(await project.up());
    await pcs(`
        pcs resource delete alone
        pcs resource group remove web web_last
        pcs resource group add theirs web_last`);
    failedWith(
      await project.destroy(),
      "web_last is a member of the group theirs, which differs from its declared group (web)",
      '"pcs resource group remove theirs web_last"',
    );
    assert.deepEqual(await membersOf(lab(), "theirs"), ["web_last"]);
    await pcs("pcs resource group remove theirs web_last");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
    assert.deepEqual(await project.resources(), []);
  });
});
