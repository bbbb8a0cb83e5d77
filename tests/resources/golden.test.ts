import { newCluster } from "./fakeSsh";
import test, { describe } from "node:test";
import { addedSettingsRevision } from "../../provider/src/mail/configuration/model/addedSettings";
import assert from "node:assert/strict";
import * as provider from "../support/provider";
import type { Handlers } from "../../provider/src/engine/handlers/handlers";
import { goldens, resourcesOf, type Golden, type GoldenResource } from "../cluster/life/golden";
import { readRecording, recordings } from "../cluster/life/golden/recording";
import { resourceTypes } from "../../provider/src/registry";

type Properties = Record<string, unknown>;

/** The export of `pulumi-pacemaker/provider` that the state's `__provider` text names. */
const providerNameOf = ({ inputs }: GoldenResource) =>
  /"pulumi-pacemaker\/provider"\)\.(\w+);/.exec(String(inputs.__provider))?.[1];

/** The handlers that the state's `__provider` text resolves to. */
function handlersOf(resource: GoldenResource): Handlers {
  const found = provider[providerNameOf(resource) as keyof typeof provider];
  assert.ok(found, `${String(resource.inputs.__provider)} finds nothing`);
  return found;
}

/** The stored states have placeholders instead of host keys, so the tests use this well-formed fingerprint. */
const somePin = `SHA256:${"A".repeat(43)}`;

/** A fake cluster without resources, and the state's resources with their connection pointed at it. */
function connected(golden: Pick<Golden, "name">) {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) {
    units.set("nginx", {});
    units.set("postfix", { Type: "oneshot", RemainAfterExit: "yes", Wants: "postfix@-.service" });
    units.set("postfix@-", { WantedBy: "postfix.service" });
  }
  const here = (properties: Properties): Properties => {
    const known = properties.connection as { hosts: string[] };
    const pins = known.hosts.map((host) => [host, somePin]);
    const hostKeys: unknown = Object.fromEntries(pins);
    return { ...properties, connection: { ...known, hostKeys, ...connection } };
  };
  const resources = resourcesOf(golden).map((one) => ({
    ...one,
    handlers: handlersOf(one),
    inputs: here(one.inputs),
    outputs: here(one.outputs),
  }));
  return { cluster, resources };
}

/** Like `connected`, but the current handlers have created the resources in the cluster. */
async function restored(golden: Golden) {
  const { cluster, resources } = connected(golden);
  for (const { handlers, inputs } of resources) await handlers.create(inputs);
  // A different SSH user gives the handlers a new session, as in the provider process of a later run.
  for (const { inputs, outputs } of resources)
    for (const one of [inputs, outputs] as Properties[]) {
      const { user, ...others } = one.connection as { user: string };
      one.connection = { ...others, user: `${user}-later` };
    }
  cluster.commits.length = 0;
  return { cluster, resources };
}

const own = ({ __provider, ...others }: Properties): Properties => {
  assert.equal(typeof __provider, "string");
  return others;
};

function withoutNode(properties: Properties): Properties {
  const others = { ...properties };
  delete others.activeNode;
  return others;
}

/** Ignores the value of `activeNode`, which the cluster decides. It must be set, except on a group member. */
function isSame(actual: Properties, expected: Properties, id: string): void {
  const { activeNode, ...others } = actual;
  assert.equal(activeNode !== undefined, !("group" in expected), id);
  assert.deepEqual(others, withoutNode(expected), id);
}

/** Removes the properties that mark a resource as unfinished. */
const done = ({ incomplete, pendingNodes, ...others }: Properties) => {
  assert.ok(incomplete === true || Array.isArray(pendingNodes));
  return others;
};

