/** A deletion by pcs or by cibadmin reads, validates and writes the whole CIB, so a batch must not need one for each. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cibText, oneSuite, onFileCluster } from "../../../harness/cluster";
import { heldStoppedMeta } from "../../../provider/src/pacemaker/marks/staged";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { deletePrimitiveCommand } from "../../../provider/src/pacemaker/model/removal";
import { deleteResource } from "../../../provider/src/pacemaker/pcs/commands";
import { differenceOf, stageOn } from "./staging";

/** A primitive as a destroy has stopped it. */
const stopped = (id: string): string =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="${id}-meta">` +
  Object.entries(heldStoppedMeta(id))
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("") +
  "</meta_attributes></primitive>";

onFileCluster(oneSuite("bookworm"), "deletions", (lab) => {
  test("of stopped primitives start neither pcs nor cibadmin, and have the result of pcs", async () => {
    const ids = Array.from({ length: 20 }, (_, index) => `job${index}`);
    const cib = (await cibText(lab())).replace("<resources/>", `<resources>${ids.map(stopped).join("")}</resources>`);
    // The ids of the remaining ones begin with that of a deleted one.
    const deleted = ids.slice(0, 10);
    const commands = deleted.map((id) => deletePrimitiveCommand(parseCib(cib), id));
    const batched = await stageOn(lab(), cib, commands);
    const byPcs = await stageOn(lab(), cib, deleted.map(deleteResource));
    assert.deepEqual([batched.calls.length, batched.cibadminCount], [0, 0]);
    assert.ok(byPcs.cibadminCount >= deleted.length);
    assert.equal(differenceOf(batched).match(/operation="delete"/g)?.length, 10);
    assert.equal(differenceOf(batched), differenceOf(byPcs));
  });
});
