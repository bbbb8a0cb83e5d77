import test from "node:test";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Observation } from "../../../provider/src/pacemaker/cib/cibReader";
import { reserveBatchSlot } from "../../../provider/src/pacemaker/transaction/batchWindow";
import type { Plan } from "../../../provider/src/pacemaker/transaction/plan";
import { waitForPush } from "../../../provider/src/pacemaker/transaction/push";
import { transact } from "../../../provider/src/pacemaker/transaction/transact";
import { PacemakerError } from "../../../provider/src/common/errors";
import { FakeCluster, failed, type FakeNode } from "./fakeCluster";
import { sessionFor } from "../../support/deployment";
import { withoutTimers } from "../../support/clock";

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

/** A cluster that holds one resource, `a`. */
function withResource(): FakeCluster {
  const fake = new FakeCluster();
  fake.edit("resource create a ocf:heartbeat:Dummy op monitor interval=10s");
  return fake;
}

/** Gives `a` the meta attribute, unless it has it. */
const setOnA =
  (name: string, value = "1") =>
  ({ cib }: Observation): ReturnType<Plan> =>
    cib.primitives.get("a")?.meta[name] === value ? [] : [["resource", "meta", "a", `${name}=${value}`]];

/** How often a command was run. */
const count = (fake: FakeCluster, words: string): number => fake.log.filter((line) => line.includes(words)).length;

function onPatch(node: FakeNode, answer: NonNullable<FakeNode["answer"]>): void {
  node.answer = (argv, options) => (argv.includes("--patch") ? answer(argv, options) : undefined);
}

test("all commands of a plan arrive in one change", async () => {
  const fake = withResource();
  const before = await transact(handle(fake), "change a", () => [
    ["resource", "meta", "a", "x=1"],
    ["resource", "update", "a", "state=/run/a"],
  ]);
  assert.equal(before.cib.version.epoch, 6);
  assert.equal(fake.version.epoch, 7);
  assert.deepEqual(fake.commits, [["resource meta a x=1", "resource update a state=/run/a"]]);
  assert.equal(count(fake, "/bin/sh -s"), 1);
});

test("an empty plan stages nothing and pushes nothing", async () => {
  const fake = withResource();
  await transact(handle(fake), "change a", () => []);
  assert.equal(count(fake, "/bin/sh"), 0);
  assert.equal(count(fake, "--patch"), 0);
  assert.equal(fake.version.epoch, 6);
});

test("pushes the same diff again if only the status has changed", async () => {
  const fake = withResource();
  let disturbances = 5;
  fake.beforePatch = () => {
    if (disturbances-- > 0) fake.version.numUpdates += 3;
  };
  let plans = 0;
  await transact(handle(fake), "change a", (observation) => {
    plans += 1;
    return setOnA("x")(observation);
  });
  assert.equal(plans, 1);
  assert.equal(count(fake, "/bin/sh"), 1);
  assert.equal(count(fake, "--patch"), 6);
  assert.equal(fake.commits.length, 1);
  // In between, the version is all that is read.
  assert.equal(count(fake, "--query --no-children"), 5);
  assert.equal(count(fake, "--query"), 6);
});

test("only an accepted change wakes those who wait for a change", async () => {
  const fake = withResource();
  const cluster = handle(fake);
  let [disturbances, isWoken] = [3, false];
  const woken = waitForPush(cluster, cluster.cibCache.pushCount, 60_000).then(() => {
    isWoken = true;
  });
  fake.beforePatch = () => {
    assert.equal(isWoken, false);
    if (disturbances-- > 0) fake.version.numUpdates += 1;
  };
  const known = cluster.cibCache.pushCount;
  await transact(cluster, "change a", setOnA("x"));
  await woken;
  assert.equal(count(fake, "--patch"), 4);
  assert.equal(cluster.cibCache.pushCount, known + 1);
  // What has come since is not waited for.
  await withoutTimers(waitForPush(cluster, known, 60_000));
  const next = waitForPush(cluster, known + 1, 50);
  await assert.rejects(withoutTimers(next));
  await next;
});

