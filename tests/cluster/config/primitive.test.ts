/** The lifecycle of a Primitive in the CIB. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { byId, operationsOf, values } from "../life/observe";
import { makeUnit } from "../life/programs";
import { canary, primitive, secret, declared, changed } from "./primitiveHelpers";

const first = (lab: Lab) => lab.nodes[0]!.name;

const pcs = (lab: Lab, ...args: string[]) => onNode(lab, first(lab), "pcs", ...args);

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "Primitive", (lab) => {
    test("creates, updates, repairs, replaces and deletes a primitive, and never shows a secret option", async (t) => {
      const project = await makeProject(t, lab(), { program: primitive("dummy", declared, secret) });
      const texts: string[] = [];
      texts.push(succeeded(await project.up()).output);
      assert.equal(values(await byId(lab(), "dummy")).passwd, canary);
      assert.equal((await operationsOf(lab(), "dummy"))["monitor 20s"], "15s");
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      await pcs(lab(), "resource", "update", "dummy", "op_sleep=0", "fake=two");
      await pcs(lab(), "resource", "meta", "dummy", "priority=5");
      const drift = await project.preview(["--refresh", "--diff"]);
      assert.match(succeeded(drift).output, /fake/);
      texts.push(drift.output);
      succeeded(await project.up(["--refresh"]));
      const repaired = values(await byId(lab(), "dummy"));
      assert.equal(repaired.fake, "one");
      assert.equal(repaired.op_sleep, "0");
      assert.equal(repaired.priority, "5");

      // Change a reloadable option and an operation.
      project.writeProgram(primitive("dummy", changed, secret.replace("one", "three")));
      const preview = succeeded(await project.preview());
      assert.match(preview.output, /ocf:pacemaker:Dummy applies the change to fake with a reload, without a restart/);
      texts.push(preview.output, succeeded(await project.up()).output);
      assert.equal(values(await byId(lab(), "dummy")).fake, "three");
      assert.ok("monitor 10s" in (await operationsOf(lab(), "dummy")));

      // The preview refuses options that the agent does not accept, and the CIB does not change.
      const before = await configuration(lab());
      const refusals: [program: string, words: RegExp][] = [
        [
          primitive("dummy", declared, secret.replace("fake", "fakke")),
          /node-01: fakke is not a parameter of the agent/,
        ],
        [
          primitive("spool", {
            agent: "ocf:heartbeat:Filesystem",
            options: { device: "/dev/x", directory: "/x", force_unmount: "7x" },
          }),
          /node-03: fstype is missing: the agent requires it/,
        ],
        [primitive("none", { agent: "ocf:heartbeat:NoSuchAgent" }), /node-02: it is not installed/],
      ];
      for (const [program, words] of refusals) {
        project.writeProgram(program);
        texts.push(failedWith(await project.preview(), words).output);
      }
      assert.equal(await configuration(lab()), before);

      // A new agent replaces the resource. The old one is deleted first.
      project.writeProgram(primitive("dummy", { agent: "ocf:heartbeat:Dummy" }));
      const replaced = succeeded(await project.up());
      assert.equal(replaced.changes.replace, 1, JSON.stringify(replaced.changes));
      assert.equal((await byId(lab(), "dummy"))?.attributes.provider, "heartbeat");

      succeeded(await project.destroy());
      assert.equal(await byId(lab(), "dummy"), undefined);

      const state = await project.exportText();
      for (const text of [...texts, state]) assert.ok(!text.includes(canary), "a secret option was shown");
    });

    test("adopts an existing primitive, and starts group members together", async (t) => {
      await makeUnit(t, lab(), "kinds-one");
      await pcs(
        lab(),
        ...["resource", "create", "dummy", "ocf:pacemaker:Dummy", "fake=one"],
        ...["op", "monitor", "interval=20s", "timeout=15s"],
      );
      const hand = { agent: declared.agent, operations: declared.operations };
      const project = await makeProject(t, lab(), {
        program: primitive("dummy", { ...hand, options: { fake: "two" } }),
      });
      failedWith(await project.up(), /its fake differs from the declared value/, 'set adopt to "update"');
      project.writeProgram(primitive("dummy", { ...hand, options: { fake: "one" } }));
      const version = await epoch(lab());
      succeeded(await project.up());
      assert.equal(await epoch(lab()), version);
      project.writeProgram(
        primitive("dummy", { ...hand, options: { fake: "one" } }) +
          primitive("one", { agent: declared.agent, group: "both" }) +
          primitive("two", { agent: "systemd:kinds-one", group: "both" }) +
          `new pacemaker.ResourceGroup("both", { connection, members: [one.resourceId, two.resourceId] });`,
      );
      succeeded(await project.up());
      const found = await statuses(lab());
      assert.equal(found.get("one")?.role, "Started");
      assert.deepEqual(found.get("one")?.nodes, found.get("two")?.nodes);
      nothingChanged(await project.up(["--expect-no-changes"]));
      succeeded(await project.destroy());
    });
  });
