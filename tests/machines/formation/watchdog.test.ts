/** Fencing by watchdog, on machines in memory. `npm run soak -- machines` runs sbd itself. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { observe } from "../../../provider/src/pacemaker/cib/cibReader";
import { defaultWatchdogSeconds, parseSbdSettings } from "../../../provider/src/pacemaker/model/watchdog";
import { convergeCluster, type UnfinishedClusterError } from "../../../provider/src/machines/formation/converge";
import { destroyCluster } from "../../../provider/src/machines/formation/destroy";
import { findDrift } from "../../../provider/src/machines/formation/drift";
import { prepareChange } from "../../../provider/src/machines/formation/prepare";
import { surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";
import { warnOfMissingFencing, withRejoinDrift } from "../../../provider/src/machines/formation/watchdog";
import { planSteps, type StepsRequest } from "../../../provider/src/machines/formation/plan/steps";
import { clusterSchema } from "../../../provider/src/machines/cluster/schema";
import { confOf, nodeOf } from "./support";

const preview = async (request: ClusterRequest) => prepareChange(await surveyCluster(request));

/** Three nodes on which sbd runs with the default settings. */
function withWatchdog() {
  const formed = formedCluster();
  for (const machine of formed.machines.slice(0, 3)) {
    machine.sbd = ["/dev/watchdog", "15", "false"];
    machine.active.add("sbd");
  }
  formed.cluster.properties["stonith-watchdog-timeout"] = "30s";
  return { ...formed, formerSpec: formed.declaring({ watchdog: {} }).spec };
}

/** Returns what concerns sbd, in order, with one entry for all nodes. */
function orderOf({ actions }: Pick<ReturnType<typeof formedCluster>, "actions">): string[] {
  const relevant = actions.filter(({ action }) => /^(sbd|stonith|stop|start )/.test(action));
  return relevant.map(({ action }) => action).filter((action, index, all) => action !== all[index - 1]);
}

const restart = ["stop pacemaker", "stop corosync", "start corosync", "start pacemaker"];

describe("a change of the watchdog", () => {
  test("sets the property only when sbd runs on every node, and all in maintenance mode", async () => {
    const formed = formedCluster();
    await convergeCluster(formed.declaring({ watchdog: {} }));
    assert.deepEqual(orderOf(formed), [
      "sbd enable /dev/watchdog 15 false",
      ...restart,
      "stonith-watchdog-timeout=30s",
    ]);
    assert.ok(formed.actions.every(({ action, isInMaintenance }) => isInMaintenance || !/^(sbd|stop)/.test(action)));
    assert.deepEqual((await preview(formed.declaring({ watchdog: {} }))).steps, []);
  });

  test("removes the property before sbd stops", async () => {
    const formed = withWatchdog();
    await convergeCluster({ ...formed.request, formerSpec: formed.formerSpec });
    assert.deepEqual(orderOf(formed), ["stonith-watchdog-timeout=", "sbd disable", ...restart]);
  });

  test("that leaves fencing enabled without a device is a warning", async () => {
    const { request, formerSpec, messages } = withWatchdog();
    const survey = await surveyCluster({ ...request, formerSpec });
    const { steps } = await prepareChange(survey);
    assert.deepEqual(messages, []);
    const observation = await observe(request.session);
    warnOfMissingFencing(survey, { ...observation, status: { ...observation.status, fencing: true } }, steps);
    assert.match(messages.join(), /without the watchdog there is no fencing/);
  });

  test("to a long timeout also gives the fencing enough time", async () => {
    const formed = withWatchdog();
    await convergeCluster(formed.declaring({ watchdog: { timeout: "1min" } }));
    assert.deepEqual(orderOf(formed), [
      "stonith-watchdog-timeout=",
      "sbd enable /dev/watchdog 60 false",
      ...restart,
      "stonith-timeout=144s",
      "stonith-watchdog-timeout=120s",
    ]);
  });

  test("is undone if the cluster does not start with it", async () => {
    const formed = withWatchdog();
    const machine = formed.machines[1]!;
    machine.rejects = () => machine.sbd?.[0] === "/dev/watchdog1";
    await assert.rejects(
      convergeCluster(formed.declaring({ watchdog: { device: "/dev/watchdog1" } })),
      ({ reason }: UnfinishedClusterError) => /the previous setting of sbd was restored/.test(String(reason)),
    );
    assert.deepEqual((await preview(formed.declaring({ watchdog: {} }))).steps, []);
    assert.equal(formed.cluster.maintenance, false);
  });

  test("needs no restart if only the property is too short, which a refresh reports", async () => {
    const formed = withWatchdog();
    formed.cluster.properties["stonith-watchdog-timeout"] = "20";
    const request = formed.declaring({ watchdog: {} });
    const drift = findDrift(await surveyCluster(request), formed.conf, request.record!.nodes);
    assert.match(drift["node-01"]!.join(), /stonith-watchdog-timeout is 20/);
    await convergeCluster(request);
    assert.deepEqual(orderOf(formed), ["stonith-watchdog-timeout=30s"]);
  });

  test("does not touch an sbd that the program has never declared", async () => {
    const formed = withWatchdog();
    await convergeCluster(formed.declaring({ totem: { token: 4000 } }));
    assert.deepEqual(orderOf(formed), []);
    await assert.rejects(preview(formed.declaring({ connection: formed.on(1, 2, 3, 4) })), /declare "watchdog"/);
  });
});