test("does not write again to a node that lost quorum during a change", async () => {
  const fake = withResource();
  fake.beforePatch = () => {
    fake.version.numUpdates += 1;
    fake.quorate = false;
  };
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), { kind: "quorum" });
  assert.equal(count(fake, "--patch"), 1);
  assert.equal(fake.commits.length, 0);
});

test("pushes the same diff again if others have changed only unrelated parts", async () => {
  const fake = withResource();
  let disturbances = 12;
  fake.beforePatch = () => {
    if (disturbances-- > 0) fake.version.epoch += 1;
  };
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(count(fake, "/bin/sh"), 1);
  assert.equal(count(fake, "--patch"), 13);
  assert.equal(fake.commits.length, 1);
});

test("plans again if the configuration has changed, and keeps both changes", async () => {
  const fake = withResource();
  let others = 2;
  fake.beforePatch = () => {
    if (others-- > 0) fake.edit(`resource meta a other-${others}=1`);
  };
  const seen: string[] = [];
  await transact(handle(fake), "change a", (observation) => {
    seen.push(Object.keys(observation.cib.primitives.get("a")!.meta).join());
    return setOnA("x")(observation);
  });
  assert.deepEqual(seen, ["", "other-1", "other-1,other-0"]);
  assert.deepEqual(fake.primitive("a")?.meta, { "other-1": "1", "other-0": "1", x: "1" });
});

test("a higher admin_epoch counts as a configuration change", async () => {
  const fake = withResource();
  let once = true;
  fake.beforePatch = () => {
    if (once) fake.version = { adminEpoch: 1, epoch: 6, numUpdates: 0 };
    once = false;
  };
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(count(fake, "/bin/sh"), 2);
  assert.deepEqual(fake.version, { adminEpoch: 1, epoch: 7, numUpdates: 0 });
});

test("continuous writes by others cause a conflict, and nothing is changed", async () => {
  const fake = withResource();
  let writes = 0;
  fake.beforePatch = () => fake.edit(`resource meta a other=${(writes += 1)}`);
  await assert.rejects(transact(handle(fake), "create smtp_ip", setOnA("x")), {
    kind: "conflict",
    message:
      `create smtp_ip: the cluster's configuration was changed by someone else during each of the 10 attempts to apply this change. ` +
      `The change was not applied. Find out what else is changing the configuration ("pcs status", the cluster's log) and run this again.`,
  });
  assert.equal(writes, 10);
  assert.deepEqual(fake.commits, []);
});

test("a constantly changing status does not block the transaction forever", async () => {
  const fake = withResource();
  fake.beforePatch = () => (fake.version.numUpdates += 1);
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), { kind: "conflict" });
  assert.ok(count(fake, "--patch") <= 500);
  assert.deepEqual(fake.commits, []);
});

const lost = () => new PacemakerError("unknown-outcome", "the connection was lost", "192.0.2.11");

test("does not repeat a push whose connection was lost after it was applied", async () => {
  const fake = withResource();
  const [first] = fake.nodes;
  let once = true;
  onPatch(first!, async (argv, options) => {
    const result = await fake.run(first!, argv, options);
    if (once) {
      once = false;
      throw lost();
    }
    return result;
  });
  const before = await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
  assert.equal(count(fake, "--patch"), 1);
  assert.equal(fake.version.epoch, 7);
  assert.deepEqual(before.cib.primitives.get("a")?.meta, {}, "as ever");
});

test("repeats a push whose connection was lost before it was applied", async () => {
  const fake = withResource();
  let once = true;
  onPatch(fake.nodes[0]!, () => {
    if (!once) return undefined;
    once = false;
    throw lost();
  });
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
  assert.equal(count(fake, "--patch"), 2);
  assert.equal(fake.primitive("a")?.meta.x, "1");
});

