/** Checks changes that would stop resources which an operator has put in maintenance, unmanaged or disabled. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  suitesOr,
  configuration,
  eventually,
  failedWith,
  makeProject,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../harness";
import { byId, values } from "../life/observe";
import { address, group, makeUnit, programOf, service } from "../life/programs";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "changes that stop resources", (lab) => {
    test("are refused for unmanaged resources, and leave disabled resources disabled", async (t) => {
      await makeUnit(t, lab(), "life-one");
      await makeUnit(t, lab(), "life-two");
      const project = await makeProject(t, lab(), { program: "" });
      const write = (unit: string, ip: string, solo: string) =>
        project.writeProgram(
          programOf(
            address("web_ip", 31, { ...web, resourceId: ip }),
            service("web_service", unit, web),
            group("web", ["web_ip", "web_service"]),
            address("solo_ip", 41, { group: "solo", resourceId: solo }),
            group("solo", ["solo_ip"]),
          ),
        );
      const pcs = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
      write("life-one", "web_ip", "solo_ip");
      succeeded(await project.up());
      const node = await whereAre(lab(), members);

      for (const [begin, end, reason, attempts] of [
        [
          "pcs property set maintenance-mode=true",
          "pcs property set maintenance-mode=false",
          "because the cluster is in maintenance mode",
          ["unit", "destroy"],
        ],
        [
          `pcs node maintenance ${node}`,
          `pcs node unmaintenance ${node}`,
          `because ${node} is in maintenance`,
          ["replace"],
        ],
        [
          "pcs resource unmanage web_service",
          "pcs resource manage web_service",
          "because web_service is unmanaged",
          ["destroy"],
        ],
      ] as const) {
        await pcs(begin);
        await eventually("web_service to be unmanaged", async () =>
          (await statuses(lab())).get("web_service")?.managed === false ? true : undefined,
        );
        for (const attempt of attempts) {
          write(attempt === "unit" ? "life-two" : "life-one", attempt === "replace" ? "other_ip" : "web_ip", "solo_ip");
          const refused = failedWith(
            await (attempt === "destroy" ? project.destroy() : project.up()),
            `cannot be stopped, ${reason}`,
            "Nothing was changed.",
          );
          // It is refused before the stop, not reported after a wait for it.
          assert.doesNotMatch(refused.output, /waited for .* to stop, but/);
        }
        write("life-one", "web_ip", "solo_ip");
        for (const id of members) assert.ok(!("target-role" in values(await byId(lab(), id))), id);
        await pcs(end);
        // Recreate the resources that the failed destroy has deleted.
        succeeded(await project.up(["--refresh"]));
        assert.equal(await whereAre(lab(), members), node);
      }

      // A disabled member does not prevent an update or a replacement, and stays disabled.
      await pcs("pcs resource disable web_service");
      await eventually("it to stop", async () =>
        (await statuses(lab())).get("web_service")?.role === "Stopped" ? true : undefined,
      );
      write("life-two", "other_ip", "solo_ip");
      succeeded(await project.up());
      assert.equal((await statuses(lab())).get("web_service")?.role, "Stopped");
      assert.deepEqual(values(await byId(lab(), "web_service")), { "target-role": "Stopped" });
      await pcs("pcs resource enable web_service");

      // Replacing the only member removes the group. The operator's settings on it cause an error or a warning.
      await pcs(`
        pcs resource disable solo
        pcs tag create theirs solo
        pcs tag create theirs-too web
        pcs resource ban solo ${node}`);
      write("life-two", "other_ip", "solo2_ip");
      failedWith(
        await project.up(),
        "solo is disabled by an operator (target-role=Stopped), and that setting would be lost when the group is removed with its last member solo_ip",
      );
      await pcs("pcs resource enable solo");
      const replaced = succeeded(await project.up());
      assert.match(replaced.output, /solo: is referenced by .*cli-ban-solo-on-\S+, the tag theirs/);
      assert.equal(await byId(lab(), "theirs"), undefined);
      assert.ok(await byId(lab(), "solo2_ip"));
      succeeded(await project.destroy());
      assert.doesNotMatch(await configuration(lab()), /web|solo|other_ip/);
    });
  });
