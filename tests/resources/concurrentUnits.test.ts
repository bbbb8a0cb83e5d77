/** Tests concurrent changes of the systemd units of services in one group. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test from "node:test";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { floatingIp, resourceGroup, systemdResource } from "../support/provider";

captureStderr();

const services = ["s1", "s2"];

test("each service of a group is stopped when its unit changes, even if one new unit is slow to disable", async () => {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes)
    for (const id of services) {
      units.set(`${id}-old`, {});
      units.set(`${id}-new`, { UnitFileState: "enabled", WantedBy: "multi-user.target" });
    }
  const common = { connection, monitorInterval: "30s" };
  const address = (resourceId: string, ip: string) => ({ ...common, resourceId, ip });
  const service = (resourceId: string, age: string) => ({
    ...common,
    resourceId,
    unit: `${resourceId}-${age}`,
    group: "web",
  });
  await floatingIp.create({ ...address("ip", "192.0.2.30"), group: "web" });
  const states = await Promise.all(services.map((id) => systemdResource.create(service(id, "old"))));
  const members = ["ip", ...services];
  await resourceGroup.create({ connection, resourceId: "web", members });

  const look = () =>
    services.map((id) => ({ agent: cluster.primitive(id)?.agent, runs: cluster.runsOn(id) !== undefined }));
  const looks = [look()];
  cluster.beforePatch = () => void looks.push(look());
  const others: Promise<unknown>[] = [];
  cluster.nodes[1]!.answer = async (argv) => {
    if (!argv.includes("disable") || !argv.includes("s2-new.service")) return undefined;
    // Start an unrelated change now, so that the changes that are ready are committed without the slow one.
    others.push(floatingIp.create(address("other", "192.0.2.31")));
    await sleep(1000);
    return undefined;
  };
  await Promise.all(services.map((id, index) => systemdResource.update(id, states[index]!.outs, service(id, "new"))));
  assert.equal(others.length, 1);
  await Promise.all(others);
  looks.push(look());

  const changed = looks
    .slice(1)
    .flatMap((now, before) => looks[before]!.filter(({ agent }, index) => agent !== now[index]!.agent));
  assert.deepEqual(
    changed.map(({ runs }) => runs),
    [false, false],
  );
  assert.deepEqual(
    look(),
    services.map((id) => ({ agent: `systemd:${id}-new`, runs: true })),
  );
});
