/** Updates of a Primitive that a running agent applies without a restart. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onLab, succeeded, suitesOr } from "../harness";
import { byId, values } from "../life/observe";
import { primitive, secret, declared, changed, startTimes } from "../config/primitiveHelpers";

for (const suite of suitesOr("bookworm"))
  onLab(suite, "a running Primitive", (lab) => {
    test("is not restarted when a reloadable option and an operation change", async (t) => {
      const project = await makeProject(t, lab(), { program: primitive("dummy", declared, secret) });
      succeeded(await project.up());
      const started = await startTimes(lab(), "dummy");
      assert.match(started, /\d/);
      project.writeProgram(primitive("dummy", changed, secret.replace("one", "three")));
      succeeded(await project.up());
      assert.equal(values(await byId(lab(), "dummy")).fake, "three");
      assert.equal(await startTimes(lab(), "dummy"), started);
    });
  });
