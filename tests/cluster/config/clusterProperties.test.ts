/** The lifecycle of ClusterProperties in the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Lab } from "../../../lab";
import {
  cib,
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  succeeded,
  suitesOr,
} from "../harness";
import { one } from "../harness/xml";
import { values } from "../life/observe";
import { properties, pcs } from "./clusterPropertiesHelpers";

/** Returns the properties in the CIB. */
async function clusterProperties(lab: Lab): Promise<Record<string, string>> {
  return values(one(await cib(lab), "crm_config"));
}

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "ClusterProperties", (lab) => {
    test("sets, updates, repairs and restores properties", async (t) => {
      await pcs(lab(), "property", "set", "migration-limit=7");
      await pcs(lab(), "property", "set", "batch-limit=3");
      const first = await configuration(lab());
      const declared = { "no-quorum-policy": "freeze", "cluster-recheck-interval": "5min", "migration-limit": 7 };
      const project = await makeProject(t, lab(), { program: properties("ours", declared) });
      succeeded(await project.up());
      assert.equal((await clusterProperties(lab()))["no-quorum-policy"], "freeze");
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      await pcs(lab(), ...["property", "set", "no-quorum-policy=stop", "batch-limit=4"]);
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /no-quorum-policy +: "stop" => "freeze"/);
      succeeded(await project.up(["--refresh"]));
      assert.equal((await clusterProperties(lab()))["no-quorum-policy"], "freeze");
      assert.equal((await clusterProperties(lab()))["batch-limit"], "4");

      // An equivalent value is not written. A property that is no longer declared gets its previous value back.
      const rest = { "cluster-recheck-interval": "5min", "migration-limit": 7 };
      project.writeProgram(properties("ours", { ...rest, "cluster-recheck-interval": "300s" }));
      const changed = succeeded(await project.up());
      assert.deepEqual(changed.changes.update, 1);
      assert.ok(!("no-quorum-policy" in (await clusterProperties(lab()))));
      assert.equal((await clusterProperties(lab()))["cluster-recheck-interval"], "5min");

      // A property that already has another value is refused, unless adopt is "update".
      const other = { ...rest, "batch-limit": 9 };
      project.writeProgram(properties("ours", other));
      failedWith(
        await project.preview(),
        "ours: the cluster's values differ from what is declared: - batch-limit is 4, but the program declares 9",
        'set adopt to "update"',
      );
      project.writeProgram(properties("ours", other, { adopt: "update" }));
      succeeded(await project.up());
      assert.equal((await clusterProperties(lab()))["batch-limit"], "9");

      succeeded(await project.destroy());
      await pcs(lab(), "property", "set", "batch-limit=3");
      assert.equal(await configuration(lab()), first);
    });

    test("refuses unknown properties and invalid values in the preview", async (t) => {
      const before = await configuration(lab());
      const refused: [declared: Record<string, unknown>, ...words: (string | RegExp)[]][] = [
        [
          { "no-quorum-polici": "stop", "maintenance-mode": "perhaps" },
          "- no-quorum-polici is not a cluster property: check the spelling",
          "- maintenance-mode is perhaps, but must be true or false",
        ],
        [
          { "no-quorum-policy": "sleep", "cluster-recheck-interval": "soon" },
          /no-quorum-policy is sleep, but must be one of .*freeze/,
          `cluster-recheck-interval is soon, but must be a time with its unit, such as "30s"`,
        ],
        [
          { "have-watchdog": true },
          "properties.have-watchdog cannot be set here: it is set by Pacemaker or by the cluster setup",
        ],
        [{ "stonith-enabled": "" }, `is empty, which pcs takes as "remove it": leave the name out instead`],
      ];
      const project = await makeProject(t, lab(), { program: "" });
      for (const [declared, ...words] of refused) {
        project.writeProgram(properties("ours", declared));
        failedWith(await project.preview(), ...words);
      }
      project.writeProgram(
        properties("ours", { "no-quorum-policy": "freeze" }) + properties("theirs", { "no-quorum-policy": "stop" }),
      );
      failedWith(
        await project.preview(),
        /the property no-quorum-policy is declared by (ours|theirs) too, and each would undo the other/,
      );
      assert.equal(await configuration(lab()), before);
    });

    test("handles a CIB with several property sets", async (t) => {
      await onNode(
        lab(),
        lab().nodes[0]!.name,
        ...["cibadmin", "--create", "--scope", "crm_config", "--xml-text"],
        `<cluster_property_set id="theirs" score="10"><nvpair id="theirs-1" name="batch-limit" value="5"/></cluster_property_set>`,
      );
      const first = await configuration(lab());
      const project = await makeProject(t, lab(), {
        program: properties("ours", { "batch-limit": 5, "no-quorum-policy": "freeze" }),
      });
      succeeded(await project.up());
      const text = await configuration(lab());
      assert.match(text, /id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), first);
    });
  });
