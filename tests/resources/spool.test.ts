/** The checks of a spool, and its removal from a group, on a cluster in memory. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { handlersOf, setUrn, startRun } from "../support/deployment";

const stderr = captureStderr();
const primitive = handlersOf("primitive");
const resourceGroup = handlersOf("resourceGroup");
const clusterProperties = handlersOf("clusterProperties");

const directory = "/var/spool/postfix";
const options = { device: "/dev/shared", directory, fstype: "ext4" };
const parameters = ["device", "directory", "fstype", "options"].map(
  (name) => `<parameter name="${name}"><content type="string"/></parameter>`,
);
const metadata = `<resource-agent><parameters>${parameters.join("")}</parameters></resource-agent>`;

/** A cluster with fencing. `nodes` has what each node answers about its Postfix. */
function setting() {
  const { cluster, connection } = newCluster();
  cluster.edit("property set stonith-enabled=true");
  const nodes = cluster.nodes.map((node) => {
    const facts = { queue: directory, uid: 103, postdrop: 113, mounts: "", ownMail: 0, spoolMail: 0 };
    node.answer = (argv) => {
      if (argv.includes("--show-metadata")) return { code: 0, stdout: metadata, stderr: "" };
      const [, , script, name] = argv;
      const isMounted = cluster.runsOn("spool") === node.name;
      const stdout =
        name === "the check of the spool"
          ? `${facts.queue}\nuser postfix ${facts.uid}, group postdrop ${facts.postdrop}\n${isMounted ? directory : facts.mounts}\n`
          : `folder /etc/postfix\nqueue ${facts.queue}\nmount ${isMounted ? directory : "/"}\nnow 1000\n` +
            `running ${Number(isMounted)}\ndeferred ${isMounted ? facts.spoolMail : facts.ownMail}\nend\n`;
      return script?.includes("queue_directory") ? { code: 0, stdout, stderr: "" } : undefined;
    };
    return facts;
  });
  const spool = {
    connection,
    resourceId: "spool",
    agent: "ocf:heartbeat:Filesystem",
    options,
    group: "mail",
    spoolOf: "postfix",
  };
  const fencing = (isEnabled: boolean) => ({
    connection,
    resourceId: "fencing",
    adopt: "update",
    properties: { "stonith-enabled": isEnabled },
  });
  return { cluster, connection, nodes, spool, fencing };
}

/** The same with a running group of the spool and Postfix, and two messages in the spool. */
function deployed() {
  const here = setting();
  here.cluster.edit(
    `resource create spool ocf:heartbeat:Filesystem device=/dev/shared directory=${directory} fstype=ext4`,
    "resource create smtp systemd:postfix",
    "resource group add mail spool smtp",
  );
  for (const node of here.nodes) node.spoolMail = 2;
  const group = { connection: here.connection, resourceId: "mail", members: ["spool", "smtp"] };
  return { ...here, group };
}

type Properties = Record<string, unknown>;

async function refusalOf(handlers: typeof primitive, news: Properties, olds: Properties = {}): Promise<string> {
  const { failures } = await handlers.check(olds, news);
  return failures.map(({ reason }) => reason).join("\n");
}

describe("a new spool", () => {
  type Setting = ReturnType<typeof setting>;
  const refusals: Record<string, [(here: Setting) => unknown, RegExp]> = {
    "without fencing": [
      ({ cluster }) => cluster.edit("property set stonith-enabled=false"),
      /needs fencing, but the cluster has stonith-enabled=false.*"dependsOn"/,
    ],
    "while Postfix runs on every node": [
      ({ cluster }) => cluster.edit("resource create smtp systemd:postfix", "resource clone smtp"),
      /smtp runs Postfix on every node, but only one node can have the spool/,
    ],
    "if the user postfix has different ids": [
      ({ nodes }) => (nodes[1]!.uid = 104),
      /different ids.*node-01 has user postfix 103.*node-02 has user postfix 104/,
    ],
    "if the group postdrop has different ids": [
      ({ nodes }) => (nodes[2]!.postdrop = 120),
      /different ids.*node-03 has user postfix 103, group postdrop 120/,
    ],
    "if it would hide mail": [
      ({ nodes }) => (nodes[1]!.ownMail = 1),
      /would hide mail.*node-02 has 1 message.*"npx pulumi-pacemaker queues --drain node-02".*"--host 192\.0\.2\.11 --host/,
    ],
    "if a node has another queue directory": [
      ({ nodes }) => (nodes[0]!.queue = "/srv/queue"),
      /another queue_directory: node-01 has \/srv\/queue\./,
    ],
    "if something is mounted in the queue": [
      ({ nodes }) => (nodes[0]!.mounts = `${directory}/run`),
      /already mounted.*node-01 has \/var\/spool\/postfix\/run\./,
    ],
  };
  for (const [what, [arrange, expected]] of Object.entries(refusals))
    test(`is refused ${what}, in the preview and in the update`, async () => {
      const here = setting();
      arrange(here);
      assert.match(await refusalOf(primitive, here.spool), expected);
      startRun();
      await assert.rejects(primitive.create(here.spool), expected);
      assert.deepEqual(here.cluster.commits, []);
    });

  test("is accepted if the nodes can share it", async () => {
    const { spool } = setting();
    assert.equal(await refusalOf(primitive, spool), "");
  });

  test("passes the preview if the program enables fencing, but is not created before that", async () => {
    const { cluster, spool, fencing } = setting();
    cluster.edit("property set stonith-enabled=false");
    await clusterProperties.check({}, fencing(true));
    assert.equal(await refusalOf(primitive, spool), "");
    await assert.rejects(primitive.create(spool), /needs fencing/);
  });

  test("is not checked without spoolOf", async () => {
    const { cluster, nodes, spool } = setting();
    cluster.edit("property set stonith-enabled=false");
    nodes[0]!.ownMail = 1;
    assert.equal(await refusalOf(primitive, { ...spool, spoolOf: null }), "");
  });

  test("must be a file system for a unit of Postfix", async () => {
    const { spool } = setting();
    for (const wrong of [{ spoolOf: "exim4" }, { agent: "ocf:heartbeat:Dummy" }])
      assert.match(
        await refusalOf(primitive, { ...spool, ...wrong }),
        /must be a unit of Postfix, and needs the agent/,
      );
  });
});

