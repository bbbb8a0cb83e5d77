/** Changes of a stack with members next to its address. postfix/cloudMembers.test.ts runs such members. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  makeProject,
  oneSuite,
  onEveryNode,
  onFileCluster,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { cloudAgent, installCloudAgent } from "../postfix/cloud";
import { assertUpToDate, declare, deploy, previewOf, shell } from "./helpers";

function stack(inputs: object, place?: string, agent = cloudAgent): string {
  const common = `ip, cidrNetmask, listeningPorts: [], ...${JSON.stringify(withOnly(inputs))}`;
  if (place === undefined) return declare("SmtpStack", "smtp", common);
  return (
    declare("Primitive", "cloud", { agent, group: "smtp-stack" }) +
    declare("SmtpStack", "smtp", `${common}, members: [{ id: cloud.resourceId, place: "${place}" }]`)
  );
}

onFileCluster(oneSuite("bookworm"), "a network member", (lab) => {
  async function assertBound(address = "smtp_ip"): Promise<void> {
    const text = await configuration(lab());
    for (const kind of ["colocation", "order"]) assert.match(text, new RegExp(`"${kind}-cloud-${address}-network"`));
    assert.doesNotMatch(text, /pulumi-(waiting|staged)/);
    assert.ok(await whereAre(lab(), ["cloud", address]));
  }

  test("follows the changes of its program", async (t) => {
    t.after(() => onEveryNode(lab(), "rm -rf /usr/lib/ocf/*/pulumi-pacemaker"));
    await installCloudAgent(t, lab());
    const empty = await configuration(lab());
    const project = await makeProject(t, lab(), { program: "" });
    const hot = { standby: "hot" };
    const other = "ocf:pacemaker:Dummy";

    // The preview of up says if it keeps autoDrain from beginning.
    const output = await previewOf(project, stack({ autoDrain: true }, "before"));
    assert.match(output, /autoDrain delivers nothing, because the mail may need cloud.*"afterAddress"/);
    assert.doesNotMatch(await previewOf(project, stack({ autoDrain: true }, "afterAddress")), /autoDrain/);
    succeeded(await project.up());

    // In hot standby, the address avoids a node that cannot run it.
    await deploy(project, stack(hot, "beforeAddress"));
    await assertBound();
    await assertUpToDate(project);
    assert.match((await ours(lab(), ["adopt"])).stdout, /id: cloud.resourceId, place: "beforeAddress"/);
    const node = await whereAre(lab(), ["smtp_ip"]);
    const ban = `CIB_file=/run/copy.xml crm_resource --ban --resource cloud --node ${node}`;
    const actions = await shell(lab(), `cibadmin --query >/run/copy.xml; ${ban}; crm_simulate -Rx /run/copy.xml`);
    for (const id of ["cloud", "smtp_ip"]) assert.match(actions, new RegExp(`Move +${id} `));

    // It is replaced.
    await deploy(project, stack(hot, "beforeAddress", other));
    await assertBound();

    // The address is replaced.
    await deploy(project, stack(hot, "beforeAddress", other), ["--replace", "**::smtp_ip"]);
    await assertBound();
    await deploy(project, stack({ ...hot, ids: { ip: "vip" } }, "beforeAddress", other));
    await assertBound("vip");

    // It is removed, and added again.
    await deploy(project, stack({ ...hot, ids: { ip: "vip" } }));
    assert.doesNotMatch(await configuration(lab()), /"cloud"/);
    await previewOf(project, stack({ ...hot, ids: { ip: "vip" } }, "beforeAddress"));
    succeeded(await project.up());
    await assertBound("vip");

    // Cold standby has none of its constraints, and a destroy leaves nothing.
    await deploy(project, stack({ ids: { ip: "vip" } }, "beforeAddress"));
    assert.doesNotMatch(await configuration(lab()), /-network"/);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), empty);
  });
});
