import type { Operation } from "../../provider/src/engine/preview/operation";
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test, { afterEach, describe } from "node:test";
import type { Effect } from "../../provider/src/engine/preview/effects";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { floatingIp, resourceGroup } from "../support/provider";
import {
  disruptionError,
  effectiveDisruptionLimit,
  findViolations,
  hasDisruptionLimit,
} from "../../provider/src/engine/preview/disruption/violations";
import { findViolationsOfOthers } from "../../provider/src/engine/preview/disruption/preApplyGate";
import { resourceTypes } from "../../provider/src/registry";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

const effect = (resource: string, what: Effect["what"], from: string[] = ["node-01"], to: string[] = from): Effect => ({
  resource,
  what,
  from,
  to,
});

const change = (resourceId: string, inputs: object = {}, more: Partial<Operation> = {}): Operation => ({
  urn: resourceId,
  name: resourceId,
  type: resourceTypes.get("floatingIp")!,
  verb: "update",
  inputs: { resourceId, ...inputs },
  isReplacement: false,
  after: [],
  ...more,
});

const notCalled = () => assert.fail("no further simulation is expected");

afterEach(() => delete process.env.PACEMAKER_MAX_DISRUPTION);

describe("maxDisruption", () => {
  test("refuses a change that exceeds the limit, and shows the plan and how to allow it", () => {
    const effects = [
      effect("web_ip", "starts", [], ["node-01"]),
      effect("web", "restarts"),
      effect("theirs", "moves", ["node-01"], ["node-02"]),
    ];
    const other = [effect("b", "reloads")];
    assert.equal(
      disruptionError([
        { ids: ["web_ip", "web"], limit: "restart", effects },
        { ids: ["b"], limit: "none", effects: other },
      ]).message,
      `this change would exceed the disruption limit of web_ip, web (maxDisruption "restart"):
    theirs moves from node-01 to node-02
    web restarts on node-01 (allowed)
    web_ip starts on node-01 (allowed)
and of b (maxDisruption "none"):
    b reloads on node-01
Nothing was changed. To allow it once, run it with PACEMAKER_MAX_DISRUPTION=move in the environment; to allow it permanently, set ` +
        `maxDisruption to "move".`,
    );
  });

  test("lets the environment variable override a declared limit", () => {
    assert.equal(effectiveDisruptionLimit("none"), "none");
    process.env.PACEMAKER_MAX_DISRUPTION = "move";
    assert.equal(effectiveDisruptionLimit("none"), "move");
    assert.equal(effectiveDisruptionLimit(undefined), undefined);
    process.env.PACEMAKER_MAX_DISRUPTION = "all";
    assert.throws(() => effectiveDisruptionLimit("none"), {
      message: `the environment variable PACEMAKER_MAX_DISRUPTION is "all", but must be one of none, reload, restart, move, stop.`,
    });
  });

  test("needs no simulation if the limit allows everything or is not declared", () => {
    const gated = (inputs: object) => hasDisruptionLimit([change("a", inputs)]);
    assert.equal(gated({}), false);
    assert.equal(gated({ maxDisruption: "stop" }), false);
    assert.equal(gated({ maxDisruption: "move" }), true);
  });

  test("counts effects on the resource and its members, whichever change causes them", async () => {
    const effects = [effect("web_ip", "restarts")];
    const group = { members: ["web_ip"], maxDisruption: "reload" };
    const found = await findViolations([change("other"), change("web", group, { verb: "same" })], effects, notCalled);
    assert.deepEqual(found, [{ ids: ["web"], limit: "reload", effects }]);
  });

  test("counts effects on the members of a cloned group", async () => {
    const effects = [effect("a", "restarts")];
    const found = await findViolations(
      [
        change("a"),
        change("grp", { members: ["a"] }, { verb: "same" }),
        change("grp-clone", { resource: "grp", maxDisruption: "none" }, { verb: "same" }),
      ],
      effects,
      notCalled,
    );
    assert.deepEqual(found, [{ ids: ["grp-clone"], limit: "none", effects }]);
  });

  test("counts effects on other resources only if its own change causes them", async () => {
    const effects = [effect("theirs", "moves")];
    const gated = { maxDisruption: "reload" };
    // It alone changes.
    assert.deepEqual(await findViolations([change("a", gated)], effects, notCalled), [
      { ids: ["a"], limit: "reload", effects },
    ]);
    const asked: string[][] = [];
    const both = [change("b"), change("a", gated, { after: ["needed"] }), change("needed")];
    const judge = (alone: readonly Effect[]) =>
      findViolations(both, effects, (some) => {
        asked.push(some.map(({ urn }) => urn));
        return Promise.resolve(alone);
      });
    assert.deepEqual(await judge([]), []);
    assert.equal((await judge(effects)).length, 1);
    assert.deepEqual(asked, Array(2).fill(["a", "needed"]));
  });

  test("applies to a replacement that Pulumi checks as a new resource and then deletes", async () => {
    const { cluster, connection } = newCluster();
    const given = { connection, resourceId: "a", ip: "192.0.2.9" };
    const { outs } = await floatingIp.create(given);
    const gated = { ...given, maxDisruption: "none" };
    const { epoch } = cluster.version;
    await floatingIp.check({}, gated);
    // The in-memory cluster cannot simulate, so the error shows that a simulation was attempted.
    await assert.rejects(
      floatingIp.delete("a", { ...outs, maxDisruption: "none" }),
      /the cluster's actions could not be simulated/,
    );
    assert.equal(cluster.version.epoch, epoch);
  });

  test("applies a limit in the program to a change of another resource", async () => {
    const { cluster, connection } = newCluster();
    const given = { connection, resourceId: "a", ip: "192.0.2.9" };
    const limits = (all: Record<string, string>) => ({ ...given, __manifest: encodeManifest({ limits: all }) });
    const { outs } = await floatingIp.create(given);
    const { epoch } = cluster.version;
    const news = { ...given, ip: "192.0.2.10" };
    await floatingIp.check(outs, limits({ a: "none", web: "reload" }));
    for (const change of [() => floatingIp.update("a", outs, news), () => floatingIp.delete("a", outs)])
      await assert.rejects(change, /the cluster's actions could not be/);
    // A resource that ignores all changes is not given the limits, and does not clear them.
    await floatingIp.check(outs, given);
    await assert.rejects(() => floatingIp.update("a", outs, news));
    assert.equal(cluster.version.epoch, epoch);
    // What may be stopped needs no look, and a program that says nothing any more has no limits.
    for (const all of [{ web: "stop" }, {}] as Record<string, string>[]) {
      await floatingIp.check(outs, limits(all));
      await floatingIp.update("a", outs, news);
    }
  });

  test("counts effects on other resources and their members, except the removal of a member", () => {
    const cib = parseCib(`<cib epoch="1"><configuration><resources>
      <clone id="web-clone"><group id="web"><primitive id="web_ip"/></group></clone>
      <primitive id="db"/></resources></configuration></cib>`);
    const beside = [
      ["web-clone", "reload"],
      ["db", "move"],
    ] as const;
    const found = (what: Effect["what"], resource: string, gone: string[]) =>
      findViolationsOfOthers(cib, [...beside], [effect(resource, what)], gone).map(
        ({ ids, limit: most }) => `${ids.join()} ${most}`,
      );
    assert.deepEqual(found("restarts", "web_ip", []), ["web-clone reload"]);
    assert.deepEqual(found("reloads", "web_ip", []), []);
    assert.deepEqual(found("stops", "web_ip", ["web_ip"]), []);
    assert.deepEqual(found("moves", "db", []), []);
    assert.deepEqual(found("stops", "db", ["web_ip"]), ["db move"]);
  });

  test("is validated, and so is survives", async () => {
    const connection = { hosts: ["192.0.2.11"], password: "x" };
    const { failures } = await floatingIp.check(
      {},
      { connection, resourceId: "a", ip: "192.0.2.9", maxDisruption: "some" },
    );
    assert.deepEqual(
      failures.map(({ reason }) => reason),
      [`[validation] maxDisruption is "some", but must be one of "none", "reload", "restart", "move", "stop"`],
    );
    const group = await resourceGroup.check({}, { connection, resourceId: "a", members: ["b"], survives: 3 });
    assert.deepEqual(
      group.failures.map(({ reason }) => reason),
      ["[validation] survives is 3, but must be the number of nodes that may fail at the same time, 1 or 2"],
    );
  });
});