describe("a running spool", () => {
  test("keeps the program from switching fencing off, in either order of the checks", async () => {
    const { spool, fencing } = deployed();
    const expected = /a spool needs fencing, but the program sets stonith-enabled to false/;
    assert.equal(await refusalOf(primitive, spool, spool), "");
    assert.match(await refusalOf(clusterProperties, fencing(false)), expected);
    startRun();
    await clusterProperties.check({}, fencing(false));
    assert.match(await refusalOf(primitive, spool, spool), expected);
  });

  test("is taken over from a hand-made declaration without a change, whatever mail the nodes have", async () => {
    const { cluster, nodes, spool, group } = deployed();
    for (const node of nodes) node.ownMail = 1;
    const named = (name: string, inputs: Properties): Properties => {
      const copy = { ...inputs };
      setUrn(copy, `urn:pulumi:test::mail::${name}`);
      return copy;
    };
    await primitive.create(named("SmtpStack$Primitive::spool", spool));
    await resourceGroup.create(named("SmtpStack$ResourceGroup::mail-stack", group));
    await resourceGroup.delete("mail", named("ResourceGroup::mail", group));
    await primitive.delete("spool", named("Primitive::spool", { ...spool, spoolOf: undefined }));
    assert.deepEqual(cluster.commits, []);
    assert.notEqual(cluster.runsOn("smtp"), undefined);
  });

  test("gets another device only if it is empty, or with strandedMail", async () => {
    const { cluster, nodes, spool } = deployed();
    const moved = { ...spool, options: { ...options, device: "/dev/other" } };
    const expected = /left on the present device of the spool spool.*has 2 messages.*"postqueue -f"/;
    assert.match(await refusalOf(primitive, moved, spool), expected);
    await assert.rejects(primitive.update("spool", spool, moved), expected);
    assert.deepEqual(cluster.commits, []);
    assert.equal(await refusalOf(primitive, { ...moved, strandedMail: "leave" }, spool), "");
    assert.match(stderr.text, /leaves mail on the present device/);
    for (const node of nodes) Object.assign(node, { spoolMail: 0, ownMail: 1 });
    assert.equal(await refusalOf(primitive, moved, spool), "");
  });

  test("does not change to DRBD in one run, even if it may leave its mail", async () => {
    const { cluster, spool } = deployed();
    const replicated = { ...spool, options: { ...options, device: "/dev/drbd7788" }, strandedMail: "leave" };
    const expected = /cannot change from \/dev\/shared to \/dev\/drbd7788 in one run/;
    assert.match(await refusalOf(primitive, replicated, spool), expected);
    await assert.rejects(primitive.update("spool", spool, replicated), expected);
    assert.deepEqual(cluster.commits, []);
  });

  test("keeps its group from changing to hot standby in the run that removes it", async () => {
    const { cluster, group } = deployed();
    cluster.edit("resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.25", "resource group add mail vip");
    const cold = { ...group, members: ["spool", "smtp", "vip"] };
    const hot = { ...group, members: ["vip", "smtp"], standby: "hot", strandedMail: "leave" };
    await assert.rejects(
      resourceGroup.update("mail", cold, hot),
      /cannot change to hot standby while it runs on the spool/,
    );
    assert.deepEqual(cluster.commits, []);
  });

  test("gets other mount options although it has mail", async () => {
    const { spool } = deployed();
    assert.equal(await refusalOf(primitive, { ...spool, options: { ...options, options: "noatime" } }, spool), "");
  });

  test("does not leave its group while it has mail", async () => {
    const { cluster, group } = deployed();
    const without = { ...group, members: ["smtp"] };
    const expected = /mail: queued mail would be left on the present device/;
    assert.match(await refusalOf(resourceGroup, without, group), expected);
    await assert.rejects(resourceGroup.update("mail", group, without), expected);
    assert.deepEqual(cluster.commits, []);
  });

  test("leaves its group only after Postfix has stopped, which then starts again", async () => {
    const { cluster, group } = deployed();
    const runsBeforeChange: boolean[] = [];
    cluster.beforePatch = () => runsBeforeChange.push(cluster.runsOn("smtp") !== undefined);
    await resourceGroup.update("mail", group, { ...group, members: ["smtp"], strandedMail: "leave" });
    const removal = cluster.commits.findIndex((commands) => commands.includes("resource group remove mail spool"));
    assert.equal(runsBeforeChange[removal], false);
    assert.equal(cluster.runsOn("spool"), undefined);
    assert.notEqual(cluster.runsOn("smtp"), undefined);
  });
});
