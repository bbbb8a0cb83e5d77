import { describe, test } from "node:test";
import assert from "node:assert/strict";
import { waitFor } from "../../../provider/src/engine/waits/wait";
import { waitForClone } from "../../../provider/src/engine/waits/clone";
import { waitForScheduledActions } from "../../../provider/src/engine/waits/idle";
import { findCommonStartedNode, waitForStart } from "../../../provider/src/engine/waits/start";
import { observe, observeRecent, observeShared, observeStatus } from "../../../provider/src/pacemaker/cib/cibReader";
import { transact } from "../../../provider/src/pacemaker/transaction/transact";
import { setMeta } from "../../../provider/src/pacemaker/pcs/commands";
import { PacemakerError } from "../../../provider/src/common/errors";
import { timeoutAdvice } from "../../../provider/src/common/timeoutFactor";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { FakeCluster, failed } from "./fakeCluster";
import { sessionFor } from "../../support/deployment";
import type { Diagnostic } from "../../../provider/src/inspect/diagnosis/diagnostic";
import { shiftClock } from "../../support/clock";

function withResource(): FakeCluster {
  const fake = new FakeCluster();
  fake.edit("resource create a ocf:heartbeat:Dummy meta target-role=Stopped");
  return fake;
}

/** The same, started, with an operation under way that does not end. */
function withPending(pending: string): FakeCluster {
  const fake = withResource();
  fake.edit("resource meta a target-role=");
  for (const node of fake.nodes)
    node.answer = async (argv, options) => {
      if (!/crm_(mon|simulate)$/.test(argv[0]!)) return undefined;
      const real = await fake.run(node, argv, options);
      const stdout = real.stdout.replace('<resource id="a"', `$& pending="${pending}"`);
      return { ...real, stdout };
    };
  return fake;
}

const wait = {
  description: "a to start",
  resources: ["a"],
  timeoutSeconds: 20,
  reached: (status: ClusterStatus) => status.resources.get("a")?.nodes[0],
  explain: (): Diagnostic[] => [{ code: "unknown-reason", subject: "a", text: "a is Stopped" }],
};

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

