/** A new resource never runs on a node that its constraints forbid. The nodes are sampled every 50 ms. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, makeProject, nothingChanged, onLab, Sampler, statuses, succeeded, suitesOr } from "../harness";
import { constraint, dummies, tag } from "../config/constraintHelpers";

for (const suite of suitesOr("trixie"))
  onLab(suite, "a resource that is created with its constraints", (lab) => {
    test("never runs on a forbidden node", async (t) => {
      const address = `const address = new pacemaker.FloatingIp("address", { connection, ip, cidrNetmask });\n`;
      const project = await makeProject(t, lab(), { program: address });
      succeeded(await project.up());
      const [usual] = (await statuses(lab())).get("address")!.nodes;
      succeeded(await project.destroy());

      const away = (what: string) =>
        constraint("Location", "away", `resource: ${what}, node: "${usual}", score: "-INFINITY"`) +
        constraint("Location", "where", `resource: ${what}, rule: "#uname eq node-03", score: 50`);
      const group =
        `const member = new pacemaker.FloatingIp("member", { connection, ip, cidrNetmask, group: "both" });\n` +
        `const next = new pacemaker.Primitive("next", { connection, agent: "ocf:pacemaker:Dummy", group: "both" });\n` +
        `const both = new pacemaker.ResourceGroup("both", { connection, members: [member.resourceId, next.resourceId] });\n`;
      const nodes = lab().nodes.map(({ name }) => name);
      for (const [program, id] of [
        [address + away("address"), "address"],
        [group + away("both"), "member"],
        [group + tag("both") + away("night"), "member"],
        [address + tag("address") + away("night"), "address"],
        [
          dummies("a") +
            address +
            away("address.resourceId") +
            constraint("Colocation", "with", `resource: a, withResource: address`),
          "address",
        ],
      ] as const) {
        const sampler = await Sampler.start(lab());
        t.after(() => sampler.stop());
        project.writeProgram(program);
        succeeded(await project.up());
        assert.equal((await statuses(lab())).get(id)?.role, "Started");
        const [node] = (await statuses(lab())).get(id)!.nodes;
        await sampler.stop();
        // The address was never on another node.
        for (const name of nodes)
          assert.equal(
            sampler.samples(name).some(({ holds }) => holds),
            name === node,
            name,
          );
        assert.notEqual(node, usual);
        assert.doesNotMatch(await configuration(lab()), /pulumi-/);
        nothingChanged(await project.up(["--expect-no-changes"]));
        succeeded(await project.destroy());
      }
    });
  });
