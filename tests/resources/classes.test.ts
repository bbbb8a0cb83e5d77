/** The program manifest that the resource classes pass to the provider in their inputs. */
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { FloatingIp, LocationConstraint, PostfixConfiguration, Tag, type ConnectionArgs } from "../../provider/src";
import { ManifestDecoder, resourceInfoOf } from "../../provider/src/engine/manifest/codec";

/** Installs Pulumi's mocks, and returns a map that collects the inputs of each registered resource by name. */
function startProgram(isPreview = false): Map<string, Record<string, unknown>> {
  const registered = new Map<string, Record<string, unknown>>();
  const mocks: pulumi.runtime.Mocks = {
    newResource({ name, inputs }) {
      registered.set(name, inputs as Record<string, unknown>);
      return { id: name, state: inputs as object };
    },
    call: () => ({}),
  };
  void pulumi.runtime.setMocks(mocks, "project", "stack", isPreview);
  return registered;
}

const manifestOf = (inputs: Record<string, unknown>) => new ManifestDecoder().decode(inputs.__manifest);

afterEach(() => pulumi.runtime.disconnect());

const ways: Record<string, (hosts: string[]) => pulumi.Input<ConnectionArgs>> = {
  "a plain one": (hosts) => ({ hosts }),
  "one whose hosts come later": (hosts) => ({ hosts: hosts.map((host) => pulumi.output(host)) }),
  "one that another stack tells": (hosts) => ({
    hosts: pulumi.output(new Promise<string[]>((resolve) => setTimeout(() => resolve(hosts), 20 + 40 * Math.random()))),
  }),
  "a secret": (hosts) => pulumi.secret({ hosts }),
};

for (const [way, connect] of Object.entries(ways))
  test(`a resource waits only for constraints of its own cluster when two clusters use its id; the connection is ${way}`, async () => {
    const registered = startProgram();
    const clusters = { berlin: "192.0.2.11", paris: "198.51.100.11" };
    for (const [city, host] of Object.entries(clusters)) {
      const resourceId = `web ${way}`;
      const connection = connect([host]);
      const web = new FloatingIp(`${city}-web`, { connection, resourceId, ip: host });
      new LocationConstraint(`${city}-not-03`, {
        connection: connect([host, `${host}0`]),
        resource: web,
        node: "node-03",
        score: "-INFINITY",
      });
    }
    await pulumi.runtime.disconnect();
    for (const city of Object.keys(clusters)) {
      const { constraints } = manifestOf(registered.get(`${city}-web`)!);
      assert.deepEqual(constraints![`web ${way}`], [`${city}-not-03`]);
    }
  });

for (const [way, connect] of Object.entries(ways))
  test(`a Postfix configuration carries the address at which a relay may serve; the connection is ${way}`, async () => {
    const registered = startProgram();
    const address = `relay ${way}`;
    new PostfixConfiguration("postfix", { connection: connect(["203.0.113.11"]), service: "service", address });
    new FloatingIp(address, { connection: connect(["203.0.113.11"]), ip: "203.0.113.25" });
    await pulumi.runtime.disconnect();
    assert.deepEqual(manifestOf(registered.get("postfix")!).exclusiveValues?.[address], ["203.0.113.25"]);
  });

test("a second program in the same process inherits no declarations from the first", async () => {
  const run = async (node: string) => {
    const registered = startProgram(true);
    await pulumi.runtime.runInPulumiStack(async () => {
      new FloatingIp("again", { connection: { hosts: ["192.0.2.11"] }, ip: "192.0.2.25", prefers: node });
    });
    await pulumi.runtime.disconnect();
    return registered.get("again")!;
  };
  await run("node-01");
  const second = await run("node-02");
  assert.deepEqual(manifestOf(second).constraints, { again: ["location-again-node-02-INFINITY"] });
  assert.equal(resourceInfoOf(second).resourceCount, 2);
  assert.equal(resourceInfoOf(second).displayName, '"again"');
});

test("a resource with an invalid placement input is not registered", async () => {
  const registered = startProgram();
  assert.throws(
    () =>
      new FloatingIp("misplaced", {
        connection: { hosts: ["192.0.2.11"] },
        ip: "192.0.2.25",
        avoids: { node: "node-03", score: "-INFINITY" },
      }),
    /without a sign/,
  );
  await pulumi.runtime.disconnect();
  assert.deepEqual([...registered.keys()], []);
});

test("placement inputs are refused on a group's member, and with an id that is not known immediately", () => {
  startProgram();
  const later = pulumi.output("later");
  const refusals = [
    [{ group: "g", prefers: "node-01" }, /e: prefers cannot be set on a member of a group/],
    [{ resourceId: later, after: "a" }, /e: after needs a resourceId that is a plain string, not an Output/],
    [{ after: later as unknown as string }, /e: after needs resources whose id is known immediately/],
  ] as const;
  for (const [inputs, words] of refusals)
    assert.throws(
      () => new FloatingIp("e", { connection: { hosts: ["192.0.2.11"] }, ip: "192.0.2.25", ...inputs }),
      words,
    );
});

test("the same host address behind different jump hosts counts as two clusters", async () => {
  const registered = startProgram();
  for (const [city, last] of [
    ["berlin", 25],
    ["paris", 26],
  ] as const)
    new FloatingIp(`${city}-vip`, {
      connection: { hosts: ["10.0.0.11"], proxy: { hosts: [`bastion.${city}.example`] } },
      resourceId: "vip",
      ip: `10.0.0.${last}`,
      avoids: `${city}-03`,
    });
  await pulumi.runtime.disconnect();
  const manifest = manifestOf(registered.get("paris-vip")!);
  assert.deepEqual(manifest.constraints, { vip: ["location-vip-paris-03--INFINITY"] });
  assert.deepEqual(manifest.exclusiveValues, { vip: ["10.0.0.26"] });
});

test("a constraint on a tag is listed in the manifest for each tagged resource", async () => {
  const registered = startProgram();
  const connection = { hosts: ["192.0.2.11"] };
  const named = new FloatingIp("named", { connection, ip: "192.0.2.25" });
  const tag = new Tag("night", { connection, resources: [named, "theirs"] });
  new Tag("day", { connection, resources: ["other"] });
  const away = { node: "node-03", score: "-INFINITY" };
  new LocationConstraint("away", { connection, resource: tag, ...away });
  await pulumi.runtime.disconnect();
  const manifestConstraints = manifestOf(registered.get("named")!).constraints!;
  assert.deepEqual(
    [manifestConstraints.named, manifestConstraints.theirs, manifestConstraints.other],
    [["away"], ["away"], undefined],
  );
});
