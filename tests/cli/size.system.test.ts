/** The commands on generated clusters. The tests count operations; bench/ measures the time. */
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { generateCluster } from "../../harness/generated/cluster";
import { generatedNodes } from "../../harness/generated/nodes";
import { runOnGenerated } from "../../harness/generated/run";
import { run } from "../../provider/src/cli/run";
import { createPool } from "../../provider/src/ssh/pool";

/** Patches array methods such as `filter` and `map` to count the calls of their callbacks. */
function countVisits(t: TestContext): () => number {
  let visits = 0;
  const methods = ["filter", "find", "findIndex", "findLast", "some", "flatMap", "map"] as const;
  for (const name of methods) {
    const original = Array.prototype[name] as (visit: unknown) => unknown;
    const counting = function (this: unknown[], visit: (...all: unknown[]) => unknown) {
      return original.call(this, (item: unknown, index: number, all: unknown) => {
        visits += 1;
        return visit(item, index, all);
      });
    };
    Object.assign(Array.prototype, { [name]: counting });
    t.after(() => void Object.assign(Array.prototype, { [name]: original }));
  }
  return () => visits;
}

for (const [position, command] of ["lint", "status", "graph", "adopt"].entries())
  test(`${command} visits fewer than four times as many array elements for three times as many primitives`, async (t) => {
    const visits = countVisits(t);
    const visitsFor = async (size: number) => {
      const before = visits();
      const { stdout, stderr } = await runOnGenerated([command], size, size + position);
      assert.ok(stdout.includes(`cache${size / 20 - 1}`), stderr);
      assert.doesNotMatch(stderr, /would be|would not be reached|not be checked|not simulated/);
      return visits() - before;
    };
    const [small, large] = [await visitsFor(100), await visitsFor(300)];
    t.diagnostic(`${small} and ${large} visits`);
    assert.ok(large < 4 * small, `${small} and ${large} visits`);
  });

test("adopt simulates the cleanup of failed resources with the same number of scripts for 20 and 60 primitives", async () => {
  const simulationsFor = async (size: number) => {
    const hosts = [1, 2, 3].map((node) => `cleanup-${size}-${node}.invalid`);
    const open = generatedNodes(generateCluster(size), hosts);
    const scripts: string[] = [];
    const openHost: typeof open = async (...given) => {
      const host = await open(...given);
      return {
        ...host,
        exec(argv, options) {
          if (options?.stdin?.includes("crm_simulate --xml-file")) scripts.push(options.stdin);
          return host.exec(argv, options);
        },
      };
    };
    await run(
      ["adopt", ...hosts.flatMap((host) => ["--host", host])],
      { out: () => undefined, err: () => undefined },
      { ...createPool(), openHost },
    );
    assert.match(scripts[0]!, /name="fail-count-broken/);
    assert.doesNotMatch(scripts[1]!, /name="fail-count-broken/);
    assert.match(scripts[1]!, /name="fail-count-web0_service/);
    return scripts.length;
  };
  assert.equal(await simulationsFor(60), await simulationsFor(20));
});

test("each command refuses a CIB that is nested 5000 deep, and names the element and the limit", async () => {
  const cluster = generateCluster(20);
  const rule = `${"<rule>".repeat(5000)}${"</rule>".repeat(5000)}`;
  const cib = cluster.cib.replace(
    "</constraints>",
    `<rsc_location id="deep" rsc="dns0">${rule}</rsc_location></constraints>`,
  );
  const host = "deep.invalid";
  const pool = { ...createPool(), openHost: generatedNodes({ ...cluster, cib }, [host]) };
  for (const command of ["lint", "status", "explain", "graph", "adopt"]) {
    let errors = "";
    const code = await run([command, "--host", host], { out: () => undefined, err: (text) => (errors += text) }, pool);
    assert.notEqual(code, 0);
    assert.match(
      errors,
      /output of .* on node-01 \(deep.invalid\) was rejected: the XML in <rsc_location id="deep"> is nested deeper than the limit of 256 elements\. Simplify or remove that element\./,
    );
  }
});