describe("waiting", () => {
  test("returns after the first poll if the state is already reached", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    assert.equal(await waitFor(handle(fake), wait), "node-01");
    assert.equal(fake.log.filter((line) => line.includes("crm_mon")).length, 2);
  });

  test("returns when the state is reached later", async () => {
    const fake = withResource();
    setTimeout(() => fake.edit("resource meta a target-role="), 300);
    assert.equal(await waitFor(handle(fake), wait), "node-01");
    assert.equal(fake.runsOn("a"), "node-01");
  });

  test("a slow poll does not delay the next one", async () => {
    const fake = withResource();
    let looks = 0;
    fake.nodes[0]!.answer = async (argv) => {
      // The first status query selects the host.
      if (argv[0] === "/usr/sbin/crm_mon" && (looks += 1) === 2) {
        await new Promise((resolve) => setTimeout(resolve, 2500));
        fake.edit("resource meta a target-role=Stopped");
        setTimeout(() => fake.edit("resource meta a target-role="), 100);
        // A pause as long as the slow poll would miss the state.
        setTimeout(() => fake.edit("resource meta a target-role=Stopped"), 2400);
      }
      return undefined;
    };
    assert.equal(await waitFor(handle(fake), wait), "node-01");
  });

  test("a pending monitor does not fail the wait for a running resource, but a pending start does", async () => {
    const reached = (status: ClusterStatus) => findCommonStartedNode(status, ["a"]);
    const running = handle(withPending("Monitoring"));
    assert.equal(await waitFor(running, { ...wait, reached }), "node-01");
    await assert.rejects(waitFor(handle(withPending("Starting")), { ...wait, reached }), /has stopped trying/);
  });

  test("does not wait for a resource that failed to start before a change of settings", async () => {
    const fake = withResource();
    fake.startFails.add("a");
    fake.edit("resource meta a target-role=");
    fake.planned = '<rsc_action action="start" resource="a"/>';
    const cluster = handle(fake);
    const { status } = await observe(cluster);
    const began = fake.log.length;
    await waitForScheduledActions(cluster, "properties", status);
    assert.ok(fake.log.length - began < 10);
  });

  test("fails if a change stops a running resource", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    const cluster = handle(fake);
    const { status } = await observe(cluster);
    fake.planned = '<rsc_action action="move" resource="a"/>';
    const fail = () => {
      fake.edit("resource meta a target-role=Stopped");
      fake.startFails.add("a");
      fake.edit("resource meta a target-role=");
      fake.planned = "";
    };
    // Once it has been seen that there is something to wait for.
    let isSeen = false;
    for (const node of fake.nodes)
      node.answer = async (argv, options) => {
        if (!argv[0]!.endsWith("crm_simulate") || isSeen) return undefined;
        isSeen = true;
        const planned = await fake.run(node, argv, options);
        fail();
        return planned;
      };
    await assert.rejects(
      waitForScheduledActions(cluster, "rule", status),
      /^PacemakerError: rule was applied, but a, which was running before the change, now fails to start:\n- a /,
    );
    // Nothing has changed since.
    const { status: now } = await observe(cluster);
    await waitForScheduledActions(cluster, "rule", now);
  });

  test("fails for a clone with a newly failed instance, unless it needs fewer instances than there are nodes", async () => {
    const fake = new FakeCluster();
    fake.edit("resource create c ocf:heartbeat:Dummy", "resource clone c");
    const cluster = handle(fake);
    const { status: before } = await observe(cluster);
    const failure = `<failure op_key="c_start_0" node="node-03" task="start" exitstatus="error" exitcode="1" status="complete"/>`;
    for (const node of fake.nodes)
      node.answer = async (argv, options) => {
        if (!/crm_(mon|simulate)$/.test(argv[0]!)) return undefined;
        const real = await fake.run(node, argv, options);
        const stdout = real.stdout
          .replace(/<resource id="c"[^>]*><node name="node-03"\/><\/resource>/, "")
          .replace("<failures>", `$&${failure}`);
        return { ...real, stdout };
      };
    const rest = ["node-01", "node-02"];
    await assert.rejects(
      waitForClone(cluster, "c-clone", before),
      /c-clone runs on node-01, node-02, but failed to start on node-03:/,
    );
    // A failure from before the change is not attributed to the change.
    const { status: now } = await observe(cluster);
    assert.deepEqual((await waitForClone(cluster, "c-clone", now)).nodes, rest);
    fake.edit("resource meta c-clone clone-max=2");
    await observe(cluster);
    const found = await waitForClone(cluster, "c-clone", before);
    assert.deepEqual(found.nodes, rest);
  });

  test("repeats a probe that has failed without the clone, and fails if that does not help", async () => {
    const withFailedProbe = (isCured: boolean) => {
      const fake = new FakeCluster();
      fake.edit("resource create c ocf:linbit:drbd", "resource clone c");
      const cleanups = () => fake.log.filter((line) => line.includes("--cleanup")).length;
      const failure = `<failure op_key="c_monitor_0" node="node-01" task="monitor" exitcode="6" status="complete"/>`;
      for (const node of fake.nodes)
        node.answer = async (argv, options) => {
          if (!/crm_(mon|simulate)$/.test(argv[0]!) || (isCured && cleanups() > 0)) return undefined;
          const real = await fake.run(node, argv, options);
          const stdout = real.stdout
            .replaceAll('role="Started"', 'role="Stopped"')
            .replace("<failures>", `$&${failure}`);
          return { ...real, stdout };
        };
      return { waited: waitForClone(handle(fake), "c-clone"), cleanups };
    };
    const [cured, broken] = [withFailedProbe(true), withFailedProbe(false)];
    await assert.rejects(broken.waited, /the cluster has stopped trying/);
    assert.equal((await cured.waited).nodes.length, 3);
    assert.deepEqual([cured.cleanups(), broken.cleanups()], [1, 1]);
  });

  test("does not time out for a running resource whose first monitor stays pending for minutes", async () => {
    const fake = withPending("Monitoring");
    fake.idle = false;
    const reached = (status: ClusterStatus) => findCommonStartedNode(status, ["a"]);
    const short = { ...wait, reached, timeoutSeconds: 0.3 };
    assert.equal(await waitFor(handle(fake), short), "node-01");
  });

  test("waits for a ping attribute that is not set yet", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=", "resource create gateway ocf:pacemaker:ping dampen=2s");
    fake.constraints =
      `<rsc_location id="l" rsc="a"><rule id="r" score="-INFINITY"><expression id="e" attribute="pingd" operation="not_defined"/>` +
      `</rule></rsc_location>`;
    for (const { name } of fake.nodes) fake.standby.add(name);
    fake.settle();
    setTimeout(() => {
      fake.standby.clear();
      fake.settle();
    }, 4000);
    const started = await waitForStart(handle(fake), "a", ["a"]);
    assert.equal(started?.node, "node-01");
  });

  test("ends at the timeout", async () => {
    const fake = withResource();
    fake.idle = false;
    await assert.rejects(waitFor(handle(fake), { ...wait, timeoutSeconds: 0.3 }), {
      kind: "timeout",
      message: `waited for a to start, but timed out after 0.3 s:\n- a is Stopped\nFix the cause and run this again. ${timeoutAdvice}`,
    });
  });

  test("a long wait prints progress with the current state", async (t) => {
    const fake = withResource();
    fake.idle = false;
    const messages: string[] = [];
    t.mock.method(process.stderr, "write", (text: string) => messages.push(text));
    await assert.rejects(waitFor(handle(fake), { ...wait, timeoutSeconds: 10.5 }));
    assert.deepEqual(messages, ["still waiting for a to start (10 s of at most 10.5 s): a is Stopped\n"]);
  });

  test("ends long before the timeout if the cluster is idle", async () => {
    const fake = withResource();
    await assert.rejects(waitFor(handle(fake), wait), {
      kind: "cluster",
      message:
        "waited for a to start, but the cluster has stopped trying:\n- a is Stopped\n" +
        "Fix the cause and run this again; the next run cleans up the recorded failures.",
    });
  });

  test("does not count blocked actions as pending", async () => {
    const fake = withResource();
    fake.planned = `<rsc_action action="start" resource="a" blocked="true"/>`;
    await assert.rejects(waitFor(handle(fake), wait), { kind: "cluster" });
  });

  test("a cluster that still plans something for the resource is waited for", async () => {
    const fake = withResource();
    fake.planned = `<rsc_action action="start" resource="a" node="node-02"/>`;
    await assert.rejects(waitFor(handle(fake), { ...wait, timeoutSeconds: 5 }), { kind: "timeout" });
  });

  test("does not count a stopping resource as the result of the change, even if nothing is scheduled", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    // Pacemaker plans nothing while a stop is under way. It began after crm_mon had reported "Started".
    let looks = 0;
    fake.nodes[0]!.answer = async (argv) => {
      if (argv[0] !== "/usr/sbin/crm_simulate" || (looks += 1) > 2) return undefined;
      const role = looks === 1 ? "Stopping" : "Starting";
      const stdout =
        `<pacemaker-result><cluster_status><resources><resource id="a" role="${role}" active="true">` +
        `<node name="node-01"/></resource></resources></cluster_status><actions/></pacemaker-result>`;
      return { code: 0, stdout, stderr: "" };
    };
    const settled = { ...wait, untilSettled: true };
    assert.equal(await waitFor(handle(fake), settled), "node-01");
    assert.equal(looks, 3);
    looks = 0;
    await waitFor(handle(fake), { ...settled, reached: () => true });
    assert.equal(looks, 3, "also where nothing is to be reached");
  });

  test("reads the scheduled actions from the designated controller's CIB", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    fake.dc = "node-03";
    await waitFor(handle(fake), { ...wait, untilSettled: true });
    const asked = fake.log.findIndex((line) => line.includes("crm_simulate"));
    assert.match(fake.log[asked - 1]!, /^node-01: .*cibadmin --query --node node-03/);
  });

  test("a busy controller is waited for", async () => {
    const fake = withResource();
    fake.idle = false;
    await assert.rejects(waitFor(handle(fake), { ...wait, timeoutSeconds: 4 }), { kind: "timeout" });
  });

  test("continues while there is briefly no designated controller", async () => {
    const fake = withResource();
    setTimeout(() => (fake.dc = undefined), 300);
    setTimeout(() => (fake.dc = "node-02"), 1300);
    setTimeout(() => fake.edit("resource meta a target-role="), 2000);
    assert.equal(await waitFor(handle(fake), wait), "node-01");
  });

  test("queries the next designated controller if the current one is lost", async () => {
    const fake = withResource();
    fake.dc = "node-03";
    let isLost = false;
    for (const node of fake.nodes)
      node.answer = async (argv) => {
        if (!isLost || !argv.includes("node-03")) return undefined;
        await new Promise((resolve) => setTimeout(resolve, 500));
        return argv[0] === "/usr/sbin/crmadmin"
          ? failed(1, "error: Timed out after 30000ms waiting for reply\n")
          : failed(124, "cibadmin: Could not query: Timer expired\n");
      };
    setTimeout(() => (isLost = true), 1000);
    setTimeout(() => (fake.dc = "node-02"), 4000);
    setTimeout(() => fake.edit("resource meta a target-role="), 5000);
    const settled = { ...wait, untilSettled: true };
    assert.equal(await waitFor(handle(fake), settled), "node-01");
  });

  test("ends at once if the state can no longer be reached", async () => {
    const fake = withResource();
    await assert.rejects(
      waitFor(handle(fake), {
        ...wait,
        reached: () => {
          throw new PacemakerError("cluster", "a is blocked");
        },
      }),
      { message: "a is blocked" },
    );
    assert.equal(fake.log.filter((line) => line.includes("crm_mon")).length, 2);
  });

  test("fails if the cluster cannot be reached", async () => {
    const fake = withResource();
    for (const node of fake.nodes) node.openFails = new PacemakerError("connect", `${node.address} is down`);
    await assert.rejects(waitFor(handle(fake), wait), { kind: "connect" });
  });
});

