/** The handlers of a ReplicatedDisk, on a cluster in memory whose nodes record the actions of replica.sh. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import { test } from "node:test";
import { diskMark } from "../../provider/src/pacemaker/model/drbd/facts";
import { disks, inspected, procLines, running } from "../machines/replicatedDisk/support";
import { handlersOf } from "../support/deployment";

const stderr = captureStderr();
const handlers = handlersOf("replicatedDisk");
const marks = { [diskMark("data", "unfinished")]: " as unfinished", [diskMark("data", "replica")]: " as replica" };

function setting(first = disks.blank, second = disks.blank) {
  const { cluster, connection } = newCluster(["n1", "n2"]);
  const nodes = cluster.nodes.map((node, index) => {
    const one = {
      disk: index === 0 ? first : second,
      files: "",
      connection: "Connected",
      actions: [] as string[],
      firewall: {} as Record<string, string>,
    };
    node.answer = (argv, options) => {
      const [, , , , action = "", name] = argv;
      if (argv[2]?.includes("firewall-cmd")) {
        if (["open", "close"].includes(action)) one.actions.push(argv.slice(4).join(" "));
        return { code: 0, stdout: one.firewall[action] ?? "", stderr: "" };
      }
      if (name !== "data") return undefined;
      if (action === "configure") one.files = options.stdin!.replace(/(.*)\n(.*)/, "config $1\nhandler $2");
      if (action !== "inspect") one.actions.push(action + (marks[argv.at(-1)!] ?? ""));
      const stdout =
        action === "inspect"
          ? inspected(node.name, one.files + one.disk)
          : procLines(`cs:${one.connection} ro:Secondary/Secondary ds:Inconsistent/Inconsistent`);
      return { code: 0, stdout, stderr: "" };
    };
    return one;
  });
  return { cluster, nodes, inputs: { connection, resourceId: "data", disk: "/dev/vdb", port: 7788 } };
}

test("the preview says that it formats, and changes nothing", async () => {
  const { nodes, inputs } = setting();
  assert.deepEqual((await handlers.check({}, inputs)).failures, []);
  assert.match(stderr.text, /will format \/dev\/vdb on n1\.[^]*will format \/dev\/vdb on n2\./);
  assert.deepEqual(
    nodes.flatMap(({ actions }) => actions),
    [],
  );
});

test("a signature on one disk refuses the preview and the update, which touch neither node", async () => {
  const { nodes, inputs } = setting(disks.blank, `${disks.blank}\nsignature xfs`);
  assert.match((await handlers.check({}, inputs)).failures[0]!.reason, /on n2, .*the signature xfs/);
  await assert.rejects(handlers.create(inputs), /the signature xfs/);
  assert.deepEqual(
    nodes.flatMap(({ actions }) => actions),
    [],
  );
});

test("the disks count as replicas only after the file system exists and DRBD is down", async () => {
  const { nodes, inputs } = setting();
  await handlers.create(inputs);
  const start = ["configure", "claim as unfinished", "connect"];
  assert.deepEqual(nodes[0]!.actions, [...start, "format", "down", "mark as replica"]);
  assert.deepEqual(nodes[1]!.actions, [...start, "down", "mark as replica"]);
});

test("with openFirewall, the port is opened first, and the delete closes only that one", async () => {
  const { nodes, inputs } = setting();
  nodes[0]!.firewall = {
    opener: "mail\n",
    inspect: "active ufw\n",
    recorded: "2224/tcp ufw - mail\n7788/tcp ufw - mail\n",
  };
  nodes[1]!.firewall = { inspect: "active ufw\n" };
  await handlers.delete("data", (await handlers.create(inputs)).outs);
  const { actions } = nodes[0]!;
  assert.deepEqual(
    [actions[0], ...actions.slice(-2)],
    ["open 7788/tcp ufw - mail", "remove", "close 7788/tcp ufw - mail"],
  );
  assert.equal(nodes[1]!.actions[0], "configure");
});

test("nodes that do not connect name the port, and are left unfinished and down", async () => {
  const { nodes, inputs } = setting();
  nodes[1]!.connection = "WFConnection";
  await assert.rejects(handlers.create(inputs), /Allow TCP port 7788/);
  assert.deepEqual(nodes[0]!.actions, ["configure", "claim as unfinished", "connect", "down"]);
});

test("a refresh finds a replaced disk, the update lets DRBD fill it, and the delete only removes files", async () => {
  const { nodes, inputs } = setting(running("cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated"), disks.replica);
  const { outs } = await handlers.create(inputs);
  assert.equal((await handlers.read("data", outs)).props!.drift, undefined);
  for (const node of nodes) node.actions.length = 0;
  nodes[1]!.disk = disks.blank;
  const { props } = await handlers.read("data", outs);
  assert.deepEqual(props!.drift, { n2: "copy the other replica to /dev/vdb on n2." });
  assert.equal((await handlers.diff("data", props!, inputs)).changes, true);
  const updated = await handlers.update("data", props!, inputs);
  assert.equal(updated.outs.drift, undefined);
  await handlers.delete("data", updated.outs);
  assert.deepEqual(
    nodes.map(({ actions }) => actions),
    [["remove"], ["claim as replica", "adjust", "remove"]],
  );
});

test("invalid inputs are refused", async () => {
  const { inputs } = setting();
  const cases: [object, RegExp][] = [
    [{ disk: '/dev/a"; b' }, /must be the path of a block device/],
    [{ disk: "/dev/../etc/passwd" }, /must be the path of a block device/],
    [{ nodes: ["n1"] }, /two different nodes/],
    [{ nodes: ["n1", "n1"] }, /two different nodes/],
    [{ port: 0 }, /a TCP port/],
  ];
  for (const [change, expected] of cases)
    assert.match((await handlers.check({}, { ...inputs, ...change })).failures[0]!.reason, expected);
});
