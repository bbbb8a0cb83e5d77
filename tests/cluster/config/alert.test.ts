/** The lifecycle of an Alert in the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Lab } from "../../../lab";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  succeeded,
  suitesOr,
} from "../harness";
import { byId, values } from "../life/observe";
import { pcs, alert, path, declared, installAlertAgent } from "./alertHelpers";

const recipients = async (lab: Lab, id: string): Promise<string[]> =>
  ((await byId(lab, id))?.children ?? [])
    .filter(({ name }) => name === "recipient")
    .map(({ attributes }) => attributes.value ?? "")
    .sort();

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "Alert", (lab) => {
    test("creates, updates, repairs, adopts, replaces and deletes an alert", async (t) => {
      const project = await makeProject(t, lab(), { program: alert(declared) });
      failedWith(await project.preview(), `notify: ${path} is missing or not executable on node-01, node-02, node-03`);
      await installAlertAgent(t, lab());
      const before = await configuration(lab());
      succeeded(await project.up());
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      await pcs(lab(), "alert update notify options word=two theirs=1");
      await pcs(lab(), "alert recipient add notify value=/run/theirs");
      await pcs(lab(), "alert recipient delete notify-recipient");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /"two" => "one"/);
      succeeded(await project.up(["--refresh"]));
      const repaired = values(await byId(lab(), "notify"));
      assert.deepEqual(repaired, { word: "one", theirs: "1", timeout: "15s" });
      assert.deepEqual(await recipients(lab(), "notify"), ["/run/notify", "/run/theirs"]);
      project.writeProgram(alert({ path, options: { other: "1" }, description: "by day" }));
      succeeded(await project.up());
      const changed = await byId(lab(), "notify");
      assert.deepEqual(values(changed), { other: "1", theirs: "1" });
      assert.equal(changed?.attributes.description, "by day");
      assert.deepEqual(await recipients(lab(), "notify"), ["/run/theirs"]);

      // An existing object is adopted if it matches, refused if it differs, and changed with adopt: "update".
      await pcs(lab(), `alert create id=hand path=${path} options word=a meta timeout=9s`);
      await pcs(lab(), "alert recipient add hand value=someone");
      const hand = (word: string, more = {}) =>
        alert(
          {
            ...{ path, options: { word }, meta: { timeout: "9s" } },
            ...{ recipients: [{ value: "someone" }], ...more },
          },
          "hand",
        );
      const other = await makeProject(t, lab(), { program: hand("b") });
      failedWith(await other.preview(), "its option word differs from the declared value");
      other.writeProgram(hand("a"));
      const kept = await epoch(lab());
      succeeded(await other.up());
      assert.equal(await epoch(lab()), kept);
      const third = await makeProject(t, lab(), { program: hand("c", { adopt: "update" }) });
      succeeded(await third.up());
      assert.equal(values(await byId(lab(), "hand")).word, "c");
      succeeded(await other.up(["--refresh"]));
      assert.equal(values(await byId(lab(), "hand")).word, "a");
      other.writeProgram(hand("a", { resourceId: "new" }));
      succeeded(await other.up());
      assert.equal(await byId(lab(), "hand"), undefined);
      assert.deepEqual(await recipients(lab(), "new"), ["someone"]);
      succeeded(await other.destroy());

      for (const [inputs, words] of [
        [{ path: "notify" }, "the absolute path of the alert's program"],
        [{ path, recipients: [{ value: "a" }, { value: "a" }] }, "names a recipient twice"],
      ] as const) {
        other.writeProgram(alert(inputs, "wrong"));
        failedWith(await other.preview(), words);
      }
      assert.match(
        succeeded(await project.destroy()).output,
        /notify: is left in the cluster, because it still contains the recipient \/run\/theirs, the option theirs, which someone else added/,
      );
      assert.deepEqual(values(await byId(lab(), "notify")), { theirs: "1" });
      assert.deepEqual(await recipients(lab(), "notify"), ["/run/theirs"]);
      await pcs(lab(), "alert delete notify");
      // pcs leaves the empty section in the CIB.
      const after = await configuration(lab());
      assert.equal(after.replace(/\n *<alerts>$/m, ""), before);
    });
  });
