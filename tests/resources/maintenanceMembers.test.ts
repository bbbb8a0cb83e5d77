import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { floatingIp, resourceGroup } from "../support/provider";

test("in maintenance mode, replacing a running group member is refused, and the CIB is unchanged", async () => {
  const { cluster, connection } = newCluster();
  const member = (resourceId: string, last: number) =>
    floatingIp.create({ connection, resourceId, ip: `192.0.2.${last}`, monitorInterval: "30s", group: "web" });
  const web = { connection, resourceId: "web" };
  await member("a", 31);
  await member("b", 32);
  const { outs } = await resourceGroup.create({ ...web, members: ["a", "b"] });
  cluster.maintenance = true;
  await member("c", 33);
  const commits = cluster.commits.length;
  await assert.rejects(
    resourceGroup.update("web", outs!, { ...web, members: ["a", "c"] }),
    /web: b cannot be stopped, because the cluster is in maintenance mode/,
  );
  assert.equal(cluster.commits.length, commits);
});