test("setting the clock back does not delay a poll", async () => {
  const fake = withResource();
  const cluster = handle(fake);
  await observeStatus(cluster);
  shiftClock(-3_600_000);
  const next = observeStatus(cluster);
  setTimeout(() => fake.edit("resource meta a target-role="), 60_000);
  await next;
  assert.equal(fake.runsOn("a"), undefined);
});

// These tests run in sequence: all fakes have the same hosts, so a finished wait invalidates the others' observations.
describe("shared observations", () => {
  test("one status query and one simulation serve all running resources while nothing has changed", async () => {
    const fake = new FakeCluster();
    const ids = ["a", "b", "c"];
    for (const id of ids) fake.edit(`resource create ${id} ocf:heartbeat:Dummy`);
    // As long as the CIB of some hundred resources, which serves for seconds.
    fake.nodes[0]!.answer = async (argv, options) => {
      if (!argv.includes("--query")) return undefined;
      const real = await fake.run(fake.nodes[0]!, argv, options);
      return { ...real, stdout: real.stdout + " ".repeat(3_000_000) };
    };
    const cluster = handle(fake);
    for (const id of ids) {
      assert.ok(await waitForStart(cluster, id, [id]));
      await new Promise((resolve) => setTimeout(resolve, 400));
    }
    for (const tool of ["crm_mon", "cibadmin", "crm_simulate"])
      assert.equal(fake.log.filter((line) => line.includes(tool)).length, 1, tool);
  });

  test("waits for a running resource that is about to restart, even if nothing was changed", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    fake.planned = '<rsc_action action="restart" resource="a"/>';
    setTimeout(() => (fake.planned = ""), 700);
    await waitForStart(handle(fake), "a", ["a"]);
    assert.equal(fake.planned, "");
  });

  test("a change through one connection is visible through another one to the same cluster", async () => {
    const fake = withResource();
    const other = sessionFor({ ...fake.connection, user: "other" }, fake.open);
    await observeShared(other);
    await transact(handle(fake), "a", () => [setMeta("a", { priority: "1" })]);
    const { cib } = await observeShared(other);
    assert.equal(cib.primitives.get("a")?.meta.priority, "1");
  });

  test("a slow read also serves the callers that arrive during it", async () => {
    const fake = withResource();
    const cluster = handle(fake);
    let meanwhile: Promise<unknown> | undefined;
    fake.nodes[0]!.answer = async (argv) => {
      if (!argv.includes("--query") || meanwhile) return undefined;
      await new Promise((resolve) => setTimeout(resolve, 600));
      meanwhile = observeRecent(cluster);
      return undefined;
    };
    const seen = await observeRecent(cluster);
    assert.equal(await meanwhile, seen);
    assert.equal(await observeRecent(cluster), seen, "and right after it");
  });
});

test("a scheduled action that an idle controller never runs does not fail a state that is reached", async () => {
  const fake = withResource();
  fake.edit("resource meta a target-role=");
  fake.planned = `<rsc_action action="move" resource="a" source="node-01" dest="node-02"/>`;
  const patient = { ...wait, untilSettled: true, timeoutSeconds: 60 };
  assert.equal(await waitFor(handle(fake), patient), "node-01");
});
