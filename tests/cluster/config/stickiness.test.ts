/** The stickiness that an SmtpStack has by default gives way to every other value, and to a preference. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  onNode,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, values } from "../../../harness/life/observe";

const stack = (inputs = "") =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, listeningPorts: [], healthCheck: false, autoDrain: false, ${inputs} });`;

onFileCluster(oneSuite("bookworm"), "the default stickiness", (lab) => {
  const ofAddress = async () => values(await byId(lab(), "smtp_ip"))["resource-stickiness"];
  const pcs = (...words: string[]) => onNode(lab(), "node-01", "pcs", ...words);

  test("takes the place of the program's value, and yields to an operator's and to a preference", async (t) => {
    const project = await makeProject(t, lab(), { program: stack(`meta: { "resource-stickiness": 100 }`) });
    succeeded(await project.up());
    assert.equal(await ofAddress(), undefined);

    const node = await whereAre(lab(), ["smtp_ip"]);
    project.writeProgram(stack());
    succeeded(await project.up());
    assert.equal(await ofAddress(), "+01");
    assert.equal(await whereAre(lab(), ["smtp_ip"]), node);

    await pcs("resource", "meta", "smtp-stack", "resource-stickiness=0");
    succeeded(await project.up(["--refresh"]));
    assert.equal(await ofAddress(), undefined);

    await pcs("resource", "meta", "smtp-stack", "resource-stickiness=");
    await pcs("resource", "meta", "smtp_ip", "resource-stickiness=3");
    nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));

    await pcs("resource", "meta", "smtp_ip", "resource-stickiness=");
    const other = lab().nodes.find(({ name }) => name !== node)!.name;
    project.writeProgram(stack(`prefers: { node: "${other}", score: 2 }`));
    succeeded(await project.up(["--refresh"]));
    assert.equal(await ofAddress(), "+01");
    assert.equal(await whereAre(lab(), ["smtp_ip"]), other);
  });

  test("yields to resource defaults that are created after the stack", async (t) => {
    const program = `const smtp = ${stack(`standby: "hot"`)}
      new pacemaker.ResourceDefaults("stay", { connection, values: { "resource-stickiness": 50 } }, { dependsOn: smtp });`;
    const project = await makeProject(t, lab(), { program });
    succeeded(await project.up());
    assert.equal(await ofAddress(), undefined);
    nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
  });
});
