import assert from "node:assert/strict";
import { test } from "node:test";
import { ObjectOwners } from "../../../provider/src/engine/lifecycle/objectOwners";

const object = { key: "ip", connection: { hosts: ["10.9.0.1", "10.9.0.2"] } };

test("an object is protected from the time that its owner is confirmed until it is checked again", () => {
  const owners = new ObjectOwners();
  owners.recordChecked(object, "new");
  assert.equal(owners.otherOwners("ip", "old").length > 0, false);
  owners.confirm(object, "new");
  assert.deepEqual(
    ["old", undefined, "new"].map((urn) => owners.otherOwners("ip", urn).length > 0),
    [true, true, false],
  );
  owners.recordChecked(object, "new");
  assert.equal(owners.otherOwners("ip", "old").length > 0, false);
});

test("the diff of a resource that has left the program does not take the object from a checked owner", () => {
  const owners = new ObjectOwners();
  owners.recordChecked(object, "new");
  owners.confirm(object, "old");
  assert.equal(owners.otherOwners("ip", "old").length > 0, true);
});

test("the same id has one owner for each route", () => {
  const owners = new ObjectOwners();
  const elsewhere = { ...object, connection: { hosts: ["10.9.1.1"] } };
  owners.confirm(object, "first");
  owners.confirm(elsewhere, "second");
  assert.deepEqual(
    owners.otherOwners("ip", "second").map(({ connection }) => connection),
    [object.connection],
  );
});
