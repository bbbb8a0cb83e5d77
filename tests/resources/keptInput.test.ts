/** Tests the hidden inputs that pass the URN and the `retainOnDelete` and `protect` options to the provider. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { Clone, Primitive, ResourceGroup } from "../../provider/src";
import { resourceInfoOf } from "../../provider/src/engine/manifest/codec";

test("outside a preview, a resource's inputs hold its URN, and a group's or clone's list its retained and protected members", async () => {
  const registered = new Map<string, Record<string, unknown>>();
  await pulumi.runtime.setMocks(
    {
      newResource({ name, inputs }) {
        registered.set(name, inputs as Record<string, unknown>);
        return { id: name, state: inputs as object };
      },
      call: () => ({}),
    },
    "project",
    "stack",
    false,
  );
  const connection = { hosts: ["node-01"] };
  const dummy = (id: string, options?: pulumi.CustomResourceOptions) =>
    new Primitive(id, { connection, agent: "ocf:pacemaker:Dummy" }, options);
  const a = dummy("a", { retainOnDelete: true });
  const web = new ResourceGroup("web", { connection, members: [a.resourceId, "b", "c"] });
  dummy("b", { protect: true });
  dummy("c");
  new Clone("web-clone", { connection, resource: web }, { protect: true });
  await pulumi.runtime.disconnect();
  assert.equal(
    resourceInfoOf(registered.get("a")!).urn,
    "urn:pulumi:stack::project::pulumi-nodejs:dynamic/pacemaker:Primitive::a",
  );
  assert.deepEqual(registered.get("web")?.__kept, { retained: ["a"], protected: ["b"] });
  assert.deepEqual(registered.get("web-clone")?.__kept, { retained: ["web"], protected: [] });
});
