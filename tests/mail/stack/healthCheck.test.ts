import { endProgram, startProgram } from "./mocks";
import test, { afterEach } from "node:test";
import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { SmtpStack, type HealthCheckArgs } from "../../../provider/src";

afterEach(endProgram);

const cases: [unknown, RegExp][] = [
  ["off", /healthCheck must be false, a plain object/],
  [Promise.resolve({}), /healthCheck must be false, a plain object/],
  [{ retries: 3 }, /has no field retries\. Its fields are interval, timeout/],
  [{ interval: "0s" }, /healthCheck\.interval is "0s", but must be a time/],
  [{ timeout: "1500ms" }, /healthCheck\.timeout is "1500ms"/],
  [{ timeout: 3 }, /healthCheck\.timeout is 3/],
  [{ failures: 0 }, /healthCheck\.failures is 0, but must be a whole number/],
  [{ port: "25" }, /healthCheck\.port is "25", but must be a TCP port/],
];

for (const [healthCheck, message] of cases)
  test(`healthCheck ${JSON.stringify(healthCheck)} is refused before anything is declared`, () => {
    const { connection, registered } = startProgram();
    assert.throws(
      () =>
        new SmtpStack("smtp", {
          connection,
          ip: "192.0.2.25",
          cidrNetmask: 24,
          healthCheck: healthCheck as HealthCheckArgs,
        }),
      (error) => error instanceof pulumi.RunError && message.test(error.message),
    );
    assert.deepEqual(registered, []);
  });
