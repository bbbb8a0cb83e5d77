import { describe, test } from "node:test";
import assert from "node:assert/strict";
import { waitFor } from "../../provider/src/cluster/await/wait";
import { waitForClone } from "../../provider/src/cluster/await/clone";
import { waitForScheduledActions } from "../../provider/src/cluster/await/idle";
import {
  findCommonStartedNode,
  waitForStart,
} from "../../provider/src/cluster/await/start";
import {
  observe,
  observeRecent,
  observeShared,
  observeStatus,
} from "../../provider/src/cluster/cibReader";
import { transact } from "../../provider/src/cluster/transaction/transact";
import { setMeta } from "../../provider/src/pcs/commands";
import { PacemakerError } from "../../provider/src/common/errors";
import type { ClusterStatus } from "../../provider/src/model/status";
import { FakeCluster, failed } from "./fakeCluster";
import { sessionFor } from "../support/deployment";
import type { Diagnostic } from "../../provider/src/diagnosis/diagnostic";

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
      const stdout = real.stdout.replace(
        '<resource id="a"',
        `$& pending="${pending}"`,
      );
      return { ...real, stdout };
    };
  return fake;
}

const wait = {
  description: "a to start",
  resources: ["a"],
  timeoutSeconds: 20,
  reached: (status: ClusterStatus) => status.resources.get("a")?.nodes[0],
  explain: (): Diagnostic[] => [
    { code: "unknown-reason", subject: "a", text: "a is Stopped" },
  ],
};

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

