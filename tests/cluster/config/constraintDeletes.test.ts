/** Checks that constraints stay in effect while their resources are deleted. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onFileCluster, onNode, statuses, succeeded, suitesOr } from "../harness";
import { constraint, constraintIds, dummy } from "../life/constraintPrograms";
import { Operations } from "../life/operations";

const ticketSet = (...ids: string[]) =>
  ids.map((id) => dummy(id)).join("") +
  constraint("Ticket", "all", `ticket: "siteA", sets: [{ resources: [${ids.join(", ")}] }]`);

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "constraints during deletes", (lab) => {
    const watchStarts = () => Operations.watch(lab(), ["start", "promote"]);
    const pcs = (...words: string[]) => onNode(lab(), "node-01", "pcs", ...words);
    const running = async () =>
      [...(await statuses(lab()))]
        .filter(([, { nodes }]) => nodes.length > 0)
        .map(([id]) => id)
        .sort();

    test("a resource removed from the program is deleted without starting, and one whose constraint is removed starts", async (t) => {
      const project = await makeProject(t, lab(), { program: ticketSet("a", "b", "c") });
      succeeded(await project.up());
      const starts = await watchStarts();

      project.writeProgram(ticketSet("a", "b"));
      succeeded(await project.up());
      assert.deepEqual(await starts.tasks(), []);
      assert.deepEqual(await constraintIds(lab()), ["all"]);

      project.writeProgram(dummy("a"));
      succeeded(await project.up());
      assert.deepEqual(await starts.tasks(), ["start a"]);
      assert.deepEqual(await constraintIds(lab()), []);
      succeeded(await project.destroy());
    });

    test("destroy removes a constraint whose resource is not targeted, is retained or is not declared", async (t) => {
      await pcs("resource", "create", "theirs", "ocf:pacemaker:Dummy");
      const ticket = (resource: string, id: string) =>
        constraint("Ticket", id, `ticket: "siteA", resource: ${resource}`);
      const project = await makeProject(t, lab(), {
        program:
          dummy("own") +
          dummy("retained", "", "{ retainOnDelete: true }") +
          ticket("own", "on-own") +
          ticket("retained", "on-retained") +
          ticket(`"theirs"`, "on-theirs"),
      });
      succeeded(await project.up());
      assert.deepEqual(await running(), []);

      succeeded(await project.destroy(["--target", "**::on-own"]));
      assert.deepEqual(await running(), ["own"]);

      succeeded(await project.destroy());
      assert.deepEqual(await running(), ["retained", "theirs"]);
      assert.deepEqual(await constraintIds(lab()), []);
      for (const id of ["retained", "theirs"]) await pcs("resource", "delete", id);
    });

    test("after a failed destroy, the resource does not start or move, and the next up leaves only the declared constraints", async (t) => {
      const program = (avoids: string) => dummy("web", avoids);
      const project = await makeProject(t, lab(), { program: program(`avoids: ["node-01", "node-02"]`) });
      succeeded(await project.up());
      const starts = await watchStarts();
      // The provider refuses to delete a member of a group that the program does not declare.
      await pcs("resource", "group", "add", "other", "web");
      assert.notEqual((await project.destroy()).code, 0);
      assert.deepEqual(await starts.words(), []);
      await pcs("resource", "ungroup", "other");

      project.writeProgram(program(`avoids: "node-01"`));
      succeeded(await project.up());
      assert.deepEqual(await constraintIds(lab()), ["location-web-node-01--INFINITY"]);
      succeeded(await project.destroy(["--run-program"]));
      assert.deepEqual(await constraintIds(lab()), []);
    });
  });