test("reports the error unchanged if a push is lost again", async () => {
  const fake = withResource();
  for (const node of fake.nodes)
    onPatch(node, () => {
      throw lost();
    });
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), {
    kind: "unknown-outcome",
    message: "the connection was lost",
  });
  assert.equal(count(fake, "--patch"), 2);
});

for (const [code, why] of [
  [124, "cibadmin got no answer in time"],
  [102, "Pacemaker went away under it"],
  [137, "it was killed"],
] as const)
  test(`checks the outcome of an unconfirmed push when ${why}`, async () => {
    const fake = withResource();
    const [first] = fake.nodes;
    let patches = 0;
    onPatch(first!, async (argv, options) => {
      patches += 1;
      await fake.run(first!, argv, options);
      return failed(code, "no word");
    });
    await transact(handle(fake), "change a", setOnA("x"));
    assert.equal(patches, 1);
    assert.equal(fake.commits.length, 1);
  });

test("does not report a push that is lost with the whole cluster as a connection failure", async () => {
  const fake = withResource();
  const away = (node: FakeNode) => new PacemakerError("connect", `${node.address}:22: away`, node.address);
  for (const node of fake.nodes)
    onPatch(node, () => {
      for (const one of fake.nodes) {
        one.openFails = away(one);
        one.answer = () => {
          throw away(one);
        };
      }
      throw lost();
    });
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), (error: PacemakerError) => {
    assert.equal(error.kind, "unknown-outcome");
    assert.match(
      error.message,
      /^the connection was lost\nThe outcome could not be checked: none of the cluster's 3 hosts can be used:\n/,
    );
    return true;
  });
});

test("the last member stages the change if staging hangs on the others", async () => {
  const fake = withResource();
  for (const node of fake.nodes.slice(0, 2))
    node.answer = (argv) => {
      if (argv[0] === "/bin/sh") throw new PacemakerError("timeout", "it did not end", node.address);
      return undefined;
    };
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
  assert.match(fake.log.filter((line) => line.includes("--patch")).join(), /^node-03/);
});

test("reports a refusal with the output of pcs, and changes nothing", async () => {
  const fake = withResource();
  fake.refuses = {
    words: "group add",
    code: 1,
    text: "Error: Cannot add resource 'a', it is already present in group 'g'\nError: Errors have occurred, therefore pcs is unable to continue",
  };
  await assert.rejects(
    transact(handle(fake), "change a", () => [
      ["resource", "meta", "a", "x=1"],
      ["resource", "group", "add", "g", "a"],
      ["resource", "meta", "a", "y=1"],
    ]),
    (error: PacemakerError) => {
      assert.equal(error.kind, "cluster");
      assert.match(
        error.message,
        /^(pcs on )?node-01 refused "pcs resource group add g a" \(exit code 1\):\n {4}Error: Cannot add resource 'a', it is already present in group 'g'\n {4}Error: Errors have occurred, therefore pcs is unable to continue\nNothing was changed in the cluster\.$/,
      );
      return true;
    },
  );
  assert.equal(count(fake, "--patch"), 0);
  assert.deepEqual(fake.commits, []);
});

test("does not push a configuration that crm_verify rejects", async () => {
  const fake = withResource();
  fake.verify.new = {
    code: 78,
    text: "Did not expect element foo there\n\nerror: CIB did not pass schema validation\nConfiguration invalid (with errors)\n",
  };
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), {
    kind: "cluster",
    message:
      "crm_verify on node-01 rejected the changed configuration (exit code 78):\n" +
      "    Did not expect element foo there\n" +
      "    error: CIB did not pass schema validation\n" +
      "    Configuration invalid (with errors)\n" +
      "Nothing was changed in the cluster.",
  });
  assert.deepEqual(fake.commits, []);
});

test("errors that the configuration already had do not block a change", async () => {
  const fake = withResource();
  fake.verify = {
    old: { code: 78, text: "error: no STONITH resources\n" },
    new: { code: 78, text: "error: no STONITH resources\n" },
  };
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
});