for (const golden of goldens)
  describe(`the state ${golden.name}`, () => {
    test("passes check unchanged, and has a diff only for unfinished resources", async () => {
      const { cluster, resources } = await restored(golden);
      for (const { id, handlers, inputs, outputs } of resources) {
        const checked = await handlers.check(inputs, inputs);
        assert.deepEqual(checked, { inputs: own(inputs), failures: [] }, id);
        const diff = await handlers.diff(id, outputs, checked.inputs);
        const unfinished = golden.unfinished.includes(id);
        assert.deepEqual(diff, { changes: unfinished, replaces: [], deleteBeforeReplace: true });
      }
      // Inputs that an earlier version accepted are also accepted for a new resource.
      for (const { id, handlers, inputs } of resources)
        assert.deepEqual(await handlers.check({}, inputs), { inputs: own(inputs), failures: [] }, id);
      assert.deepEqual(cluster.commits, []);
    });

    test("is read back with the same inputs and outputs", async () => {
      const { cluster, resources } = await restored(golden);
      for (const { id, handlers, inputs, outputs } of resources) {
        const found = await handlers.read(id, outputs);
        isSame(found.props!, own(outputs), id);
        assert.deepEqual(found.inputs, own(inputs), id);
      }
      assert.deepEqual(cluster.commits, []);
    });

    test("is updated: unfinished resources are completed, and changed meta attributes are applied", async () => {
      const { cluster, resources } = await restored(golden);
      // Pulumi calls check first, which is how the provider learns what the program declares.
      for (const { handlers, inputs } of resources) await handlers.check(inputs, inputs);
      for (const { id, handlers, inputs, outputs } of resources) {
        const { outs } = await handlers.update(id, outputs, inputs);
        const unfinished = golden.unfinished.includes(id);
        const expected = unfinished ? done(own(outputs)) : own(outputs);
        isSame(outs, expected, id);
      }
      assert.deepEqual(cluster.commits, []);
      for (const { id, handlers, inputs, outputs } of resources) {
        const meta = { "failure-timeout": "5min" };
        const { outs } = await handlers.update(id, outputs, { ...inputs, meta });
        assert.deepEqual(outs.meta, meta, id);
        const { meta: there } = cluster.group(id) ?? cluster.primitive(id)!;
        assert.deepEqual(there, meta, id);
      }
    });

    test("is destroyed", async () => {
      const { cluster, resources } = await restored(golden);
      for (const { id, handlers, outputs } of resources.reverse()) await handlers.delete(id, outputs);
      assert.deepEqual(cluster.resources, []);
    });
  });

test("the state format-2 holds all twenty resource types of its release", () => {
  const resources = resourcesOf({ name: "format-2" });
  assert.equal(new Set(resources.map(providerNameOf)).size, 20);
});

for (const name of recordings)
  test(`the state ${name} has inputs that the current schemas accept`, () => {
    for (const resource of resourcesOf({ name })) {
      const kind = [...resourceTypes.values()].find(({ name }) => name === providerNameOf(resource));
      // The handlers remove the hidden inputs before they validate the others.
      const inputs = Object.fromEntries(Object.entries(resource.inputs).filter(([key]) => !key.startsWith("__")));
      const connection = inputs.connection as { hosts: string[] };
      const hostKeys = Object.fromEntries(connection.hosts.map((host) => [host, somePin]));
      const parsed = kind!.schema.safeParse({ ...inputs, connection: { ...connection, hostKeys } });
      assert.equal(parsed.error, undefined, resource.id);
    }
  });

// The fake cluster cannot create most types, so it answers with the recorded CIB. Writes and the files on the nodes are
// tested on a real cluster, in tests/cluster/life/upgrades.ts, and so is a state with a Cluster.
for (const recording of recordings.map(readRecording).filter(({ configurationBefore }) => configurationBefore))
  describe(`the state ${recording.name}`, () => {
    function recorded() {
      const { cluster, resources } = connected(recording);
      cluster.cib = () =>
        `<cib validate-with="pacemaker-4.0" epoch="5" num_updates="0" admin_epoch="0" have-quorum="1">` +
        `${recording.configuration}<status/></cib>`;
      return resources;
    }

    test("passes check, and has a diff only for a node that it has missed and for added settings", async () => {
      for (const { id, type, handlers, inputs, outputs } of recorded()) {
        const added = type.endsWith(":PostfixConfiguration") ? { addedSettings: addedSettingsRevision() } : undefined;
        const checked = await handlers.check({ ...inputs, ...added }, inputs);
        assert.deepEqual(checked, { inputs: { ...own(inputs), ...added }, failures: [] }, id);
        // `waits` is compared with the constraints that a running program announces, and no program runs here.
        const state = { ...outputs, waits: undefined };
        const diff = await handlers.diff(id, state, checked.inputs);
        const hasMissedNode = [outputs.pendingNodes, outputs.unfencedNodes].some(Array.isArray);
        assert.deepEqual([id, diff.changes, diff.replaces], [id, hasMissedNode || added !== undefined, []]);
      }
    });

    test("is read from the recorded CIB with the same inputs", async () => {
      for (const { id, type, handlers, inputs, outputs } of recorded()) {
        if (/:(SynchronizedFiles|PostfixConfiguration)$/.test(type)) continue;
        const found = await handlers.read(id, outputs);
        // A refresh returns no hidden input. The next check adds it again.
        delete inputs.__kept;
        assert.deepEqual([id, found.inputs], [id, own(inputs)]);
        assert.deepEqual(found.props?.before, outputs.before, id);
      }
    });
  });
