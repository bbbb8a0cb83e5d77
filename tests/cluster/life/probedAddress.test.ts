/** Pacemaker stops a resource with its old parameters only if the node's controller has started it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addresses,
  eventually,
  isControllerIdle,
  makeProject,
  onLab,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";

const program = (ip: string) => `new pacemaker.FloatingIp("vip", { connection, ip: "${ip}", cidrNetmask });`;

for (const suite of suitesOr("bookworm"))
  onLab(suite, "an address that a probe has found running", (lab) => {
    test("leaves its node when the address changes", async (t) => {
      const project = await makeProject(t, lab(), { program: program("192.0.2.61") });
      succeeded(await project.up());
      await onNode(lab(), "node-01", "pcs", "resource", "refresh", "vip");
      await eventually("the probe to find the address", async () => {
        const isStarted = (await statuses(lab())).get("vip")?.role === "Started";
        return (isStarted && (await isControllerIdle(lab()))) || undefined;
      });

      project.writeProgram(program("192.0.2.62"));
      succeeded(await project.up());
      const found = await Promise.all(lab().nodes.map(({ name }) => addresses(lab(), name)));
      assert.deepEqual(
        found.flat().filter((one) => /^192\.0\.2\.6[12]\//.test(one)),
        ["192.0.2.62/24"],
      );
    });
  });
