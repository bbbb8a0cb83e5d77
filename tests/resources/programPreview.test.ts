import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { floatingIp } from "../support/provider";
import { captureStderr } from "./captureStderr";

const stderr = captureStderr();

/** The in-memory cluster cannot simulate, so each attempted simulation produces a warning. */
const dryRunCount = () => stderr.text.match(/the effects of the whole program cannot be predicted/g)?.length ?? 0;

test("simulates the whole program after its last resource is checked, if there is something to report", async () => {
  const { cluster, connection } = newCluster();
  const common = { connection, monitorInterval: "30s" };
  const inputs = [1, 2, 3].map((last) => ({ ...common, resourceId: `ip${last}`, ip: `192.0.2.${last}` }));
  const made = await floatingIp.create(inputs[0]!);
  const later = { ...connection, user: `${connection.user}-later` };
  for (const one of [...inputs, made.outs]) one.connection = later;
  const { epoch } = cluster.version;

  // One is in the state, and unchanged: it has been asked about when it was compared.
  const check = (at: number, olds: object = {}) =>
    floatingIp.check(olds as Record<string, unknown>, {
      ...inputs[at]!,
      __resource: { resourceCount: 3, displayName: `"ip${at}"` },
    });
  const { inputs: checked, failures } = await check(0, inputs[0]);
  assert.deepEqual(failures, []);
  assert.equal("__resource" in checked, false);
  // One ignores all changes: Pulumi leaves it what its state has, and nothing of the program.
  const ignoring = inputs[1]!;
  await floatingIp.check(ignoring, ignoring);
  await floatingIp.diff("ip2", ignoring, ignoring);
  assert.equal(dryRunCount(), 0);
  await floatingIp.diff("ip1", made.outs, checked);
  assert.equal(dryRunCount(), 0);
  assert.deepEqual((await check(2)).failures, []);
  assert.equal(dryRunCount(), 1);
  // Whether another machine has the new address is asked then, and once.
  const pings = cluster.log.filter((line) => line.includes("ping -c1"));
  assert.deepEqual(
    pings.map((line) => line.split(" ping ").at(-1)),
    ["192.0.2.3"],
  );
  // What is replaced is asked about twice.
  await check(2);
  assert.equal(dryRunCount(), 1);
  assert.equal(cluster.version.epoch, epoch);
});
