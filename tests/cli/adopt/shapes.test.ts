/** Property test of adopt on random configurations from harness/generated/shapes.ts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import ts from "typescript";
import { adoptCib } from "../../../provider/src/cli/adopt";
import { printProgram } from "../../../provider/src/cli/adopt/program";
import { parseCib, type Cib } from "../../../provider/src/pacemaker/model/cib";
import { configurationOf } from "../../../provider/src/pacemaker/model/settings";
import { child, descendants } from "../../../provider/src/pacemaker/model/xml";
import { readFencingLevels } from "../../../provider/src/pacemaker/plan/stonithLevel";
import { cibWithPieces, shapes, type Piece } from "../../../harness/generated/shapes";
import { fixture } from "../../pacemaker/model/fixtures";

const empty = fixture("bookworm", "cib-smtp.xml").replace(/<resources>[^]*<\/resources>/, "<resources/>");

/** The ids of the CIB objects that adopt must either declare or list as undeclared. */
function idsIn(cib: Cib): string[] {
  const known = ["template", "bundle", "tag", "alert", "acl_role"];
  return [
    ...[...cib.primitives.values()]
      // A primitive in a bundle is covered by the bundle's id.
      .filter(({ parent }) => parent?.kind !== "bundle")
      .map(({ id }) => id),
    ...cib.groups.keys(),
    ...cib.clones.keys(),
    ...cib.constraints.map(({ id }) => id),
    ...[...cib.ids].filter(([, name]) => known.includes(name)).map(([id]) => id),
  ];
}

/** The ids of the resources' attribute sets that have a rule. adopt does not declare them, but must mention them. */
const ruledIn = (cib: Cib): string[] =>
  [...descendants(child(configurationOf(cib), "resources")!)]
    .filter((element) => child(element, "rule"))
    .map(({ attributes }) => attributes.id!);

test("adopt declares each CIB object or lists it as undeclared, exactly once, and prints a program without syntax errors", () => {
  const pieces = fc.record(shapes, { requiredKeys: [] });
  fc.assert(
    fc.property(pieces, (chosen) => {
      const cib = parseCib(cibWithPieces(empty, Object.values(chosen) as Piece[]));
      const { sections, undeclared } = adoptCib(cib, new Map());
      const declared = sections.flatMap(({ declarations }) => declarations);
      const named = [...declared, ...undeclared].map(({ id }) => id);
      assert.deepEqual(
        idsIn(cib).filter((id) => !named.includes(id)),
        [],
      );
      assert.deepEqual(
        named.filter((id, index) => named.indexOf(id) < index),
        [],
      );
      const levels = declared.filter(({ kind }) => kind === "stonithLevel");
      assert.equal(levels.length, readFencingLevels(cib).length);

      const text = printProgram(sections, undeclared, () => "head");
      assert.deepEqual(
        ruledIn(cib).filter((id) => !text.includes(` ${id} `)),
        [],
      );
      const { diagnostics } = ts.transpileModule(text, { reportDiagnostics: true });
      assert.deepEqual(
        diagnostics?.map(({ messageText }) => messageText),
        [],
        text,
      );
    }),
    { numRuns: 60, seed: 1 },
  );
});
