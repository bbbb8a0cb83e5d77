import assert from "node:assert/strict";
import test from "node:test";
import { unknownValue } from "@pulumi/pulumi/runtime/rpc";
import {
  unwrapDeep,
  omitNullsDeep,
  redactSecretInputs,
  wrapSecret,
} from "../../provider/src/plugin/secrets";

const signature = "4dabf18193072939515e22adb298388d";

/** A resource as Pulumi hands it over, where a program gives it by itself. */
const resource = (name: string, more: object) => ({
  [signature]: "5cf8f73096256a8f31e491e813e4eb8e",
  urn: `urn:pulumi:test::infra::pacemaker:index:FloatingIp::${name}`,
  packageVersion: "0.1.0",
  ...more,
});

test("a resource that is given by itself is its id", () => {
  const members = [
    resource("web_ip", { id: "web_ip" }),
    wrapSecret(resource("second", { id: "second_ip" })),
    resource("coming", { id: "" }),
    "spool",
  ];
  assert.deepEqual(unwrapDeep({ members }), {
    members: ["web_ip", "second_ip", unknownValue, "spool"],
  });
});

test("what is null is not given, but for a parameter of Postfix", () => {
  const given = {
    connection: { hosts: ["192.0.2.11"], port: null },
    recipients: [{ value: "ops", description: null }],
    main: { relayhost: null, mynetworks: { perNode: { "node-01": null } } },
    nic: null,
  };
  assert.deepEqual(omitNullsDeep(given), {
    connection: { hosts: ["192.0.2.11"] },
    recipients: [{ value: "ops" }],
    main: given.main,
  });
});

test("a service that master.cf is not to have is null", () => {
  const given = { master: { "smtp/inet": null } };
  assert.deepEqual(omitNullsDeep(given), given);
});

test("no message shows what stands in a secret object", () => {
  const given = {
    options: wrapSecret({ password: "HIDDEN1", deep: ["HIDDEN2"] }),
  };
  assert.doesNotMatch(
    redactSecretInputs(given, `is {"password":"HIDDEN1","deep":["HIDDEN2"]}`),
    /HIDDEN/,
  );
});
