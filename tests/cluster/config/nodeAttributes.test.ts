/** The lifecycle of NodeAttributes in the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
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
import { node, pcs, attributesOf } from "./nodeAttributesHelpers";

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "NodeAttributes", (lab) => {
    test("sets, updates, repairs and restores attributes", async (t) => {
      await pcs(lab(), "node", "attribute", "node-02", "rack=b", "theirs=1");
      const first = await attributesOf(lab(), "node-02");
      const declared = {
        node: "node-02",
        attributes: { rack: "b", ssd: true },
        utilization: { memory: 4096 },
        standby: false,
      };
      const project = await makeProject(t, lab(), { program: node("two", declared) });
      succeeded(await project.up());
      assert.deepEqual(await attributesOf(lab(), "node-02"), { ...first, ssd: "true", memory: "4096" });
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Maintenance is not declared, so it is kept.
      await pcs(lab(), "node", "attribute", "node-02", "rack=c");
      await pcs(lab(), "node", "standby", "node-02");
      await pcs(lab(), "node", "maintenance", "node-02");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /rack: "c" => "b"/);
      assert.match(drift.output, /standby +: true => false/);
      succeeded(await project.up(["--refresh"]));
      assert.deepEqual(await attributesOf(lab(), "node-02"), {
        ...first,
        ssd: "true",
        memory: "4096",
        maintenance: "on",
      });
      await pcs(lab(), "node", "unmaintenance", "node-02");

      // A newly declared attribute that already has another value is refused, unless adopt is "update".
      const more = { ...declared, attributes: { ssd: false, theirs: 2 } };
      project.writeProgram(node("two", more));
      failedWith(
        await project.preview(),
        "two (node-02): the cluster's values differ from what is declared: - theirs is 1, but the program declares 2",
      );
      project.writeProgram(node("two", { ...more, adopt: "update" }));
      succeeded(await project.up());
      assert.deepEqual(await attributesOf(lab(), "node-02"), { rack: "b", ssd: "false", theirs: "2", memory: "4096" });

      // Changing the node restores the values of the previous one.
      project.writeProgram(node("two", { ...more, node: "node-03", utilization: {} }));
      succeeded(await project.up());
      assert.deepEqual(await attributesOf(lab(), "node-02"), first);
      assert.deepEqual(await attributesOf(lab(), "node-03"), { ssd: "false", theirs: "2" });
      succeeded(await project.destroy());
      assert.deepEqual(await attributesOf(lab(), "node-03"), {});
      assert.deepEqual(await attributesOf(lab(), "node-02"), first);
    });

    test("refuses an unknown node and invalid attributes in the preview", async (t) => {
      const before = await configuration(lab());
      const project = await makeProject(t, lab(), { program: "" });
      const refusals: [inputs: Record<string, unknown>, ...words: string[]][] = [
        [{ node: "node-09", standby: true }, "the cluster has no node node-09: it has node-01, node-02, node-03"],
        [
          { node: "node-01", attributes: { standby: true } },
          "attributes.standby cannot be set here: use the dedicated input instead",
        ],
        [
          { node: "node-01", utilization: { memory: -1 } },
          "utilization.memory must be a whole number that is not negative",
        ],
      ];
      for (const [inputs, ...words] of refusals) {
        project.writeProgram(node("one", inputs));
        failedWith(await project.preview(), ...words);
      }
      project.writeProgram(
        node("one", { node: "node-01", standby: true }) + node("other", { node: "node-01", standby: false }),
      );
      failedWith(await project.preview(), "standby of the node node-01 is declared by");
      assert.equal(await configuration(lab()), before);
    });
  });
