/** A quorum device through the years, on machines in memory. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { PacemakerError, type ErrorKind } from "../../../provider/src/common/errors";
import { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { declaredOptions, toOptionInputs } from "../../../provider/src/pacemaker/model/corosync/options";
import { convergeCluster } from "../../../provider/src/machines/formation/converge";
import { refreshCluster } from "../../../provider/src/machines/formation/refresh";
import { planSteps } from "../../../provider/src/machines/formation/plan/steps";
import { confOf, nodeOf } from "./support";

describe("a refresh", () => {
  const host = "192.0.2.15";
  function withDevice(voting: readonly number[], failure?: ErrorKind) {
    const formed = formedCluster(2, (conf) => conf.withDevice({ address: host, algorithm: "ffsplit" }));
    for (const [index, machine] of formed.machines.entries()) {
      const facts = machine.facts.bind(machine);
      machine.facts = () => [...facts(), ...(voting.includes(index + 1) ? ["device-vote yes"] : [])];
    }
    const { open } = formed.cluster;
    const refusing: typeof open = (connection, address) =>
      address === host
        ? Promise.reject(new PacemakerError(failure!, "it is refused", host))
        : open(connection, address);
    if (failure) Object.assign(formed.cluster, { open: refusing });
    const request = formed.declaring({
      startOnBoot: false,
      quorumDevice: { connection: formed.on(5), algorithm: "ffsplit" },
    });
    return { ...formed, request };
  }

  test("finds nothing if both nodes have the vote", async () => {
    assert.equal((await refreshCluster(withDevice([1, 2]).request))!.drift, undefined);
  });

  test("reports the node that lacks the vote", async () => {
    const { drift } = (await refreshCluster(withDevice([1]).request))!;
    assert.deepEqual(drift, { "node-02": ["it lacks the vote of the quorum device"] });
  });

  test("reports a rebuilt host, and the update says how to declare it", async () => {
    const { request, actions } = withDevice([], "trust");
    const { drift, record } = (await refreshCluster(request))!;
    assert.deepEqual(drift, { [host]: ["the host key of the quorum device has changed"] });
    assert.deepEqual(record.trustedKeys[host], { key: "SHA256:recorded" });
    await assert.rejects(convergeCluster(request), /such as quorumDevice: \{ machineId: "2" \}/);
    assert.deepEqual(actions, []);
  });

  test("warns of a host that is down, which blocks no update", async () => {
    const { request, messages } = withDevice([], "connect");
    assert.equal((await refreshCluster(request))!.drift, undefined);
    assert.match(messages.join(), /cannot be checked, and gives no vote to node-01, node-02/);
  });
});

describe("preferActiveReplica", () => {
  const device = { address: "10.0.0.9", algorithm: "ffsplit" };
  const plain = confOf(1, 2).withDevice(device);
  const optionsOf = (preferActiveReplica: boolean) => declaredOptions({ quorumDevice: { preferActiveReplica } });
  const preferring = plain.withOptions(optionsOf(true));
  const withOwn = new CorosyncConf(
    plain.text.replace("net {", "heuristics {\nmode: sync\nexec_ping: /bin/true\n}\n$&"),
  );
  const plan = (conf: CorosyncConf, options: Map<string, string>, formerOptions: string[] = []) =>
    planSteps({
      clusterName: "mail",
      conf,
      online: new Set(["n1", "n2"]),
      isDeviceVoting: true,
      isRestartPending: false,
      nodes: [1, 2].map(nodeOf),
      joining: new Set(),
      device,
      options,
      formerOptions,
    }).map((step) => [step.kind, step.conf.text]);

  test("is turned on and off by a reload, and leaves nothing behind", () => {
    assert.deepEqual(plan(plain, optionsOf(true)), [["reload", preferring.text]]);
    assert.deepEqual(plan(preferring, optionsOf(true)), []);
    assert.deepEqual(plan(preferring, optionsOf(false)), [["reload", plain.text]]);
    assert.deepEqual(plan(preferring, new Map(), [...optionsOf(true).keys()]), [["reload", plain.text]]);
  });

  test("passes only on a node with a promoted and current replica", () => {
    const [, pattern] = /mode: on[^]*exec_\w+: \/bin\/grep -qs (\S+) \/proc\/drbd/.exec(preferring.text)!;
    const passes = (state: string) => new RegExp(pattern!).test(`7788: cs:WFConnection ${state} C r-----`);
    assert.ok(passes("ro:Primary/Unknown ds:UpToDate/Outdated"));
    assert.ok(passes("ro:Primary/Secondary ds:UpToDate/UpToDate"));
    assert.ok(!passes("ro:Secondary/Primary ds:UpToDate/UpToDate"));
    assert.ok(!passes("ro:Secondary/Unknown ds:UpToDate/DUnknown"));
    assert.ok(!passes("ro:Primary/Secondary ds:Diskless/UpToDate"));
  });

  test("is adopted as it is", () => {
    assert.deepEqual(toOptionInputs(preferring.options), { quorumDevice: { preferActiveReplica: true } });
  });

  test("leaves an operator's heuristics alone", () => {
    assert.throws(() => plan(withOwn, optionsOf(true)), /has heuristics for the quorum device already/);
    assert.deepEqual(plan(withOwn, optionsOf(false)), []);
    assert.equal(withOwn.withOptions(optionsOf(false)).text, withOwn.withOptions(new Map()).text);
  });
});
