import assert from "node:assert/strict";
import { test } from "node:test";
import { nextAdminEpoch } from "../../../provider/src/pacemaker/transaction/push";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../model/fixtures";

const mark = `<nvpair id="pulumi-no-quorum-smtp_gate" name="no-quorum-policy" value="ignore"/>`;
const aMinuteIn = Date.UTC(2025, 0, 1, 0, 1);

const cib = (adminEpoch: number, properties = "") =>
  parseCib(cibWith("", { version: { adminEpoch } }).replace("</cluster_property_set>", `${properties}$&`));

test("a cluster without a gate keeps its admin_epoch", () => {
  assert.equal(nextAdminEpoch(cib(0), "<diff/>", aMinuteIn), undefined);
});

test("a change that adds a gate, and each one after it, sets admin_epoch to its time", () => {
  assert.equal(nextAdminEpoch(cib(0), mark, aMinuteIn), 60);
  assert.equal(nextAdminEpoch(cib(3, mark), "<diff/>", aMinuteIn), 60);
});

test("admin_epoch also rises if the clock is behind it", () => {
  assert.equal(nextAdminEpoch(cib(100, mark), "<diff/>", aMinuteIn), 101);
});
