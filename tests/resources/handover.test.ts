import { newCluster } from "./fakeSsh";
import test, { afterEach, beforeEach, mock } from "node:test";
import assert from "node:assert/strict";
import { floatingIp, systemdResource } from "../support/provider";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

type Properties = Record<string, unknown>;

beforeEach(() => {
  mock.method(process.stderr, "write", () => true);
});
afterEach(() => mock.restoreAll());

const kinds = { unit: systemdResource, ip: floatingIp } as const;
const values = { unit: ["nginx", "caddy"], ip: ["192.0.2.31", "192.0.2.32"] } as const;

/** A resource that has a unit, or an address, and what a program then declares. */
async function setting(of: "unit" | "ip") {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) for (const unit of values.unit) units.set(unit, {});
  const kind = kinds[of];
  const [first, second] = values[of];
  const inputs = (id: string, value: string): Properties => ({
    connection,
    resourceId: id,
    [of]: value,
    monitorInterval: "30s",
  });
  const old = await kind.create(inputs("old", first));
  const program = (declared: Record<string, string[]>) => ({
    __manifest: encodeManifest({ exclusiveValues: declared }),
  });
  return { cluster, kind, old, inputs, program, first, second };
}

for (const of of ["unit", "ip"] as const)
  for (const takerFirst of [true, false])
    test(`${of}: is handed over to a new resource, ${takerFirst ? "with the new resource checked first" : "with the old resource checked first"}`, async () => {
      const { cluster, kind, old, inputs, program, first, second } = await setting(of);
      const declared = program({ old: [second], new: [first] });
      const give = async () => {
        const { inputs: checked, failures } = await kind.check(old.outs, { ...inputs("old", second), ...declared });
        assert.deepEqual(failures, []);
        assert.equal("__manifest" in checked, false);
        await kind.update("old", old.outs, checked);
      };
      const take = async () => {
        const { inputs: checked, failures } = await kind.check({}, { ...inputs("new", first), ...declared });
        assert.deepEqual(failures, []);
        assert.deepEqual(checked, inputs("new", first));
        await kind.create(checked);
      };
      const taking = takerFirst ? take() : undefined;
      // It is under way by then, and has found the other one in its place.
      if (taking) await new Promise((resolve) => setTimeout(resolve, 300));
      await give();
      await (taking ?? take());
      assert.ok(cluster.runsOn("new"));
      assert.ok(cluster.runsOn("old"));
      const [holder] = cluster.commits.flat().filter((command) => command.includes("create new"));
      assert.ok(holder);
    });

test("preview refuses a unit that another resource keeps, and a swap of units", async () => {
  const { kind, inputs, program, first, second, old } = await setting("unit");
  const kept = await kind.check({}, { ...inputs("new", first), ...program({ old: [first], new: [first] }) });
  assert.match(kept.failures[0]!.reason, /old already manages systemd:nginx/);
  const other = inputs("other", second);
  const { outs } = await kind.create(other);
  const exchange = program({ old: [second], other: [first] });
  const exchanged = await kind.check(outs, { ...inputs("other", first), ...exchange });
  assert.match(exchanged.failures[0]!.reason, /old already manages systemd:nginx/);
  assert.ok(old);
});

test("preview refuses a rotation of three units, because each would wait for the next", async () => {
  const { cluster, connection } = newCluster();
  const units = ["app@1", "app@2", "app@3"];
  for (const node of cluster.nodes) for (const unit of units) node.units.set(unit, {});
  const inputs = (resourceId: string, unit: string) => ({
    connection,
    resourceId,
    unit,
    monitorInterval: "30s",
  });
  const states = [];
  for (const [index, id] of ["a", "b", "c"].entries())
    states.push(await systemdResource.create(inputs(id, units[index]!)));
  const program = { a: ["app@2"], b: ["app@3"], c: ["app@1"] };
  const { failures } = await systemdResource.check(states[0]!.outs!, {
    ...inputs("a", "app@2"),
    __manifest: encodeManifest({ exclusiveValues: program }),
  });
  assert.match(failures[0]?.reason ?? "", /b already manages systemd:app@2/);
});

test("an instance of a template is handed over like any other unit", async () => {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) for (const unit of ["app@1", "app@2", "app@3"]) node.units.set(unit, {});
  const inputs = (resourceId: string, unit: string) => ({
    connection,
    resourceId,
    unit,
    monitorInterval: "30s",
  });
  const { outs } = await systemdResource.create(inputs("a", "app@1"));
  await systemdResource.create(inputs("b", "app@2"));
  const { failures } = await systemdResource.check(outs!, {
    ...inputs("a", "app@2"),
    __manifest: encodeManifest({ exclusiveValues: { a: ["app@2"], b: ["app@3"] } }),
  });
  assert.deepEqual(failures, []);
});

test("two resources that wait for each other fail with a remedy", async () => {
  const { connection } = newCluster();
  const inputs = (resourceId: string, last: number) => ({
    connection,
    resourceId,
    monitorInterval: "30s",
    ip: `192.0.2.${last}`,
  });
  await floatingIp.create(inputs("old", 30));
  await floatingIp.check(
    {},
    {
      ...inputs("next", 30),
      __manifest: encodeManifest({ exclusiveValues: { next: ["192.0.2.30"], old: ["192.0.2.31"] } }),
    },
  );
  const refused = assert.rejects(floatingIp.create(inputs("next", 30)), {
    message: /old did not release 192\.0\.2\.30 .* change old first/,
  });
  await refused;
  mock.restoreAll();
});
