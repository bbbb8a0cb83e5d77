/** The inputs `meta`, `prefers` and `avoids` of an SmtpStack, as Pacemaker's scheduler sees them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  makeProject,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { assertUpToDate, declare, deploy } from "./helpers";

const meta = { "resource-stickiness": 100 };
const stack = (inputs: object): string =>
  declare("SmtpStack", "smtp", `ip, cidrNetmask, listeningPorts: [], ...${JSON.stringify(withOnly(inputs))}`);

onFileCluster(oneSuite("bookworm"), "the placement of an SmtpStack", (lab) => {
  for (const [standby, other] of [
    [undefined, "hot"],
    ["hot", "cold"],
  ])
    test(`follows its inputs in ${standby ?? "cold"} standby, and stays in the change to ${other}`, async (t) => {
      const empty = await configuration(lab());
      const project = await makeProject(t, lab(), { program: "" });
      const nodeWith = async (inputs: object): Promise<string> => {
        await deploy(project, stack({ standby, meta, ...inputs }));
        return whereAre(lab(), ["smtp_ip"]);
      };
      const prefers = { node: "node-01", score: 50 };

      assert.equal(await nodeWith({ prefers: "node-03" }), "node-03");
      assert.equal(await nodeWith({ avoids: ["node-01", "node-03"] }), "node-02");
      assert.doesNotMatch((await ours(lab(), ["lint"])).stdout, /no-stickiness/);
      assert.match((await ours(lab(), ["adopt"])).stdout, /SmtpStack\([^;]*"resource-stickiness": 100/);
      assert.equal(await nodeWith({ prefers }), "node-02");
      assert.equal(await nodeWith({ prefers, standby: other }), "node-02");
      await assertUpToDate(project);
      assert.equal(await nodeWith({ prefers, standby: other, meta: undefined }), "node-01");

      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), empty);
    });
});
