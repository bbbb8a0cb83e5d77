/** Objects that a stack has created, and that another resource then finds in the cluster. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Properties } from "../../../provider/src/engine/manifest/inputs";
import { Command, type RunOptions, type Stack } from "./engine";
import type { Declared, Kind } from "./program";
import { Site } from "./site";

function oneCluster() {
  const site = new Site(0);
  const connection = { hosts: site.hostsIn(0), privateKey: "the private key" };
  const openHost = async (_: unknown, address: string) => (await site.openAt(connection, address, "the private key"))!;
  const run = async (stack: Stack, program?: Declared[], options: RunOptions = {}): Promise<void> => {
    const command = new Command(stack, { openHost, configured: connection }, options);
    await (program ? command.up(program) : command.destroy());
    assert.ok(command.errors.length === 0, command.errors.join("\n"));
  };
  const declare = (name: string, type: string, inputs: Properties, kind: Kind = "properties"): Declared => ({
    name,
    type,
    inputs: { connection, resourceId: kind, ...inputs },
    part: "main",
    kind,
    aliases: [],
    dependencies: [],
    places: [],
  });
  const configuration = (): string => site.cib().replace(/^<cib [^>]*>/, "");
  const [first, second]: Stack[] = ["mail/first", "mail/second"].map((name) => ({ name, state: [] }));
  return { site, run, declare, configuration, empty: configuration(), first: first!, second: second! };
}

const inputsByType = {
  clusterProperties: { properties: { "batch-limit": 10 } },
  resourceDefaults: { values: { "resource-stickiness": 100 } },
  nodeAttributes: { node: "node-01", attributes: { rack: "a" } },
};

for (const [type, inputs] of Object.entries(inputsByType))
  describe(type, () => {
    test("the destroy of a stack that has adopted it does not bring back what the owner has deleted", async () => {
      const { run, declare, configuration, empty, first, second } = oneCluster();
      for (const stack of [first, second]) await run(stack, [declare("shared", type, inputs)]);
      for (const stack of [first, second]) await run(stack);
      assert.equal(configuration(), empty);
    });

    test("the destroy of the new owner removes it after a hand-over", async () => {
      const { site, run, declare, configuration, empty, first, second } = oneCluster();
      for (const stack of [first, second]) await run(stack, [declare("shared", type, inputs)]);
      for (const mark of Object.keys(site.marks)) site.marks[mark] = second.name;
      await run(second);
      assert.equal(configuration(), empty);
    });

    test("a destroy removes it after a rename without an alias", async () => {
      const { run, declare, configuration, empty, first } = oneCluster();
      for (const name of ["old", "new"]) await run(first, [declare(name, type, inputs)]);
      await run(first);
      assert.equal(configuration(), empty);
    });
  });

test("a constraint does not start the resource of another stack that waits for it", async () => {
  const { site, run, declare, second } = oneCluster();
  site.edit("resource create web systemd:nginx meta target-role=Stopped pulumi-staged=constraint");
  site.marks["pulumi-owner-web"] = "mail/first";
  const inputs = { resource: "web", node: "node-01", score: 50 };
  await assert.rejects(
    run(second, [declare("prefer", "locationConstraint", inputs, "constraint")], { skipPreview: true }),
    /web belongs to the stack mail\/first/,
  );
  assert.equal(site.runsOn("web"), undefined);
});

test("the first preview of a renamed stack lets it put its resource into a new group", async () => {
  const { site, run, declare, first } = oneCluster();
  const service = (more: Properties) => declare("web", "systemdResource", { unit: "nginx", ...more }, "service");
  await run(first, [service({})]);
  first.name = "mail/renamed";
  await run(first, [service({ group: "group" }), declare("group", "resourceGroup", { members: ["service"] }, "group")]);
  assert.equal(site.groupOf("service")?.id, "group");
});
