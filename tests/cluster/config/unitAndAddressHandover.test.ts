/** Checks that one resource can take the unit or address that another one releases in the same run. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  succeeded,
  whereAre,
} from "../harness";
import { address, makeUnit, programOf, service } from "../life/programs";

onFileCluster("bookworm", "a handover between resources in one run", (lab) => {
  test("passes a unit and an address to resources that are declared earlier, and refuses a unit that is still in use", async (t) => {
    const before = await configuration(lab());
    for (const unit of ["life-one", "life-two", "life-three"]) await makeUnit(t, lab(), unit);
    const project = await makeProject(t, lab(), {
      program: programOf(service("old", "life-one"), address("old_ip", 31), service("older", "life-two")),
    });
    succeeded(await project.up());
    project.writeProgram(
      programOf(
        service("new", "life-one"),
        address("new_ip", 31),
        service("old", "life-three"),
        address("old_ip", 32),
        service("older", "life-two"),
      ),
    );
    succeeded(await project.preview());
    const outcome = succeeded(await project.up());
    assert.deepEqual(outcome.changes, { create: 2, update: 2, same: 2 });
    for (const id of ["new", "old", "older", "new_ip", "old_ip"]) await eventually(id, () => whereAre(lab(), [id]));
    nothingChanged(await project.up(["--expect-no-changes"]));
    project.writeProgram(
      programOf(
        service("newest", "life-two"),
        service("new", "life-one"),
        address("new_ip", 31),
        service("old", "life-three"),
        address("old_ip", 32),
        service("older", "life-two"),
      ),
    );
    failedWith(await project.preview(), "the cluster's resource older already manages systemd:life-two");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
  });
});