test("a node without the wait after a crash is drift, and gets it without a restart", async () => {
  const formed = withWatchdog();
  const request = formed.declaring({ watchdog: {} });
  assert.match(withRejoinDrift(await surveyCluster(request), {})["node-02"]!.join(), /be reset again/);
  await convergeCluster(request);
  assert.deepEqual([formed.machines[1]!.rejoinWait, orderOf(formed)], ["30", []]);
  assert.deepEqual(withRejoinDrift(await surveyCluster(request), {}), {});
});

test("the default timeout follows the quorum device", () =>
  assert.deepEqual(
    [undefined, {}, { sync_timeout: 6000 }, { sync_timeout: 2500 }].map(defaultWatchdogSeconds),
    [15, 35, 8, 5],
  ));

test("a new node gets sbd before its daemons start", async () => {
  const formed = withWatchdog();
  await convergeCluster(formed.declaring({ watchdog: {}, connection: formed.on(1, 2, 3, 4) }));
  assert.deepEqual(orderOf(formed), ["sbd enable /dev/watchdog 15 false", "start corosync pacemaker"]);
});

test("a destroy stops Pacemaker on all nodes before one of them takes its vote away", async () => {
  const { request, actions } = withWatchdog();
  await destroyCluster(request);
  assert.deepEqual(
    actions.map(({ action }) => action),
    [...Array<string>(3).fill("stop pacemaker"), ...Array<string>(3).fill("destroy")],
  );
});

