import { endProgram, startProgram } from "./mocks";
import test, { afterEach } from "node:test";
import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack } from "../../../provider/src";

afterEach(endProgram);

const cases: [string, unknown, RegExp][] = [
  ["a single name", "opendkim", /requires must be a plain list/],
  ["an empty name", [""], /requires\[0\] must be the name of a unit/],
  ["null as an entry", ["opendkim", null], /requires\[1\] must be the name of a unit/],
  ["a name that is known later", [{ unit: Promise.resolve("opendkim") }], /The name cannot be an Output/],
  ["a field that the stack sets", [{ unit: "opendkim", group: "web" }], /requires\[0\] has no field group/],
  ["one unit in two spellings", ["opendkim", { unit: "opendkim.service" }], /requires\[1\] repeats requires\[0\]/],
  ["everyNode as a text", [{ unit: "opendkim", everyNode: "yes" }], /requires\[0\]\.everyNode must be true or false/],
  ["everyNode after an entry without it", ["redis", { unit: "rspamd", everyNode: true }], /cannot start after "redis"/],
];

for (const [title, requires, message] of cases)
  test(`requires with ${title} is refused before anything is declared`, () => {
    const { connection, registered } = startProgram();
    assert.throws(
      () => new SmtpStack("smtp", { connection, ip: "192.0.2.25", cidrNetmask: 24, requires: requires as string[] }),
      (error) => error instanceof pulumi.RunError && message.test(error.message),
    );
    assert.deepEqual(registered, []);
  });

test("everyNode with a spool is refused before anything is declared", () => {
  const { connection, registered } = startProgram();
  const requires = [{ unit: "dovecot", everyNode: true }];
  const spool = { replicate: "/dev/vdb" };
  assert.throws(
    () => new SmtpStack("smtp", { connection, ip: "192.0.2.25", cidrNetmask: 24, requires, spool }),
    /"dovecot", cannot have everyNode in a stack with a spool/,
  );
  assert.deepEqual(registered, []);
});
