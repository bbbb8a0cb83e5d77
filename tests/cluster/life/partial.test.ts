/** Runs that delete only some of the resources, and runs whose flags change the provider's command line. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, makeProject, nothingChanged, onLab, onNode, statuses, succeeded, suitesOr } from "../harness";
import { happenedSince, momentOf } from "./happened";
import { makeUnit } from "./programs";

/** A group, a hot standby and a clone whose resources can be protected, the same without protection, and a retained member. */
const program = (name: string, protect: boolean) => `
const kept = { protect: ${protect} };
const dummy = (id, more, options) =>
  new pacemaker.Primitive(id, { connection, agent: "ocf:pacemaker:Dummy", ...more }, options);
const address = (name, last, more, options) =>
  new pacemaker.FloatingIp(name, { connection, ip: "192.0.2." + last, cidrNetmask: 24, ...more }, options);
const group = (id, members, more) =>
  new pacemaker.ResourceGroup(id, { connection, members: members.map((one) => one.resourceId), ...more });
const clone = (id, resource) => new pacemaker.Clone(id, { connection, resource });

group("web", [address("${name}", 60, { resourceId: "vip", group: "web" }, kept), dummy("app", { group: "web" })]);
group("hot", [
  address("hot_ip", 61, { group: "hot" }, kept),
  new pacemaker.SystemdResource("hot_service", { connection, unit: "life-one", group: "hot", standby: "hot" }, kept),
], { standby: "hot" });
clone("db-clone", dummy("db", {}, kept));

group("plain", ["p1", "p2"].map((id) => dummy(id, { group: "plain" })));
clone("cache-clone", dummy("cache"));
clone("pair-clone", group("pair", ["c1", "c2"].map((id) => dummy(id, { group: "pair" }))));
if (!kept.protect) group("old", [dummy("retained", { group: "old" }, { retainOnDelete: true })]);
`;

for (const suite of suitesOr("trixie"))
  onLab(suite, "a run that keeps some resources", (lab) => {
    test("does not stop them, and starts nothing that it deletes", async (t) => {
      const before = await configuration(lab());
      await makeUnit(t, lab(), "life-one");
      // Without stickiness, Pacemaker rebalances what is left after each delete.
      const stickiness = (...words: string[]) =>
        onNode(
          ...([lab(), "node-01", "crm_attribute"] as const),
          ...["--type=rsc_defaults", "--name=resource-stickiness", ...words],
        );
      await stickiness("--update=100");
      const project = await makeProject(t, lab(), { program: program("first", true) });
      const ids = async () => [...(await statuses(lab())).keys()].sort();
      /** The resources that stop during a run, in which nothing else may happen. */
      const stoppedBy = async (run: () => Promise<unknown>) => {
        const moment = await momentOf(lab());
        await run();
        const operations = await moment.operations.all();
        assert.deepEqual(
          operations.filter(({ task }) => task === "start"),
          [],
        );
        const lines = await happenedSince(lab(), moment);
        return lines.map((line) => line.replace(/ stops on .*/, ""));
      };
      succeeded(await project.up());

      project.writeProgram(program("renamed", true));
      succeeded(await project.pulumi(["state", "unprotect", "--all", "--yes", "--stack", "test"]));
      assert.deepEqual(await stoppedBy(async () => succeeded(await project.up(["--logflow", "-v=3"]))), []);

      const unprotected = ["app", "c1", "c2", "cache", "p1", "p2"];
      const protectedIds = ["db", "hot_ip", "hot_service", "vip"];
      assert.deepEqual(
        await stoppedBy(async () => {
          const { output } = succeeded(await project.destroy(["--exclude-protected", "--parallel=1"]));
          assert.match(output, /web: stays in the cluster/);
        }),
        unprotected,
      );
      assert.deepEqual(await ids(), protectedIds);
      assert.doesNotMatch(await configuration(lab()), /"(plain|pair|cache)/);

      project.writeProgram(program("renamed", false));
      succeeded(await project.up());
      assert.doesNotMatch(await configuration(lab()), /pulumi-/);
      nothingChanged(await project.up(["--refresh"]));

      assert.deepEqual(
        await stoppedBy(async () => succeeded(await project.destroy())),
        [...unprotected, ...protectedIds].sort(),
      );
      assert.deepEqual(await ids(), ["retained"]);
      await onNode(lab(), "node-01", "pcs", "resource", "delete", "retained");
      await onNode(lab(), "node-01", "cibadmin", "--delete", "--xpath", "//rsc_defaults");
      assert.equal(await configuration(lab()), before);
    });
  });
