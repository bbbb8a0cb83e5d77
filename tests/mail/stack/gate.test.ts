/** What an SmtpStack with `waitForQuorum: false` declares, and which other resources of a program it refuses. */
import { endProgram } from "./mocks";
import assert from "node:assert/strict";
import test, { afterEach } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import * as pacemaker from "../../../provider/src";
import { ManifestDecoder } from "../../../provider/src/engine/manifest/codec";
import { declaredGates, findDeclaredObstacles } from "../../../provider/src/engine/changes/gate";

afterEach(endProgram);

const connection = { hosts: ["192.0.2.11"] };
const hot = { connection, cidrNetmask: 24, standby: "hot", healthCheck: { network: true } } as const;

const gatedStack = (name = "smtp", inputs: Partial<pacemaker.SmtpStackArgs> = {}, options = {}) =>
  new pacemaker.SmtpStack(name, { ...hot, ip: "192.0.2.25", waitForQuorum: false, ...inputs }, options);

/** Returns the inputs by id, in the order of registration. A resource is registered after those on which it depends. */
async function run(program: () => unknown): Promise<Map<string, Record<string, unknown>>> {
  const registered = new Map<string, Record<string, unknown>>();
  await pulumi.runtime.setMocks({
    call: () => ({}),
    async newResource({ name, inputs }) {
      const given = inputs as Record<string, unknown>;
      if (typeof given.resourceId === "string") registered.set(given.resourceId, given);
      await new Promise(setImmediate);
      return { id: name, state: given };
    },
  });
  await pulumi.runtime.runInPulumiStack(async () => void program());
  await endProgram();
  return registered;
}

/** Returns the obstacles that the check of the first resource finds. */
async function obstacles(program: () => unknown): Promise<string[]> {
  const [first] = (await run(program)).values();
  const { outline } = new ManifestDecoder().decode(first!.__manifest);
  return findDeclaredObstacles(outline!).map(({ kind, id }) => `${kind} ${id}`);
}

const dummy = (name: string, inputs = {}) =>
  new pacemaker.Primitive(name, { connection, agent: "ocf:pacemaker:Dummy", ...inputs });

test("the gate comes after the agents' files and before all other parts, and has four constraints", async () => {
  const registered = await run(() => gatedStack("smtp", { gracePeriod: "10s", requires: ["opendkim"] }));
  const ids = [...registered.keys()];
  assert.deepEqual(ids.slice(0, 2), ["smtp_agents", "smtp_gate"]);
  assert.equal(ids.at(-1), "smtp-stack");
  assert.deepEqual(ids.filter((id) => id.includes("-smtp_gate")).sort(), [
    "colocation-smtp_gate",
    "location-smtp_gate-closed",
    "location-smtp_gate-taken",
    "order-smtp_gate",
  ]);
  assert.deepEqual(registered.get("smtp_gate")!.options, {
    task: "gate",
    service: "smtp_service",
    check: "smtp_check",
  });
  assert.match(JSON.stringify(registered.get("smtp_check")!.operations), /"OCF_CHECK_LEVEL":12\b/);
});

test("a stack that waits for quorum has no gate", async () => {
  const registered = await run(() => gatedStack("smtp", { waitForQuorum: true }));
  assert.deepEqual(
    [...registered.keys()].filter((id) => id.includes("gate")),
    [],
  );
});

test("members, required services, a second stack with a gate and a plain clone are no obstacle", async () => {
  const found = await obstacles(() => {
    const second = new pacemaker.FloatingIp("second", { connection, ip: "192.0.2.26", group: "smtp-stack" });
    const route = dummy("route", { group: "smtp-stack" });
    const members = [
      { id: second.resourceId, place: "before" },
      { id: route.resourceId, place: "afterAddress" },
    ] as const;
    gatedStack("smtp", { members: [...members], requires: ["opendkim"], gracePeriod: "10s" });
    gatedStack("other", { ip: "192.0.2.27", unit: "postfix@other" });
    new pacemaker.Clone("ping-clone", { connection, resource: dummy("ping") });
    new pacemaker.ClusterProperties("off", { connection, properties: { "stonith-enabled": false } });
    dummy("far", { connection: { hosts: ["192.0.2.99"] } });
  });
  assert.deepEqual(found, []);
});

test("the first resource of a program knows of every obstacle in it", async () => {
  const found = await obstacles(() => {
    const power = new pacemaker.StonithDevice("power", { connection, agent: "fence_ipmilan" });
    const after = { dependsOn: power };
    gatedStack("smtp", { meta: { "multiple-active": "block" } }, after);
    new pacemaker.FloatingIp("web", { connection, ip: "192.0.2.80" }, after);
    dummy("disk", { agent: "ocf:heartbeat:Filesystem" });
    new pacemaker.Clone("db-clone", { connection, resource: dummy("db"), meta: { promotable: true } });
    new pacemaker.ClusterProperties("on", { connection, properties: { "stonith-enabled": true } }, after);
    new pacemaker.ResourceDefaults("all", { connection, values: { "multiple-active": "stop_start" } }, after);
  });
  assert.deepEqual(found, [
    "device power",
    "meta smtp_ip",
    "unprotected web",
    "storage disk",
    "unprotected db",
    "property stonith-enabled",
    "default all",
  ]);
});

test("a Cluster knows of the gate that depends on it, and not of one in another cluster", async () => {
  const program = (isSame: boolean) => () => {
    const cluster = new pacemaker.Cluster("mail", { connection, watchdog: {} });
    const other = cluster.connection.apply(() => ({ hosts: ["192.0.2.99"] }));
    gatedStack("smtp", { connection: isSame ? cluster.connection : other });
  };
  const gatesHere = async (isSame: boolean) => {
    const { outline } = new ManifestDecoder().decode((await run(program(isSame))).get("mail")!.__manifest);
    return declaredGates(outline!);
  };
  assert.deepEqual([await gatesHere(true), await gatesHere(false)], [["smtp_gate"], []]);
  assert.deepEqual(await obstacles(program(true)), ["watchdog watchdog"]);
});

test("a member of a stack whose ids are Outputs is not refused before its group is known", async () => {
  const found = await obstacles(() => {
    gatedStack();
    new pacemaker.FloatingIp("second", { connection, ip: "192.0.2.26", group: "other-stack" });
    gatedStack("other", { ip: "192.0.2.27", idPrefix: pulumi.output("other") });
  });
  assert.deepEqual(found, []);
});