test("an error that the change adds is refused, although the old CIB had warnings or errors", async () => {
  for (const text of ["crm_verify: Warnings found during check: config may not be valid\n", "error: an old one\n"]) {
    const fake = withResource();
    fake.verify = { old: { code: 78, text }, new: { code: 78, text: `error: a new one\n${text}` } };
    await assert.rejects(transact(handle(fake), "change a", setOnA("x")), {
      message:
        "crm_verify on node-01 rejected the changed configuration (exit code 78):\n" +
        "    error: a new one\nNothing was changed in the cluster.",
    });
    assert.deepEqual(fake.commits, []);
  }
});

const full = failed(70, "mktemp: failed to create directory: No space left on device\n");

function isFull(node: FakeNode): void {
  node.answer = (argv) => (argv[0] === "/bin/sh" ? full : undefined);
}

test("another node stages the change if one has no disk space", async () => {
  const fake = withResource();
  isFull(fake.nodes[0]!);
  isFull(fake.nodes[1]!);
  await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
  assert.ok(fake.log.includes("node-03: /usr/sbin/cibadmin --patch --xml-pipe"));
});

test("names each node if none has disk space for staging", async () => {
  const fake = withResource();
  fake.nodes.forEach(isFull);
  const early = (node: string) =>
    `- the change could not be prepared on ${node}: the script ended early and printed\n` +
    "    mktemp: failed to create directory: No space left on device\n" +
    "Nothing was changed in the cluster.";
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), {
    kind: "cluster",
    message: `none of the nodes could prepare the change:\n${fake.nodes.map(({ name }) => early(name)).join("\n")}`,
  });
  assert.equal(fake.commits.length, 0);
});

/** Something that is done before a change, and what became of it. */
function prepared(log: string[], run: () => Promise<void> = () => Promise.resolve()) {
  return {
    run: () => {
      log.push("run");
      return run();
    },
    undo: () => {
      log.push("undone");
      return Promise.resolve("It is as it was.");
    },
    describe: () => "It may be done.",
  };
}

test("prepares a change once, after staging and before the push", async () => {
  const fake = withResource();
  const log: string[] = [];
  let others = 1;
  fake.beforePatch = () => {
    log.push("patch");
    if (others-- > 0) fake.edit("resource meta a other=1");
  };
  const preparation = prepared(log, async () => {
    assert.equal(count(fake, "/bin/sh"), 1);
  });
  await transact(handle(fake), "change a", setOnA("x"), { preparation });
  assert.deepEqual(log, ["run", "patch", "patch"]);
});

test("another member pushes a change that could not be sent, and nothing is undone", async () => {
  const fake = withResource();
  const log: string[] = [];
  onPatch(fake.nodes[0]!, () => {
    throw new PacemakerError("connect", "gone", "192.0.2.11");
  });
  await transact(handle(fake), "change a", setOnA("x"), { preparation: prepared(log) });
  assert.equal(fake.primitive("a")?.meta.x, "1");
  assert.ok(!log.includes("undone"), log.join());
});

test("recognizes its own push even if it arrives after the next read", async () => {
  const fake = withResource();
  const [first, second] = fake.nodes;
  let late: (() => Promise<unknown>) | undefined;
  onPatch(first!, (argv, options) => {
    late = () => fake.run(first!, argv, options);
    throw lost();
  });
  onPatch(second!, async () => {
    await late?.();
    late = undefined;
    return undefined;
  });
  const before = await transact(handle(fake), "change a", setOnA("x"));
  assert.equal(fake.commits.length, 1);
  assert.deepEqual(before.cib.primitives.get("a")?.meta, {});
});