describe("the preview of a new cluster", () => {
  function forming(found: string, watchdog = {}) {
    const { declaring, on, machines, messages } = formedCluster(0);
    machines[1]!.watchdog = found;
    return preview(declaring({ connection: on(1, 2, 3), watchdog })).then(() => messages.join());
  }

  for (const [found, reason] of [
    ["container yes\nexists yes", /192.0.2.12: it has no usable watchdog: it is a container/],
    ["has-softdog yes", /is not a watchdog device.*softdog to true/],
    ["exists yes\nidentity Software Watchdog", /only the kernel's software watchdog/],
    ["kernel 6.1.0-37-cloud-amd64", /Install linux-image-amd64/],
    ["exists yes\nvirtual yes", /only the kernel's software watchdog/],
    ["exists yes\nnowayout 1", /cannot be stopped/],
    ["exists yes\nstate active", /another process uses/],
    ["exists yes\nmax_timeout 10", /at most 10 s, and not 15 s/],
  ] as const)
    test(`refuses a machine that reports ${JSON.stringify(found)}`, () => assert.rejects(forming(found), reason));

  test("accepts softdog only if it is asked for and exists, and warns", async () => {
    assert.match(await forming("has-softdog yes", { softdog: true }), /192.0.2.12 will use softdog/);
    assert.equal(await forming("exists yes", { softdog: true }), "");
    await assert.rejects(forming("", { softdog: true }), /lacks the module softdog/);
  });

  test("refuses two nodes without a device, and a timeout that does not fit the token or the device", async () => {
    const { declaring, on } = formedCluster(0);
    const quorumDevice = { connection: on(5), algorithm: "ffsplit" };
    const of = (inputs: object) => preview(declaring({ connection: on(1, 2), watchdog: {}, ...inputs }));
    await assert.rejects(of({}), /needs three nodes, or two and a quorumDevice/);
    await of({ quorumDevice });
    const short = { ...quorumDevice, timeout: 3000, sync_timeout: 6000 };
    await of({ quorumDevice: short });
    await assert.rejects(of({ quorumDevice: short, watchdog: { timeout: "6s" } }), /sync_timeout, which is 6 s/);
    await assert.rejects(
      of({ quorumDevice: { ...quorumDevice, sync_timeout: 6000 } }),
      /at least twice its timeout of 10000 ms/,
    );
    await assert.rejects(of({ quorumDevice, watchdog: { timeout: "30s" } }), /sync_timeout, which is 30 s.*"35s"/);
    await assert.rejects(of({ connection: on(1, 2, 3), totem: { token: 14_500 } }), /for 3 nodes, which is 15.15 s/);
  });
});

describe("the order of the steps", () => {
  const device = { address: "10.0.0.9", algorithm: "ffsplit" };
  const of = (timeoutSeconds: number) => ({ device: "/dev/watchdog", timeoutSeconds, softdog: false });
  const to = (seconds?: number) => ({ watchdog: seconds === undefined ? undefined : of(seconds), restarts: true });
  const stepsTo = (after: number[], more: Partial<StepsRequest>) =>
    planSteps({
      clusterName: "mail",
      conf: confOf(1, 2, 3),
      online: new Set(["n1", "n2", "n3"]),
      watchdog: of(15),
      isDeviceVoting: true,
      isRestartPending: false,
      device: undefined,
      options: new Map(),
      formerOptions: [],
      nodes: after.map(nodeOf),
      joining: new Set(after.filter((number) => number > 3).map((number) => `n${number}`)),
      ...more,
    });
  const plan = (after: number[], more: Partial<StepsRequest>) => stepsTo(after, more).map(({ kind }) => kind);
  const short = new Map([
    ["quorumDevice.timeout", "3000"],
    ["quorumDevice.sync_timeout", "6000"],
  ]);
  const pair = { conf: confOf(1, 2).withDevice(device), device, online: new Set(["n1", "n2"]) };
  const quick = { ...pair, conf: pair.conf.withOptions(short), watchdog: of(8) };

  test("the watchdog's timeout is above the device's at every step, and values set by hand stay", () => {
    assert.deepEqual(plan([1, 2], { ...pair, options: short, watchdog: of(35), watchdogChange: to(8) }), [
      "restart",
      "watchdog",
    ]);
    assert.deepEqual(plan([1, 2], { ...quick, formerOptions: [...short.keys()], watchdogChange: to(35) }), [
      "watchdog",
      "restart",
    ]);
    assert.deepEqual(plan([1, 2], quick), []);
  });

  test("no step has two_node while the watchdog stays", () => {
    const replaced = stepsTo([1, 2], { ...quick, options: short, device: { ...device, address: "10.0.0.8" } });
    assert.deepEqual(
      replaced.map(({ kind, conf }) => [kind, conf.isTwoNode, conf.deviceSetting("sync_timeout")]),
      [
        ["remove device", false, undefined],
        ["add device", false, "6000"],
      ],
    );
    assert.equal(stepsTo([1, 2, 4], { online: pair.online })[0]!.conf.isTwoNode, false);
    assert.equal(stepsTo([1, 2], { online: pair.online, watchdogChange: to() }).at(-1)!.conf.isTwoNode, true);
  });

  test("the timeout grows before a device is added, and shrinks after it is removed", () => {
    assert.deepEqual(plan([1, 2], { device, watchdogChange: to(35) }), ["watchdog", "remove", "add device"]);
    const conf = confOf(1, 2, 3).withDevice(device);
    assert.deepEqual(plan([1, 2, 3], { conf, watchdog: of(35), watchdogChange: to(15) }), [
      "remove device",
      "watchdog",
    ]);
    assert.throws(() => plan([1, 2, 3], { device }), /must be longer than the quorum device's sync_timeout/);
  });

  test("it is turned off first and on last, and two nodes are refused only with it", () => {
    assert.deepEqual(plan([1, 2], { watchdogChange: to() }), ["watchdog", "remove"]);
    assert.deepEqual(plan([1, 2, 3, 4], { watchdog: undefined, watchdogChange: to(15) }), ["join", "watchdog"]);
    assert.throws(() => plan([1, 2], {}), /needs three nodes/);
  });

  test("a dead node can be replaced, but must go before the watchdog changes", () => {
    const online = new Set(["n1", "n2"]);
    assert.deepEqual(plan([1, 2, 4], { online }), ["remove", "join"]);
    assert.throws(() => plan([1, 2, 3], { online, watchdogChange: to() }), /changing the watchdog needs every node/);
  });
});

test("sbd's file is read as systemd reads it", () => {
  const lines = ["SBD_WATCHDOG_TIMEOUT=5", 'SBD_WATCHDOG_TIMEOUT="20"', 'SBD_DEVICE=""'];
  const expected = { device: "/dev/watchdog", timeoutSeconds: 20, softdog: false, hasDisks: false };
  assert.deepEqual(parseSbdSettings(lines, false), expected);
  assert.equal(parseSbdSettings(["SBD_DEVICE=/dev/sda"], false).hasDisks, true);
});

test("a device or a timeout that sbd's file cannot hold is refused", () => {
  const accepts = (watchdog: object) => clusterSchema.shape.watchdog.safeParse(watchdog).success;
  assert.ok(accepts({ device: "/dev/watchdog1", timeout: "1min", softdog: true }));
  for (const watchdog of [{ device: "/dev/a b" }, { device: "/dev/../etc/x" }, { timeout: "5500ms" }, { timeout: "0" }])
    assert.ok(!accepts(watchdog), JSON.stringify(watchdog));
});
