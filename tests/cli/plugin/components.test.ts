import assert from "node:assert/strict";
import { before, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { constructComponent } from "../../../provider/src/cli/plugin/components";
import { patchProviderService, PluginConfig } from "../../../provider/src/cli/plugin/service";
import type { ResourceGroup } from "../../../provider/src/resources/group/resourceGroup";
import { configure } from "./configure";

const config = new PluginConfig();
const ids = new Map<string, unknown>();
const inputsByName = new Map<string, unknown>();

before(async () => {
  await pulumi.runtime.setMocks({
    newResource: ({ name, inputs }) => {
      ids.set(name, (inputs as { resourceId?: unknown }).resourceId);
      inputsByName.set(name, inputs);
      return { id: name, state: inputs as object };
    },
    call: () => ({}),
  });
  patchProviderService(config);
  configure({ hosts: ["192.0.2.11"] }, "0.1.0");
});

test("a component's children get the configured plugin version, so they share the program's provider process", async () => {
  const versions = new Map<string, string | undefined>();
  const parent = new pulumi.ComponentResource(
    "test:index:Site",
    "site",
    {},
    {
      transformations: [
        ({ name, opts }) => {
          versions.set(name, opts.version);
          return undefined;
        },
      ],
    },
  );
  const inputs = { ip: "192.0.2.25", cidrNetmask: 24 };
  constructComponent(config, "smtp", "pacemaker:index:SmtpStack", inputs, { parent });
  for (const part of ["smtp_ip", "smtp_service", "smtp-stack"]) assert.equal(versions.get(part), "0.1.0");
});

test("an entry of requires is a unit, or an object whose settings may be Outputs", async () => {
  const requires = ["opendkim", { unit: "amavis", resourceId: pulumi.output("filter") }];
  const { state } = constructComponent(
    config,
    "in",
    "pacemaker:index:SmtpStack",
    { ip: "192.0.2.27", cidrNetmask: 24, requires },
    {},
  );
  const members = await new Promise((resolve) => (state.group as ResourceGroup).members.apply(resolve));
  assert.deepEqual(members, ["in_ip", "in_opendkim", "filter", "in_service"]);
});

test("a healthCheck that is one Output keeps its fields", async () => {
  const inputs = { ip: "192.0.2.28", cidrNetmask: 24, healthCheck: pulumi.output({ network: false }) };
  const { state } = constructComponent(config, "out", "pacemaker:index:SmtpStack", inputs, {});
  await new Promise((resolve) => (state.group as ResourceGroup).id.apply(resolve));
  assert.match(JSON.stringify(inputsByName.get("out-out_check")), /"OCF_CHECK_LEVEL":"?10/);
});

test("a program in another language gets the defaults, and can turn them off", async () => {
  for (const [name, switches] of Object.entries({ on: {}, off: { healthCheck: false, autoDrain: false } })) {
    const inputs = { ip: "192.0.2.29", cidrNetmask: 24, ...switches };
    const { state } = constructComponent(config, name, "pacemaker:index:SmtpStack", inputs, {});
    await new Promise((resolve) => (state.group as ResourceGroup).id.apply(resolve));
    for (const agent of ["check", "drain"]) assert.equal(ids.has(`${name}-${name}_${agent}`), name === "on");
  }
});

test("the ids of an SmtpStack may be one Output, and an omitted id keeps its default", async () => {
  const inputs = { ip: "192.0.2.26", cidrNetmask: 24, ids: pulumi.output({ ip: "vip", group: "mail" }) };
  constructComponent(config, "mx", "pacemaker:index:SmtpStack", inputs, {});
  await pulumi.runtime.disconnect();
  assert.deepEqual(
    ["mx_ip", "mx_service", "mx-stack"].map((name) => ids.get(name)),
    ["vip", "mx_service", "mail"],
  );
});