test("allows the only fencing device to be removed temporarily", async () => {
  const words = [
    "error: Resource start-up disabled since no STONITH resources have been defined",
    "error: Either configure some or disable STONITH with the stonith-enabled option",
    "error: NOTE: Clusters with shared data need STONITH to ensure data integrity",
    "error: CIB did not pass schema validation",
    "Configuration invalid (with errors)",
  ].join("\n");
  const fencing = [["property", "set", "stonith-enabled=true"]];
  for (const [text, isMade, plan] of [
    [words, true, setOnA("x")],
    [`${words}\nelement op: Relax-NG validity error`, false, setOnA("x")],
    // But it must be there before fencing is turned on.
    [words, false, () => fencing],
    [words, false, () => [["property", "set", "fencing-enabled=true"]]],
  ] as const) {
    const fake = withResource();
    fake.verify.new = { code: 78, text };
    const made = transact(handle(fake), "change a", plan);
    if (isMade) await made;
    else await assert.rejects(made, /crm_verify/);
    assert.equal(fake.commits.length, isMade ? 1 : 0);
  }
});

test("only a cluster without resources may return to fencing without a device", async () => {
  const text = [
    "error: Resource start-up disabled since no STONITH resources have been defined",
    "error: Either configure some or disable STONITH with the stonith-enabled option",
    "error: NOTE: Clusters with shared data need STONITH to ensure data integrity",
    "error: CIB did not pass schema validation",
    "Configuration invalid (with errors)",
  ].join("\n");
  for (const [fake, value, isMade] of [
    [new FakeCluster(), "", true],
    [new FakeCluster(), "true", false],
    [withResource(), "", false],
  ] as const) {
    fake.verify.new = { code: 78, text };
    const made = transact(handle(fake), "fencing", () => [["property", "set", `stonith-enabled=${value}`]]);
    await (isMade ? made : assert.rejects(made, /crm_verify/));
  }
});

test("does not prepare a refused or empty change", async () => {
  const fake = withResource();
  const log: string[] = [];
  const preparation = prepared(log);
  await transact(handle(fake), "nothing", () => [], { preparation });
  fake.refuses = { words: "x=1", code: 1, text: "no" };
  await assert.rejects(transact(handle(fake), "change a", setOnA("x"), { preparation }), /refused/);
  assert.deepEqual(log, []);
});

test("undoes the preparation of a change that is not applied", async () => {
  const fake = withResource();
  onPatch(fake.nodes[0]!, () => failed(78, "invalid"));
  const log: string[] = [];
  await assert.rejects(
    transact(handle(fake), "change a", setOnA("x"), { preparation: prepared(log) }),
    /invalid[^]*\nIt is as it was\.$/,
  );
  assert.deepEqual(log, ["run", "undone"]);
});

test("a failed preparation fails only its own change, not the others in the batch", async () => {
  const fake = withResource();
  const log: string[] = [];
  const preparation = prepared(log, () => Promise.reject(new Error("stuck")));
  const first = transact(handle(fake), "x", setOnA("x"), { preparation });
  const second = transact(handle(fake), "y", setOnA("y"));
  await assert.rejects(first, { message: "stuck\nIt is as it was." });
  await second;
  assert.deepEqual(fake.primitive("a")?.meta, { y: "1" });
});

test("a slow preparation does not delay the other changes", async () => {
  const fake = withResource();
  let finish: (() => void) | undefined;
  const preparation = prepared([], () => new Promise((resolve) => (finish = resolve)));
  const slow = transact(handle(fake), "x", setOnA("x"), { preparation });
  await transact(handle(fake), "y", setOnA("y"));
  await transact(handle(fake), "z", setOnA("z"));
  assert.deepEqual(fake.primitive("a")?.meta, { y: "1", z: "1" });
  finish!();
  await slow;
  assert.equal(fake.primitive("a")?.meta.x, "1");
});

