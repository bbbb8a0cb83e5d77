import assert from "node:assert/strict";
import { test } from "node:test";
import {
  editMainCfUndoably,
  editMasterCfUndoably,
  findDroppedFiles,
} from "../../../provider/src/mail/configuration/model/formerSettings";
import { parseMainCf } from "../../../provider/src/mail/configuration/model/mainCf";
import { parseMasterCf } from "../../../provider/src/mail/configuration/model/masterCf";

const edit = (text: string, changes: Record<string, string | null>, files = {}) =>
  editMainCfUndoably(text, changes, [], files);
const stock = "# A comment\nbanner = $myhostname\n  ESMTP\nempty =\ndelimiter = +\n";

test("a revert restores what was changed, removed, added or repeated, and a second edit changes nothing", () => {
  const first = edit(stock, { own: "1" });
  const changes = { own: "1", banner: "new", empty: null, added: "x", delimiter: "+" };
  const changed = edit(edit(first, { ...changes, banner: "between" }), changes);
  assert.equal(parseMainCf(changed).get("banner"), "new");
  assert.equal(edit(changed, changes), changed);
  assert.deepEqual(parseMainCf(edit(changed, { own: "1" })), parseMainCf(first));
  assert.deepEqual(parseMainCf(edit(changed, {})), parseMainCf(stock));
});

test("a value that the first program repeats is its own, and leaves with it", () => {
  assert.equal(parseMainCf(edit(edit(stock, { delimiter: "+" }), {})).has("delimiter"), false);
});

test("a service gets its former fields, and a new one is removed", () => {
  const services = "smtp inet n - y - - smtpd\n  -o a=b\npickup unix n - y 60 1 pickup\n";
  const changed = editMasterCfUndoably(services, {
    "smtp/inet": "n - y - 1 postscreen",
    "pickup/unix": null,
    "[::1]:26/inet": "n - n - - smtpd",
  });
  assert.deepEqual([...parseMasterCf(changed).keys()], ["smtp/inet", "[::1]:26/inet"]);
  assert.deepEqual(parseMasterCf(editMasterCfUndoably(changed, {})), parseMasterCf(services));
});

test("a file counts as the node's own only if the package has not written it", () => {
  const files = { "/a b": {}, "/ours": { sha256: "1", written: "1" }, "/theirs": { sha256: "2" } };
  const declared = edit(stock, {}, files);
  const afterRollout = edit(declared, {}, { ...files, "/theirs": { sha256: "3", written: "3" } });
  assert.equal(afterRollout, declared);
  assert.deepEqual(findDroppedFiles(declared, edit(declared, {})), [
    { path: "/a b", wasPresent: false },
    { path: "/ours", wasPresent: false },
    { path: "/theirs", wasPresent: true },
  ]);
});
