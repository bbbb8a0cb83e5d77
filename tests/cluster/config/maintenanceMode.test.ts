/** Checks updates while the cluster or a node is in maintenance mode. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";

const address = (last: number) =>
  `new pacemaker.FloatingIp("vip", { connection, ip: "192.0.2.${last}", cidrNetmask: 24 });\n`;

const dummy = (name: string, more = "") =>
  `new pacemaker.Primitive("${name}", { connection, agent: "ocf:pacemaker:Dummy", ${more} })`;

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "changes during maintenance", (lab) => {
    const pcs = (...words: string[]) => onNode(lab(), "node-01", "pcs", ...words);
    const untilStarted = (...ids: string[]) =>
      eventually(`${ids.join(", ")} to start`, async () => {
        const found = await statuses(lab());
        return ids.every((id) => found.get(id)?.role === "Started") || undefined;
      });

    test("refuses a new address, and writes new resources that start when maintenance ends", async (t) => {
      const project = await makeProject(t, lab(), { program: address(31) });
      succeeded(await project.up());

      await pcs("property", "set", "maintenance-mode=true");
      const before = await configuration(lab());
      project.writeProgram(address(32));
      const refusal = "its address cannot be changed, because the cluster is in maintenance mode";
      const preview = await project.preview();
      assert.ok(preview.output.includes(`will be refused: vip: ${refusal}`), preview.output);
      failedWith(await project.up(), refusal);
      assert.equal(await configuration(lab()), before);

      const more =
        address(31) +
        `${dummy("follower", `with: ["vip"], after: ["vip"]`)};
         new pacemaker.Clone("everywhere-clone", { connection, resource: ${dummy("everywhere")} });\n`;
      project.writeProgram(more);
      assert.doesNotMatch(succeeded(await project.preview()).output, /refused/);
      assert.match(
        succeeded(await project.up()).output,
        /The change is in the CIB, and takes effect after you run "pcs property set maintenance-mode=false"/,
      );
      nothingChanged(await project.up());
      await pcs("property", "set", "maintenance-mode=false");
      await untilStarted("follower", "everywhere");

      // The new resource is managed itself, but can run only on the node that is in maintenance.
      const node = (await statuses(lab())).get("vip")!.nodes[0]!;
      await pcs("node", "maintenance", node);
      project.writeProgram(more + dummy("late", `with: ["vip"]`));
      const { output } = succeeded(await project.up());
      assert.ok(output.includes(`takes effect after you run "pcs node unmaintenance ${node}"`), output);
      await pcs("node", "unmaintenance", node);
      await untilStarted("late");
      succeeded(await project.destroy());
    });
  });
