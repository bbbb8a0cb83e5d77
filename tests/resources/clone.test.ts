import { newCluster } from "./fakeSsh";
import test, { afterEach, beforeEach, mock } from "node:test";
import assert from "node:assert/strict";
import { PacemakerError } from "../../provider/src/common/errors";
import { clone, primitive } from "../support/provider";
import { sessionFor } from "../support/deployment";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

beforeEach(() => {
  mock.method(process.stderr, "write", () => true);
});
afterEach(() => mock.restoreAll());

/** A clone of what somebody else has made. */
async function made() {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create web ocf:heartbeat:nginx");
  const inputs = { connection, resourceId: "web-clone", resource: "web" };
  const { outs } = await clone.create(inputs);
  return { cluster, connection, inputs, outs };
}

test("starts the resource of a deleted clone, even if no node responds after the removal", async () => {
  const { cluster, outs } = await made();
  for (const node of cluster.nodes)
    node.answer = () => {
      if (cluster.primitive("web")?.clone) return undefined;
      throw new PacemakerError("rights", `${node.name} refuses`);
    };
  await assert.rejects(clone.delete("web-clone", outs), /refuses/);
  for (const node of cluster.nodes) delete node.answer;
  await clone.delete("web-clone", outs);
  assert.equal(cluster.primitive("web")?.clone, undefined);
  assert.deepEqual(cluster.primitive("web")?.meta, {});
  assert.ok(cluster.runsOn("web"));
});

// Pulumi replaces a tainted resource without calling diff.
test("does not run the resource on its own while its clone is recreated", async () => {
  const { cluster, inputs, outs } = await made();
  await clone.check({}, inputs);
  await clone.delete("web-clone", outs);
  assert.equal(cluster.runsOn("web"), undefined);
  await clone.create(inputs);
  assert.deepEqual(cluster.primitive("web")?.meta, {});
});

test("starts a clone after a refresh if an interrupted delete left it stopped", async () => {
  const { cluster, connection, inputs, outs } = await made();
  const { props: whole } = await clone.read("web-clone", outs);
  assert.equal(whole!.incomplete, undefined);
  cluster.edit("resource meta web target-role=Stopped pulumi-staged=web-clone");
  sessionFor(connection).cibCache.invalidate();
  const { props } = await clone.read("web-clone", outs);
  assert.equal(props!.incomplete, true);
  await clone.update("web-clone", props!, inputs);
  assert.deepEqual(cluster.primitive("web")?.meta, {});
});

test("refuses to replace a cloned resource, even if the clone's id changes too", async () => {
  const { connection } = await made();
  const web = { connection, resourceId: "web", agent: "ocf:heartbeat:nginx" };
  const __manifest = encodeManifest({ constraints: { web: ["newer"], web2: ["newer"] } });
  for (const change of [{ agent: "ocf:heartbeat:apache" }, { resourceId: "web2" }]) {
    const { failures } = await primitive.check(web, { ...web, ...change, __manifest });
    assert.match(
      failures.map(({ reason }) => reason).join("\n"),
      /web is in the clone web-clone, and cannot be replaced while it is cloned/,
    );
  }
});