test("does not prepare a member while another member of its group is refused", async () => {
  const fake = withResource();
  const log: string[] = [];
  fake.refuses = { words: "y=1", code: 1, text: "no" };
  const member = () => transact(handle(fake), "x", setOnA("x"), { preparation: prepared(log), group: "web" });
  const first = member();
  const partner = () => transact(handle(fake), "y", setOnA("y"), { group: "web" });
  const second = partner();
  await assert.rejects(second, /refused/);
  const message = /^x: y, another member of the group web, could not be created or updated/;
  await assert.rejects(first, { kind: "conflict", message });
  await assert.rejects(member(), { kind: "conflict", message });
  assert.deepEqual(log, []);
  assert.deepEqual(fake.commits, []);
  fake.refuses = undefined;
  await partner();
  await member();
  assert.deepEqual(log, ["run"]);
});

test("reports a refused patch with the output of cibadmin", async () => {
  const fake = withResource();
  onPatch(fake.nodes[0]!, () => failed(4, "Call cib_apply_diff failed (-13): Permission denied\n"));
  await assert.rejects(transact(handle(fake), "change a", setOnA("x")), {
    kind: "rights",
    message:
      "cibadmin --patch failed on node-01, 192.0.2.11:22 with exit code 4:\n" +
      "    Call cib_apply_diff failed (-13): Permission denied\n" +
      "The SSH user is not permitted to access the cluster: add it to the group haclient, or let it use sudo.",
  });
});

test("passes on an error that the plan throws, and changes nothing", async () => {
  const fake = withResource();
  await assert.rejects(
    transact(handle(fake), "change a", () => {
      throw new PacemakerError("conflict", "a is taken");
    }),
    { kind: "conflict", message: "a is taken" },
  );
  assert.equal(count(fake, "/bin/sh"), 0);
});

test("batches concurrent changes into consecutive transactions, and loses none", async () => {
  const fake = withResource();
  const names = Array.from({ length: 12 }, (_, index) => `x${index}`);
  let open = 0;
  fake.nodes[0]!.answer = (argv) => {
    if (argv[0] === "/bin/sh") open += 1;
    assert.ok(open <= 1, "two are staged at once");
    if (argv.includes("--patch")) open -= 1;
    return undefined;
  };
  await Promise.all(names.map((name) => transact(handle(fake), name, setOnA(name))));
  assert.deepEqual(Object.keys(fake.primitive("a")!.meta).sort(), names.sort());
  assert.equal(fake.commits.flat().length, 12);
  assert.ok(fake.commits.length <= 2, `${fake.commits.length} transactions`);
});

test("only the change that pcs refuses fails in a batch, with its own error", async () => {
  const fake = withResource();
  fake.refuses = { words: "x1=1", code: 1, text: "Error: not x1" };
  const results = await Promise.allSettled(
    ["x0", "x1", "x2"].map((name) => transact(handle(fake), name, setOnA(name))),
  );
  assert.deepEqual(
    results.map((result) => result.status),
    ["fulfilled", "rejected", "fulfilled"],
  );
  assert.match(
    String((results[1] as PromiseRejectedResult).reason),
    /refused "pcs resource meta a x1=1" \(exit code 1\):\n {4}Error: not x1\n/,
  );
  assert.deepEqual(Object.keys(fake.primitive("a")!.meta).sort(), ["x0", "x2"]);
});

test("plans a change again if it is refused only because of another change in the batch", async () => {
  const fake = withResource();
  fake.refuses = { words: "b=1", code: 1, text: "Error: not beside x" };
  const unlessX: Plan = (observation) =>
    "x" in observation.cib.primitives.get("a")!.meta ? [] : setOnA("b")(observation);
  // The first is under way alone while the others gather.
  await Promise.all([
    transact(handle(fake), "under way", setOnA("first")),
    transact(handle(fake), "x", setOnA("x")),
    transact(handle(fake), "b unless x", unlessX),
  ]);
  assert.deepEqual(Object.keys(fake.primitive("a")!.meta).sort(), ["first", "x"]);
});

