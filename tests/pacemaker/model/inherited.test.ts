import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { resolveMeta, commandToRemoveMeta } from "../../../provider/src/pacemaker/model/inherited";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import { cibWith } from "./fixtures";

const set = (id: string, role: string, more = "") =>
  `<meta_attributes id="${id}"${more}><nvpair id="${id}-r" name="target-role" value="${role}"/></meta_attributes>`;

describe("precedence of attribute sets", () => {
  const cases: [what: string, sets: string, role: string][] = [
    ["one set", set("a-1", "Stopped"), "Stopped"],
    ["of equal sets the last", set("a-1", "Stopped") + set("a-2", "Started"), "Started"],
    ["the set with the higher score", set("a-1", "Stopped", ` score="3"`) + set("a-2", "Started"), "Stopped"],
  ];
  for (const [what, sets, role] of cases)
    test(`resolveMeta and parseCib take target-role from the same set: ${what}`, () => {
      const text = cibWith(`<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">${sets}</primitive>`);
      assert.equal(resolveMeta(parsePlacement(text), "a", "target-role", 0)?.value, role);
      assert.equal(parseCib(text).primitives.get("a")?.meta["target-role"], role);
    });

  test("an attribute outside the first set is removed with cibadmin, because pcs edits only the first set", () => {
    const text = cibWith(
      `<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">${set("a-1", "Started") + set("a-2", "Stopped")}</primitive>`,
    );
    assert.equal(
      commandToRemoveMeta(resolveMeta(parsePlacement(text), "a", "target-role", 0)!, "target-role"),
      `cibadmin --delete --force --xpath "//meta_attributes[@id='a-2']/nvpair[@name='target-role']"`,
    );
  });

  test("an attribute from a set with a rule is removed from that set", () => {
    const ruled = set("night", "Stopped", ` score="10"`).replace(
      "><",
      `><rule id="r" score="0"><date_expression id="d" operation="gt" start="1970-01-01"/></rule><`,
    );
    const text = cibWith(
      `<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">${set("a-1", "Started")}${ruled}</primitive>`,
    );
    const found = resolveMeta(parsePlacement(text), "a", "target-role", Date.now());
    assert.equal(
      commandToRemoveMeta(found!, "target-role"),
      `cibadmin --delete --force --xpath "//meta_attributes[@id='night']/nvpair[@name='target-role']"`,
    );
  });

  test("cib-bootstrap-options takes precedence over other cluster property sets", () => {
    const more = `<cluster_property_set id="other"><nvpair id="o1" name="stonith-enabled" value="true"/><nvpair id="o2" name="placement-strategy" value="balanced"/></cluster_property_set></crm_config>`;
    const text = cibWith("").replace("</crm_config>", more);
    const { properties } = parsePlacement(text);
    assert.equal(properties["stonith-enabled"], "false");
    assert.equal(properties["placement-strategy"], "balanced");
  });
});
