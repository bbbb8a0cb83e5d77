import assert from "node:assert/strict";
import test from "node:test";
import { unknownValue } from "@pulumi/pulumi/runtime/rpc";
import { unwrapDeep, omitNullsDeep, redactSecretInputs, wrapSecret } from "../../../provider/src/cli/plugin/secrets";

const signature = "4dabf18193072939515e22adb298388d";

/** The resource reference that Pulumi sends when a program passes a resource as an input. */
const resource = (name: string, more: object) => ({
  [signature]: "5cf8f73096256a8f31e491e813e4eb8e",
  urn: `urn:pulumi:test::infra::pacemaker:index:FloatingIp::${name}`,
  packageVersion: "0.1.0",
  ...more,
});

test("a resource reference is unwrapped to its id, or to unknown if it has no id yet", () => {
  const members = [
    resource("web_ip", { id: "web_ip" }),
    wrapSecret(resource("second", { id: "second_ip" })),
    resource("coming", { id: "" }),
    "spool",
  ];
  assert.deepEqual(unwrapDeep({ members }), { members: ["web_ip", "second_ip", unknownValue, "spool"] });
});

test("null inputs are omitted, except for Postfix parameters in main", () => {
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

test("a null in master is kept, because it removes the service from master.cf", () => {
  const given = { master: { "smtp/inet": null } };
  assert.deepEqual(omitNullsDeep(given), given);
});

test("values nested in a secret object are redacted from a message", () => {
  const given = { options: wrapSecret({ password: "HIDDEN1", deep: ["HIDDEN2"] }) };
  assert.doesNotMatch(redactSecretInputs(given, `is {"password":"HIDDEN1","deep":["HIDDEN2"]}`), /HIDDEN/);
});
