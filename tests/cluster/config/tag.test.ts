/** The lifecycle of a Tag in the CIB, including members that others add. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Lab } from "../../../lab";
import {
  cib,
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { all } from "../harness/xml";

const pcs = (lab: Lab, words: string) => onNode(lab, lab.nodes[0]!.name, "pcs", ...words.split(" "));

/** Returns the sorted members of each tag. */
async function tags(lab: Lab): Promise<Record<string, string[]>> {
  return Object.fromEntries(
    all(await cib(lab), "tag").map((tag) => [
      tag.attributes.id ?? "",
      all(tag, "obj_ref")
        .map(({ attributes }) => attributes.id ?? "")
        .sort(),
    ]),
  );
}

const resources = `
const [a, b, c] = ["a", "b", "c"].map((id) => new pacemaker.Primitive(id, { connection, agent: "ocf:pacemaker:Dummy", operations: { stop: { timeout: "20s" } } }));
`;

const tag = (members: string, more = "") =>
  `const night = new pacemaker.Tag("night", { connection, resources: [${members}]${more} });\n`;

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "Tag", (lab) => {
    test("creates, updates, repairs, replaces, adopts and deletes a tag", async (t) => {
      const before = await configuration(lab());
      const project = await makeProject(t, lab(), { program: resources + tag("a, b.resourceId") });
      succeeded(await project.up());
      assert.deepEqual(await tags(lab()), { night: ["a", "b"] });
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // A constraint on the tag applies to all its members.
      const away = `new pacemaker.LocationConstraint("away", { connection, resource: night, node: "node-01", score: "-INFINITY" });`;
      project.writeProgram(resources + tag("a, b, c") + away);
      succeeded(await project.up());
      const placed = await statuses(lab());
      for (const id of ["a", "b", "c"]) assert.notEqual(placed.get(id)?.nodes[0], "node-01", id);
      project.writeProgram(resources + tag("a, b"));
      succeeded(await project.up());
      assert.deepEqual(await tags(lab()), { night: ["a", "b"] });

      // A member that an operator removed is restored. A member that an operator added is kept.
      await pcs(lab(), "resource create theirs ocf:pacemaker:Dummy");
      await pcs(lab(), "tag update night add theirs remove a");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /resources/);
      succeeded(await project.up(["--refresh"]));
      assert.deepEqual(await tags(lab()), { night: ["a", "b", "theirs"] });
      project.writeProgram(resources + tag("b, c"));
      succeeded(await project.up());
      assert.deepEqual(await tags(lab()), { night: ["b", "c", "theirs"] });

      // A new id replaces the tag. The operator's member stays in the old one.
      project.writeProgram(resources + tag("b", `, resourceId: "late"`));
      const replaced = succeeded(await project.up());
      assert.match(replaced.output, /night: is left in the cluster, because it still contains their/);
      assert.deepEqual(await tags(lab()), { night: ["theirs"], late: ["b"] });

      // The preview refuses invalid inputs.
      for (const [members, more, words] of [
        ["", "", "is empty, but a tag must have at least one resource"],
        ["a, a", "", "names a resource twice"],
        [`"late"`, `, resourceId: "late"`, "late is a <tag>: only resources"],
        ["b", `, resourceId: "cib-bootstrap-options"`, "already uses this id for a <cluster_property_set>"],
        ["b", `, resourceId: "c"`, "two resources of this program have this id"],
      ] as const) {
        project.writeProgram(resources + tag(members, more));
        failedWith(await project.preview(), words);
      }

      // An existing object is adopted if it matches, refused if it differs, and changed with adopt: "update".
      await pcs(lab(), "tag create hand a c");
      const adopting = (members: string, more = "") =>
        resources +
        tag("b", `, resourceId: "late"`) +
        tag(members, `, resourceId: "hand"${more}`)
          .replace("const night", "const hand")
          .replace(`Tag("night"`, `Tag("hand"`);
      project.writeProgram(adopting("a, c"));
      const kept = await epoch(lab());
      succeeded(await project.up());
      assert.equal(await epoch(lab()), kept);
      const other = await makeProject(t, lab(), { program: "" });
      other.writeProgram(tag(`"a", "b"`, `, resourceId: "hand"`));
      failedWith(
        await other.preview(),
        /hand exists in the cluster and differs/,
        "it contains a, c, but the program declares a, b",
      );
      other.writeProgram(tag(`"a", "b"`, `, resourceId: "hand", adopt: "update"`));
      succeeded(await other.up());
      assert.deepEqual((await tags(lab())).hand, ["a", "b", "c"]);

      succeeded(await other.destroy());
      assert.deepEqual((await tags(lab())).hand, ["c"]);
      succeeded(await project.destroy());
      assert.deepEqual(await tags(lab()), { night: ["theirs"] });
      await pcs(lab(), "tag remove night");
      await pcs(lab(), "resource delete theirs");
      // pcs leaves the empty section in the CIB.
      const after = await configuration(lab());
      assert.equal(after.replace(/\n *<tags>$/m, ""), before);
    });
  });
