/** Adoption and replacement of StonithDevice and StonithLevel. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  cib,
  configuration,
  epoch,
  failedWith,
  fenceAgent,
  installFenceAgent,
  makeProject,
  nothingChanged,
  onFileCluster,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { all } from "../harness/xml";
import { byId, values } from "../life/observe";
import { canary, device, level, pcs, declared, levelsOf } from "./stonithHelpers";

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "StonithDevice and StonithLevel", (lab) => {
    test("adopts, refuses, replaces and updates existing devices and levels", async (t) => {
      await installFenceAgent(lab());
      const before = await configuration(lab());
      const options = { switch: "one", password: canary };
      await pcs(
        lab(),
        ...["stonith", "create", "hand", fenceAgent.name],
        ...Object.entries(options).map((entry) => entry.join("=")),
        ...["pcmk_host_list=node-01 node-02", "op", "monitor"],
        ...["interval=60s", "timeout=20s"],
      );
      await pcs(lab(), "stonith", "level", "add", "1", "node-01", "hand");
      const idOfLevel = all(await cib(lab()), "fencing-level")[0]!.attributes.id!;
      const hand = (more: Record<string, unknown> = {}) => ({
        ...declared,
        options,
        hosts: ["node-01", "node-02"],
        ...more,
      });
      const levelOfDevice = (more = "") =>
        level("first", `node: "node-01", level: 1, devices: [hand.resourceId]${more}`);
      const known = `, resourceId: "${idOfLevel}"`;
      const project = await makeProject(t, lab(), {
        program: device("hand", hand({ options: { ...options, tries: "2" } })),
      });
      failedWith(await project.preview(), "its tries is not set", 'adopt to "update"');
      const version = await epoch(lab());
      project.writeProgram(device("hand", hand()) + levelOfDevice(known));
      succeeded(await project.up());
      assert.equal(await epoch(lab()), version);
      nothingChanged(await project.up(["--expect-no-changes"]));

      // New ids replace both, and the new level names the new device.
      project.writeProgram(
        device("hand", hand({ resourceId: "newer" })) + levelOfDevice(`, resourceId: "newer-first"`),
      );
      const replaced = succeeded(await project.up());
      assert.equal(replaced.changes.replace, 2, JSON.stringify(replaced.changes));
      assert.equal(await byId(lab(), "hand"), undefined);
      assert.deepEqual(await levelsOf(lab()), [{ target: "node-01", index: "1", devices: "newer" }]);
      assert.equal((await statuses(lab())).get("newer")?.role, "Started");
      nothingChanged(await project.up(["--expect-no-changes"]));

      const other = await makeProject(t, lab(), {
        program: device("newer", hand({ options: { ...options, switch: "two" }, adopt: "update" })),
      });
      succeeded(await other.up());
      assert.equal(values(await byId(lab(), "newer")).switch, "two");
      succeeded(await project.destroy());
      succeeded(await other.destroy());
      const empty = (text: string) => text.replace(/\n *<fencing-topology>(?!\n +<fencing-level)/, "");
      assert.equal(empty(await configuration(lab())), empty(before));
    });
  });
