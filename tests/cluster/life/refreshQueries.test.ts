/** Counts the remote commands of a refresh, from the debug output of the provider's process. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, nothingChanged, onLab, succeeded, suitesOr } from "../harness";
import { remoteCommands } from "./commands";
import { address, group, makeUnit, programOf, service } from "./programs";

const web = { group: "web" };

for (const suite of suitesOr("trixie"))
  onLab(suite, "a refresh", (lab) => {
    test("reads the CIB and the status once for all resources", async (t) => {
      await makeUnit(t, lab(), "life-one");
      const project = await makeProject(t, lab(), {
        program: programOf(
          address("web_ip", 31, web),
          service("web_service", "life-one", web),
          address("web_last", 32, web),
          group("web", ["web_ip", "web_service", "web_last"]),
          address("alone", 33),
        ),
        env: { PACEMAKER_DEBUG: "1" },
      });
      succeeded(await project.up());
      const refresh = nothingChanged(await project.refresh(["--expect-no-changes"]));
      const commands = remoteCommands(refresh);
      t.diagnostic(`refresh of 5 resources: ${commands.join("; ")}`);
      assert.equal(commands.filter((line) => /cibadmin/.test(line)).length, 1);
      assert.equal(commands.filter((line) => /crm_mon/.test(line)).length, 1);
    });
  });
