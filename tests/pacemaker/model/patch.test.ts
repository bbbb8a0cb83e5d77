import test from "node:test";
import assert from "node:assert/strict";
import { versionedPatch } from "../../../provider/src/pacemaker/model/patch";
import { parseXml } from "../../../provider/src/pacemaker/model/xml";
import { fixture, suites } from "./fixtures";

const version = { adminEpoch: 1, epoch: 22, numUpdates: 333 };
const header =
  `<version><source admin_epoch="1" epoch="22" num_updates="333"/>` +
  `<target admin_epoch="1" epoch="23" num_updates="0"/></version>`;

for (const suite of suites)
  test(`the version comes first in what crm_diff of ${suite} printed, and the rest stays`, () => {
    const diff = fixture(suite, "crm_diff.xml");
    assert.equal(
      versionedPatch(diff, version),
      diff.trimEnd().replace(`<diff format="2">`, `<diff format="2">${header}`),
    );
    const root = parseXml(versionedPatch(diff, version)!);
    assert.deepEqual(
      root.children.map((found) => found.name),
      ["version", "change"],
    );
  });

test("the text around the difference is left out", () => {
  const bare = `<diff format="2"><change operation="delete" path="/a"/></diff>`;
  const wanted = `<diff format="2">${header}<change operation="delete" path="/a"/></diff>`;
  for (const text of [bare, `${bare}\n`, `<?xml version="1.0"?>\n${bare}`, `${bare}\nmesg: ttyname failed\n`])
    assert.equal(versionedPatch(text, version), wanted);
});

test("a raised admin_epoch changes the root, and keeps its other attributes", () => {
  const cib = `<cib validate-with="pacemaker-3.9" admin_epoch="1" epoch="22" num_updates="333" dc-uuid="2"><status/></cib>`;
  const rootAfter = (change: string) => {
    const patch = parseXml(versionedPatch(`<diff format="2">${change}</diff>`, version, { adminEpoch: 70, cib })!);
    assert.deepEqual(patch.children[0]!.children[1]!.attributes, { admin_epoch: "70", epoch: "23", num_updates: "0" });
    return patch.children.at(-1)!.children[1]!.children[0]!.attributes;
  };
  const raised = { admin_epoch: "70", epoch: "23", num_updates: "0", "dc-uuid": "2" };
  assert.deepEqual(rootAfter(`<change operation="delete" path="/a"/>`), {
    "validate-with": "pacemaker-3.9",
    ...raised,
  });
  const upgrade = `<change operation="modify" path="/cib"><change-result><cib validate-with="pacemaker-4.0" dc-uuid="2"/></change-result></change>`;
  assert.deepEqual(rootAfter(upgrade), { "validate-with": "pacemaker-4.0", ...raised });
});

test("no difference is no patch", () => {
  for (const text of ["", "\n", `<diff format="2"/>`, `<diff/>\n`])
    assert.equal(versionedPatch(text, version), undefined);
});

test("a difference that was cut off is refused", () => {
  const cut = fixture("trixie", "crm_diff.xml").slice(0, 200);
  assert.throws(() => versionedPatch(cut, version), Error);
});
