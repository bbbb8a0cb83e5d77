import assert from "node:assert/strict";
import { before, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { MailRelay } from "./index";

/** The inputs of each resource, by its name. */
const inputs: Record<string, pulumi.Inputs> = {};

before(async () => {
  await pulumi.runtime.setMocks({
    newResource: (resource) => {
      inputs[resource.name] = resource.inputs;
      return { id: resource.name, state: resource.inputs };
    },
    call: (call) => call.inputs,
  });
  // Every resource needs a connection. With mocks, nothing connects to it.
  pulumi.runtime.setAllConfig({ "pacemaker:connection": JSON.stringify({ hosts: ["192.0.2.11"] }) });

  new MailRelay("plain", { ip: "192.0.2.25", hostname: "mail.example.org" });
  new MailRelay("narrow", { ip: "198.51.100.25", cidrNetmask: 27, hostname: "mx.example.org" });
  // This waits until every resource is registered.
  await pulumi.runtime.disconnect();
});

test("a relay is in hot standby, and stays on its node when another one returns", () => {
  assert.equal(inputs["plain-stack"]?.standby, "hot");
  assert.equal(inputs.plain_ip?.sticky, true);
});

test("Postfix knows its name and the floating address", () => {
  assert.deepEqual(inputs.plain_postfix?.main, { myhostname: "mail.example.org", proxy_interfaces: "192.0.2.25" });
});

test("the prefix has 24 bits unless the program gives another length", () => {
  assert.equal(inputs.plain_ip?.cidrNetmask, 24);
  assert.equal(inputs.narrow_ip?.cidrNetmask, 27);
});
