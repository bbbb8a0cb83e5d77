import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  deletePrimitiveByXPathCommands,
  deleteReferencesCommands,
} from "../../../provider/src/pacemaker/model/removal";
import { deleteByXPath } from "../../../provider/src/pacemaker/pcs/commands";
import { cibWith } from "./fixtures";

const dummy = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;

const cib = parseCib(
  cibWith(
    `<clone id="copies">${dummy("cloned")}</clone>
    <group id="single">${dummy("only")}</group>
    <group id="pair">${dummy("first")}${dummy("second")}</group>`,
  ),
);

describe("deleting a primitive by XPath", () => {
  for (const [id, element, parent] of [
    ["cloned", "clone", "copies"],
    ["only", "group", "single"],
  ] as const)
    test(`deletes the ${element} that would be empty, and the references to both`, () => {
      assert.deepEqual(deletePrimitiveByXPathCommands(cib, id), [
        ...deleteReferencesCommands(id),
        ...deleteReferencesCommands(parent),
        deleteByXPath(`/cib/configuration/resources//${element}[@id="${parent}"]`),
      ]);
    });

  test("keeps a group that has other members", () => {
    assert.deepEqual(deletePrimitiveByXPathCommands(cib, "first"), [
      ...deleteReferencesCommands("first"),
      deleteByXPath(`/cib/configuration/resources//primitive[@id="first"]`),
    ]);
  });
});
