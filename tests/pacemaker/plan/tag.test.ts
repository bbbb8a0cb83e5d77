import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { deleteReferencesCommands, removeFromTagsCommands } from "../../../provider/src/pacemaker/model/removal";
import { planTag, planTagDeletion, readTagResources } from "../../../provider/src/pacemaker/plan/tag";
import { cibWith } from "../model/fixtures";

const dummy = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;

const cib = parseCib(
  cibWith(
    ["a", "b", "c"].map(dummy).join("") + `<template id="kind" class="ocf" provider="pacemaker" type="Dummy"/>`,
  ).replace(
    "</configuration>",
    `<tags><tag id="night"><obj_ref id="a"/><obj_ref id="b"/></tag><tag id="other"><obj_ref id="c"/></tag></tags></configuration>`,
  ),
);

const plan = (id: string, resources: string[], previous?: string[], adopts = false) =>
  planTag(cib, { id, resources }, previous && { id, resources: previous }, adopts).map((command) => command.join(" "));

const written = (id: string, ...resources: string[]) =>
  `cibadmin --modify --allow-create --xml-text <configuration><tags><tag id="${id}">` +
  `${resources.map((one) => `<obj_ref id="${one}"/>`).join("")}</tag></tags></configuration>`;

const without = (id: string, resource: string) =>
  `cibadmin --delete-all --force --xpath //tags/tag[@id="${id}"]/obj_ref[@id="${resource}"]`;

describe("a tag", () => {
  test("is deleted with its last resource, even if several are removed at once", () => {
    assert.deepEqual(
      removeFromTagsCommands(cib, "a", "b").map((command) => command.join(" ")),
      ["tag remove night"],
    );
  });

  test("is created, and adds new references before it removes old ones", () => {
    assert.deepEqual(plan("new", ["a", "c"]), [written("new", "a", "c")]);
    assert.deepEqual(plan("night", ["b", "c"], ["a", "b"]), [written("night", "c"), without("night", "a")]);
  });

  test("keeps its references in a preview while none of the new resources exists", () => {
    assert.deepEqual(plan("other", [], ["c"]), []);
  });

  test("is deleted with its last resource, together with a constraint that refers to it", () => {
    const named = parseCib(
      cib.text.replace("</constraints>", `<rsc_location id="away" rsc="other" node="one" score="-5"/></constraints>`),
    );
    const words = (id: string) => removeFromTagsCommands(named, id).map((command) => command.join(" "));
    assert.deepEqual(words("c"), [
      ...deleteReferencesCommands("other").map((command) => command.join(" ")),
      "tag remove other",
    ]);
    assert.deepEqual(words("a"), ["tag update night remove a"]);
  });

  test("is left unchanged if it contains all the declared resources, in any order, and others", () => {
    assert.deepEqual(plan("night", ["b", "a"]), []);
    assert.deepEqual(plan("night", ["b"]), []);
    assert.deepEqual(plan("night", ["b"], ["b"]), []);
  });

  test("is updated if it exists and adoption allows that, and keeps other people's references", () => {
    assert.throws(
      () => plan("night", ["a", "c"]),
      /night exists in the cluster and differs from what is declared:\n- it contains a, b, but the program declares a, c/,
    );
    assert.deepEqual(plan("night", ["a", "c"], undefined, true), [written("night", "c")]);
  });

  test("is refused if its id is in use or it refers to something other than a resource", () => {
    assert.throws(() => plan("a", ["b"]), /a: the cluster's configuration already uses this id for a <primitive>/);
    for (const [id, what] of [
      ["other", "tag"],
      ["kind", "template"],
    ] as const)
      assert.throws(() => plan("new", ["a", id]), new RegExp(`new: ${id} is a <${what}>: only resources`));
    assert.throws(() => plan("new", ["nobody"]), /new: nobody is not in the/);
  });

  test("is deleted with its last reference, and is kept if others have added references", () => {
    const remove = (resources: string[], id = "night") => {
      const { commands, kept } = planTagDeletion(cib, { id, resources });
      return [commands.map((command) => command.join(" ")), kept];
    };
    assert.deepEqual(remove(["a", "b"]), [[`cibadmin --delete-all --force --xpath //tags/tag[@id="night"]`], []]);
    assert.deepEqual(remove(["a", "c"]), [[without("night", "a")], ["b"]]);
    assert.deepEqual(remove(["a"], "gone"), [[], []]);
  });

  test("is kept while a constraint refers to it, and reports that constraint", () => {
    const named = parseCib(
      cib.text.replace("</constraints>", `<rsc_location id="away" rsc="night" node="one" score="-5"/></constraints>`),
    );
    assert.deepEqual(readTagResources(named, "night"), ["a", "b"]);
    assert.throws(
      () => planTagDeletion(named, { id: "night", resources: ["a", "b"] }),
      /night is still referenced by the constraint away/,
    );
    // References that others have added keep the tag and its constraint, which then applies to fewer resources.
    const { kept, named: holding } = planTagDeletion(named, { id: "night", resources: ["a"] });
    assert.deepEqual([kept, holding], [["b"], ["the constraint away"]]);
  });
});