test("if crm_verify rejects a batch, applies the changes that it accepts individually", async () => {
  const fake = withResource();
  fake.nodes[0]!.answer = (argv, options) => {
    if (argv[0] === "/bin/sh")
      fake.verify.new = options.stdin!.includes("x1=1") ? { code: 78, text: "error: x1" } : { code: 0, text: "" };
    return undefined;
  };
  const results = await Promise.allSettled(
    ["x0", "x1", "x2"].map((name) => transact(handle(fake), name, setOnA(name))),
  );
  assert.deepEqual(
    results.map((result) => result.status),
    ["fulfilled", "rejected", "fulfilled"],
  );
  assert.match(
    String((results[1] as PromiseRejectedResult).reason),
    /crm_verify on node-01 rejected the changed configuration \(exit code 78\):\n {4}error: x1\n/,
  );
});

test("resolves each empty change in a batch", async () => {
  const fake = withResource();
  const [before, after] = await Promise.all([
    transact(handle(fake), "one", () => []),
    transact(handle(fake), "two", setOnA("x")),
  ]);
  assert.equal(before.cib.primitives.has("a"), true);
  assert.equal(after.cib.primitives.has("a"), true);
  assert.deepEqual(fake.commits, [["resource meta a x=1"]]);
});

test("a failed transaction does not block the next one", async () => {
  const fake = withResource();
  const results = await Promise.allSettled([
    transact(handle(fake), "one", () => {
      throw new PacemakerError("conflict", "no");
    }),
    transact(handle(fake), "two", setOnA("x")),
  ]);
  assert.deepEqual(
    results.map((result) => result.status),
    ["rejected", "fulfilled"],
  );
  assert.equal(fake.primitive("a")?.meta.x, "1");
});

test("a ready change waits briefly for an announced one, and both are batched", async () => {
  const fake = withResource();
  const announcement = reserveBatchSlot(handle(fake));
  const first = transact(handle(fake), "x", setOnA("x"));
  // Wait until the first transaction starts its staging runner, which is when it begins to wait.
  while (count(fake, "/bin/sh -s") === 0) await sleep(1);
  const second = transact(handle(fake), "y", setOnA("y"), { announcement });
  await Promise.all([first, second]);
  assert.deepEqual(fake.commits, [["resource meta a x=1", "resource meta a y=1"]]);
});

test("an announced change that never arrives delays others only briefly, and only once", async () => {
  const fake = withResource();
  const announcement = reserveBatchSlot(handle(fake));
  await transact(handle(fake), "x", setOnA("x"));
  const scripts = count(fake, "/bin/sh -s");
  await transact(handle(fake), "y", setOnA("y"));
  assert.equal(count(fake, "/bin/sh -s"), scripts + 1, "no wait, no warming");
  await transact(handle(fake), "z", setOnA("z"), { announcement });
  assert.deepEqual(fake.primitive("a")?.meta, { x: "1", y: "1", z: "1" });
});

test("does not wait for an announced change that was cancelled", async () => {
  const fake = withResource();
  reserveBatchSlot(handle(fake)).end();
  await transact(handle(fake), "x", setOnA("x"));
  assert.equal(count(fake, "/bin/sh -s"), 1);
});

test("the transaction still works if no runner can be started in advance", async () => {
  const fake = withResource();
  const announcement = reserveBatchSlot(handle(fake));
  let refused = 0;
  fake.nodes[0]!.answer = (argv) => {
    if (argv[0] !== "/bin/sh" || refused > 0) return undefined;
    refused += 1;
    return failed(70, "mktemp: no space left on device");
  };
  await transact(handle(fake), "x", setOnA("x"));
  announcement.end();
  assert.equal(refused, 1);
  assert.equal(fake.commits.length, 1);
});

test("no value of the configuration is in any command line", async () => {
  const fake = withResource();
  await transact(handle(fake), "change a", setOnA("note", "only-by-stdin"));
  assert.equal(fake.primitive("a")?.meta.note, "only-by-stdin");
  assert.equal(count(fake, "only-by-stdin"), 0);
});
