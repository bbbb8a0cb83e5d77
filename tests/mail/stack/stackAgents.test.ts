import { endProgram, startProgram } from "./mocks";
import test, { afterEach } from "node:test";
import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack } from "../../../provider/src";

afterEach(endProgram);

const cases: [object, RegExp][] = [
  [{ gracePeriod: 10 }, /gracePeriod is 10, but must be a time in whole seconds/],
  [{ gracePeriod: "0s" }, /gracePeriod is "0s"/],
  [{ gracePeriod: "1500ms" }, /gracePeriod is "1500ms"/],
  [{ gracePeriod: "3min" }, /gracePeriod is "3min"/],
  [{ waitForFencing: "no" }, /waitForFencing must be true or false/],
  [{ waitForFencing: false, spool: { replicate: "/dev/vdb" } }, /a stack with a spool must wait for the fencing/],
  [{ waitForFencing: false, healthCheck: false }, /needs the network test, so remove healthCheck\. /],
  [{ waitForQuorum: "no" }, /waitForQuorum must be true or false/],
  [{ waitForQuorum: Promise.resolve(false) }, /waitForQuorum .* cannot be an Output/],
  [{ waitForQuorum: false, spool: { replicate: "/dev/vdb" } }, /a stack with a spool needs quorum and fencing/],
  [{ waitForQuorum: false, standby: "cold" }, /implies hot standby and the network test, so remove standby\./],
  [{ waitForQuorum: false, healthCheck: { network: false } }, /so remove healthCheck\.network\./],
  [{ waitForQuorum: false, waitForFencing: true }, /turns fencing off, so remove waitForFencing/],
  [{ autoDrain: "yes" }, /autoDrain must be true or false/],
  [{ autoDrain: Promise.resolve(true) }, /cannot be an Output/],
  [
    { autoDrain: true, requires: ["clamav-daemon", "amavis"] },
    /without "clamav-daemon", which they may need.*Set everyNode/,
  ],
];

for (const [inputs, message] of cases)
  test(`${JSON.stringify(inputs)} is refused before anything is declared`, () => {
    const { connection, registered } = startProgram();
    assert.throws(
      () => new SmtpStack("smtp", { connection, ip: "192.0.2.25", cidrNetmask: 24, ...inputs }),
      (error) => error instanceof pulumi.RunError && message.test(error.message),
    );
    assert.deepEqual(registered, []);
  });
