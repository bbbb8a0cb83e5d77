/** What becomes of the constraints and tags on the group of an SmtpStack when its standby mode changes. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cib, makeProject, oneSuite, onFileCluster, whereAre } from "../../../harness/cluster";
import { all, one } from "../../../harness/cluster/xml";
import { assertRefused, constraint, createDummies, createXml, declare, deploy, shell } from "./helpers";

const stack = (standby: string): string =>
  declare("SmtpStack", "smtp", `ip, cidrNetmask, listeningPorts: [], standby: "${standby}"`);

onFileCluster(oneSuite("bookworm"), "a change of the standby mode", (lab) => {
  async function references(): Promise<Record<string, string>> {
    const document = one(await cib(lab()), "configuration");
    const constraints = ["rsc_location", "rsc_order"].flatMap((name) => all(document, name));
    return Object.fromEntries([
      ...constraints
        .filter(({ attributes }) => attributes.id!.startsWith("theirs-"))
        .map(({ attributes: { id, rsc, first } }) => [id, rsc ?? first]),
      ...all(document, "tag").map((tag) => [
        tag.attributes.id,
        all(tag, "obj_ref")
          .map(({ attributes }) => attributes.id)
          .join(),
      ]),
    ]) as Record<string, string>;
  }

  test("keeps an operator's constraints and tags in both directions, or is refused", async (t) => {
    const project = await makeProject(t, lab(), { program: "" });
    await deploy(project, stack("cold"));
    const group = one(await cib(lab()), "group");
    const id = group.attributes.id!;
    const [address, service] = all(group, "primitive").map(({ attributes }) => attributes.id!);
    const ban = (name: string, resource: string, node: string): string =>
      createXml(
        "constraints",
        `<rsc_location id="theirs-${name}" rsc="${resource}" node="${node}" score="-INFINITY"/>`,
      );
    await shell(
      lab(),
      `${createDummies("other")}
      pcs tag create night ${id}
      ${ban("group", id, "node-01")}
      ${ban("tag", "night", "node-02")}
      ${ban("service", service!, "node-01")}
      ${createXml("constraints", `<rsc_order id="theirs-after" first="${id}" then="other"/>`)}
      ${createXml("constraints", `<rsc_order id="needs" first="other" then="${id}" kind="Optional"/>`)}`,
    );
    const declared = constraint("Location", "ours", `resource: smtp.group, node: "node-03", score: 5`);
    await assertRefused(project, [
      [stack("hot"), "the constraint needs makes the service wait for other", "Nothing was changed"],
    ]);
    await shell(lab(), "pcs constraint delete needs");
    await deploy(project, stack("cold") + declared);
    await assertRefused(project, [
      [stack("hot") + declared, `the constraint ours belongs to a program: there, name ${address}`],
    ]);
    await deploy(project, stack("cold"));

    const carried = { "theirs-group": address, "theirs-tag": "night", "theirs-after": address, night: address };
    assert.doesNotMatch((await deploy(project, stack("hot"))).output, /is referenced by/);
    assert.deepEqual(await references(), { ...carried, "theirs-service": `${service}-clone` });
    assert.equal(await whereAre(lab(), [address!]), "node-03");

    await shell(lab(), `pcs tag create everywhere ${service}-clone`);
    assert.doesNotMatch((await deploy(project, stack("cold"))).output, /is referenced by/);
    assert.deepEqual(await references(), { ...carried, "theirs-service": service, everywhere: service });
    assert.equal(await whereAre(lab(), [address!, service!]), "node-03");
  });
});
