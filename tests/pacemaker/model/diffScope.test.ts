import test from "node:test";
import assert from "node:assert/strict";
import type { Cib } from "../../../provider/src/pacemaker/model/cib";
import { sectionsRelevantToDiff } from "../../../provider/src/pacemaker/model/patch";

const diffOf = (...changes: string[]) => `<diff format="2">${changes.join("")}</diff>\n`;
const scope = (sections: string, diff: string) =>
  sectionsRelevantToDiff({ text: `<cib><configuration><resources/>${sections}</configuration></cib>` } as Cib, diff);

const pair = (name: string) => `<nvpair id="${name}" name="${name}" value="1"/>`;
const set = (id: string, ...names: string[]) =>
  `<cluster_property_set id="${id}">${names.map(pair).join("")}</cluster_property_set>`;
const options = (...names: string[]) => set("cib-bootstrap-options", ...names);
const marks = (...names: string[]) => set("pulumi-cluster-marks", ...names);
const config = (...sets: string[]) => `<crm_config>${sets.join("")}</crm_config>`;

const configPath = "/cib/configuration/crm_config";
const setPath = (id: string) => `${configPath}/cluster_property_set[@id='${id}']`;
const create = (path: string, xml: string) => `<change operation="create" path="${path}" position="1">${xml}</change>`;
const remove = (path: string) => `<change operation="delete" path="${path}"/>`;
const marksPath = setPath("pulumi-cluster-marks");

test("a diff depends on a section that it creates", () => {
  const diff = diffOf(create("/cib/configuration", `<alerts><alert id="a" path="/a"/></alerts>`));
  assert.notEqual(scope("", diff), scope(`<alerts><alert id="b" path="/b"/></alerts>`, diff));
});

for (const [name, change, existing] of [
  ["creates the set of the marks", create(configPath, marks("m")), ""],
  ["adds a mark", create(marksPath, pair("n")), marks("m")],
  ["adds a mark, with escaped quotes in its path", create(marksPath.replaceAll("'", "&apos;"), pair("n")), marks("m")],
  ["removes a mark", remove(`${marksPath}/nvpair[@id='m']`), marks("m", "n")],
  ["removes the set of the marks", remove(marksPath), marks("m")],
] as const) {
  const before = config(options("a"), existing);
  const newProperty = config(options("a", "b"), existing);

  test(`a diff that ${name} depends on the marks and on their position, and not on the properties`, () => {
    const diff = diffOf(change, create("/cib/configuration/resources", `<primitive id="p"/>`));
    assert.equal(scope(newProperty, diff), scope(before, diff));
    assert.notEqual(scope(config(options("a"), marks("m", "other")), diff), scope(before, diff));
    assert.notEqual(scope(config(existing), diff), scope(before, diff));
  });

  test(`a diff that ${name} and changes a property depends on the properties`, () => {
    for (const other of [
      create(setPath("cib-bootstrap-options"), pair("c")),
      create(configPath, set("more", "c")),
      remove(setPath("pulumi-cluster-marks-2")),
    ])
      assert.notEqual(scope(newProperty, diffOf(change, other)), scope(before, diffOf(change, other)), other);
  });
}