// At the same time, because most of each is waiting.
describe("waiting", { concurrency: true }, () => {
  test("what is so already is seen at the first look", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    assert.equal(await waitFor(handle(fake), wait), "node-01");
    assert.equal(fake.log.filter((line) => line.includes("crm_mon")).length, 2);
  });

  test("what comes later is seen when it comes", async () => {
    const fake = withResource();
    setTimeout(() => fake.edit("resource meta a target-role="), 300);
    const started = Date.now();
    assert.equal(await waitFor(handle(fake), wait), "node-01");
    assert.ok(Date.now() - started >= 250);
  });

  test("a look that was held up does not hold up the next one", async () => {
    const fake = withResource();
    let looks = 0;
    fake.nodes[0]!.answer = async (argv) => {
      // The first look chooses the host.
      if (argv[0] === "/usr/sbin/crm_mon" && (looks += 1) === 2) {
        await new Promise((resolve) => setTimeout(resolve, 2500));
        fake.edit("resource meta a target-role=Stopped");
        setTimeout(() => fake.edit("resource meta a target-role="), 100);
      }
      return undefined;
    };
    const started = Date.now();
    assert.equal(await waitFor(handle(fake), wait), "node-01");
    assert.ok(Date.now() - started < 8000, `${Date.now() - started} ms`);
  });

  test("a monitor under way is no reason to give up what runs, and a start is", async () => {
    const reached = (status: ClusterStatus) =>
      findCommonStartedNode(status, ["a"]);
    const running = handle(withPending("Monitoring"));
    assert.equal(await waitFor(running, { ...wait, reached }), "node-01");
    await assert.rejects(
      waitFor(handle(withPending("Starting")), { ...wait, reached }),
      /has stopped trying/,
    );
  });

  test("what failed to start before a change of settings is not waited for", async () => {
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

  test("a resource that a change takes down is no success of that change", async () => {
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
      /^PacemakerError: rule is in place, but a ran before, and has failed to start since:\n- a /,
    );
    // Nothing has changed since.
    const { status: now } = await observe(cluster);
    await waitForScheduledActions(cluster, "rule", now);
  });

  test("a clone of which an instance has failed since is not whole, but where fewer are wanted than there are nodes", async () => {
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
          .replace(
            /<resource id="c"[^>]*><node name="node-03"\/><\/resource>/,
            "",
          )
          .replace("<failures>", `$&${failure}`);
        return { ...real, stdout };
      };
    const rest = ["node-01", "node-02"];
    await assert.rejects(
      waitForClone(cluster, "c-clone", before),
      /c-clone runs on node-01, node-02, and has failed to start on node-03:/,
    );
    // What had failed before the change is not its affair.
    const { status: now } = await observe(cluster);
    assert.deepEqual((await waitForClone(cluster, "c-clone", now)).nodes, rest);
    fake.edit("resource meta c-clone clone-max=2");
    await observe(cluster);
    const found = await waitForClone(cluster, "c-clone", before);
    assert.deepEqual(found.nodes, rest);
  });

  test("a first look that goes on for minutes is no time-out of what runs", async () => {
    const fake = withPending("Monitoring");
    fake.idle = false;
    const reached = (status: ClusterStatus) =>
      findCommonStartedNode(status, ["a"]);
    const short = { ...wait, reached, timeoutSeconds: 0.3 };
    assert.equal(await waitFor(handle(fake), short), "node-01");
  });

  test("what ping has not told yet is waited for", async () => {
    const fake = withResource();
    fake.edit(
      "resource meta a target-role=",
      "resource create gateway ocf:pacemaker:ping dampen=2s",
    );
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

  test("the bound ends the wait", async () => {
    const fake = withResource();
    fake.idle = false;
    await assert.rejects(
      waitFor(handle(fake), { ...wait, timeoutSeconds: 0.3 }),
      {
        kind: "timeout",
        message:
          "waited for a to start, but it did not within 0.3 s:\n- a is Stopped\nFix the cause and run this again.",
      },
    );
  });

  test("a longer one is told to a person, with how things stand", async (t) => {
    const fake = withResource();
    fake.idle = false;
    const told: string[] = [];
    t.mock.method(process.stderr, "write", (text: string) => told.push(text));
    await assert.rejects(
      waitFor(handle(fake), { ...wait, timeoutSeconds: 10.5 }),
    );
    assert.deepEqual(told, [
      "still waiting for a to start (10 s of at most 10.5 s): a is Stopped\n",
    ]);
  });

  test("a cluster that has nothing left to do ends it, long before the bound", async () => {
    const fake = withResource();
    const started = Date.now();
    await assert.rejects(waitFor(handle(fake), wait), {
      kind: "cluster",
      message:
        "waited for a to start, but the cluster has stopped trying:\n- a is Stopped\n" +
        "Fix the cause and run this again; failures on record are cleaned up then.",
    });
    assert.ok(Date.now() - started < 10_000);
  });

  test("what the cluster is blocked from doing is not left to do", async () => {
    const fake = withResource();
    fake.planned = `<rsc_action action="start" resource="a" blocked="true"/>`;
    await assert.rejects(waitFor(handle(fake), wait), { kind: "cluster" });
  });

  test("a cluster that still plans something for the resource is waited for", async () => {
    const fake = withResource();
    fake.planned = `<rsc_action action="start" resource="a" node="node-02"/>`;
    await assert.rejects(
      waitFor(handle(fake), { ...wait, timeoutSeconds: 5 }),
      {
        kind: "timeout",
      },
    );
  });

  test("what is being stopped is not taken for what comes of the change, though nothing is planned any more", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    // Pacemaker plans nothing while a stop is under way. It began after crm_mon had said "Started".
    let looks = 0;
    fake.nodes[0]!.answer = async (argv) => {
      if (argv[0] !== "/usr/sbin/crm_simulate" || (looks += 1) > 2)
        return undefined;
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

  test("what is planned is asked of the designated controller's configuration", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    fake.dc = "node-03";
    await waitFor(handle(fake), { ...wait, untilSettled: true });
    const asked = fake.log.findIndex((line) => line.includes("crm_simulate"));
    assert.match(
      fake.log[asked - 1]!,
      /^node-01: .*cibadmin --query --node node-03/,
    );
  });

  test("a busy controller is waited for", async () => {
    const fake = withResource();
    fake.idle = false;
    await assert.rejects(
      waitFor(handle(fake), { ...wait, timeoutSeconds: 4 }),
      {
        kind: "timeout",
      },
    );
  });

  test("a moment without a designated controller does not end it", async () => {
    const fake = withResource();
    setTimeout(() => (fake.dc = undefined), 300);
    setTimeout(() => (fake.dc = "node-02"), 1300);
    setTimeout(() => fake.edit("resource meta a target-role="), 2000);
    assert.equal(await waitFor(handle(fake), wait), "node-01");
  });

  test("a designated controller that is lost meanwhile does not end it: the next one is asked", async () => {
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

  test("what is decided ends it at once", async () => {
    const fake = withResource();
    const started = Date.now();
    await assert.rejects(
      waitFor(handle(fake), {
        ...wait,
        reached: () => {
          throw new PacemakerError("cluster", "a is blocked");
        },
      }),
      { message: "a is blocked" },
    );
    assert.ok(Date.now() - started < 1000);
  });

  test("a cluster that cannot be reached is an error, not an outcome", async () => {
    const fake = withResource();
    for (const node of fake.nodes)
      node.openFails = new PacemakerError("connect", `${node.address} is down`);
    await assert.rejects(waitFor(handle(fake), wait), { kind: "connect" });
  });
});

// The others wait at the same time, and by the same clock.
test(
  "a clock that is set back holds up no look",
  { timeout: 10_000 },
  async (t) => {
    const cluster = handle(withResource());
    await observeStatus(cluster);
    const now = Date.now.bind(Date);
    t.mock.method(Date, "now", () => now() - 3_600_000);
    const started = performance.now();
    await observeStatus(cluster);
    assert.ok(performance.now() - started < 3000);
  },
);

// One after the other: all fakes have the same hosts, and what ends a wait at one has the others looked at anew.
describe("what was observed", () => {
  test("of all that runs already, one look and one simulation tell, as long as nothing was changed", async () => {
    const fake = new FakeCluster();
    const ids = ["a", "b", "c"];
    for (const id of ids)
      fake.edit(`resource create ${id} ocf:heartbeat:Dummy`);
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
      assert.equal(
        fake.log.filter((line) => line.includes(tool)).length,
        1,
        tool,
      );
  });

  test("what runs, and is about to be restarted, is waited for though nothing was changed", async () => {
    const fake = withResource();
    fake.edit("resource meta a target-role=");
    fake.planned = '<rsc_action action="restart" resource="a"/>';
    setTimeout(() => (fake.planned = ""), 700);
    await waitForStart(handle(fake), "a", ["a"]);
    assert.equal(fake.planned, "");
  });

  test("what is changed by one connection is seen by another one to the same cluster", async () => {
    const fake = withResource();
    const other = sessionFor({ ...fake.connection, user: "other" }, fake.open);
    await observeShared(other);
    await transact(handle(fake), "a", () => [setMeta("a", { priority: "1" })]);
    const { cib } = await observeShared(other);
    assert.equal(cib.primitives.get("a")?.meta.priority, "1");
  });

  test("a read that takes long serves those who come meanwhile", async () => {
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

test("a plan that an idle controller never runs does not fail what has been reached", async () => {
  const fake = withResource();
  fake.edit("resource meta a target-role=");
  fake.planned = `<rsc_action action="move" resource="a" source="node-01" dest="node-02"/>`;
  const patient = { ...wait, untilSettled: true, timeoutSeconds: 60 };
  assert.equal(await waitFor(handle(fake), patient), "node-01");
});
