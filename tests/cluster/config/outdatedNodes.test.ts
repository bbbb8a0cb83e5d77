/** Where the scheduler puts a stack while a node lacks files, and what is left of the marks afterwards. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Lab } from "../../../lab";
import {
  bothSuites,
  configuration,
  eventually,
  failedWith,
  makeProject,
  onEveryNode,
  onFileCluster,
  succeeded,
} from "../../../harness/cluster";
import { checkLine, ours, oursIn } from "../../../harness/commands/command";
import { family } from "../../../harness/life/interrupt";
import { Operations } from "../../../harness/life/operations";
import { addressNode, program, sh } from "../../../harness/postfix/stack";
import { assertUpToDate, declare, deploy, dummy } from "./helpers";
import { location, placementAfter, runningOn, standby, stickiness } from "./scheduler";

const path = "/etc/outdated.conf";
const revisions = "/var/lib/pulumi-pacemaker-files";

/** A test can make the activation fail or hang on a node. */
const activate = ["/bin/sh", "-c", "[ ! -e /run/on-activate ] || . /run/on-activate"];

/** @param hosts the indexes of the hosts that get the file */
const files = (content: string, service: string, hosts = [0, 1, 2], more: object = {}) =>
  declare(
    "SynchronizedFiles",
    "keys",
    `connection: ((pairs) => ({ ...connection, hosts: pairs.map(([host]) => host), hostKeys: Object.fromEntries(pairs) }))(
      Object.entries(connection.hostKeys).filter((_, index) => ${JSON.stringify(hosts)}.includes(index))),
    ...${JSON.stringify({ files: { [path]: { content } }, service, ...more })}`,
  );

const stack = (inputs: object = {}) =>
  program({ listeningPorts: [], requires: ["opendkim"], meta: { "resource-stickiness": 100 }, ...inputs });

const situations = (postfix: string): Record<string, [commands: string[], node: string]> => ({
  "a failover": [[standby("node-01")], "node-03"],
  "a preference for that node": [[location("smtp_ip", "node-02", 100_000)], "node-01"],
  "a sticky stack on that node": [[...runningOn("node-02"), stickiness(10_000), standby("node-03")], "node-01"],
  "a preference among the others": [[location("smtp_ip", "node-03", 1000)], "node-03"],
  "a weak preference among the others": [[location("smtp_ip", "node-03", 50)], "node-01"],
  "no other node": [[standby("node-01"), standby("node-03")], "node-02"],
  "no other node for Postfix": [[standby("node-03"), location(postfix, "node-01", "-INFINITY")], "node-02"],
  "an operator's move": [[location("smtp_ip", "node-02", "INFINITY")], "node-02"],
});

async function assertNoMarks(lab: Lab) {
  assert.doesNotMatch(await sh(lab, "node-01", "cibadmin --query"), /pulumi-(outdated|current|exempt)|\+0100000/);
}

async function reportedNodes(lab: Lab) {
  const { stdout } = await ours(lab, ["explain", "--json"]);
  return [...stdout.matchAll(/(node-\d+) lacks the current files of keys/g)].map(([, node]) => node).sort();
}

for (const suite of bothSuites("bookworm"))
  onFileCluster(suite, "a node that lacks files", (lab) => {
    const addressAfter = async (...commands: string[]) => (await placementAfter(lab(), commands))("smtp_ip").join();

    function newProject(t: TestContext) {
      t.after(() => onEveryNode(lab(), `rm -rf ${path} /etc/.outdated* ${revisions} /run/on-activate /run/hangs`));
      return makeProject(t, lab(), { program: "" });
    }

    test("is the last choice of a new stack, also if it is preferred, in cold and in hot standby", async (t) => {
      const empty = await configuration(lab());
      const project = await newProject(t);
      const keys = files("one", "smtp_opendkim", [0, 2]);
      await deploy(project, keys);
      for (const [mode, postfix] of Object.entries({ cold: "smtp_service", hot: "smtp_service-clone" })) {
        await deploy(project, keys + stack({ standby: mode, prefers: "node-02" }));
        for (const [situation, [commands, node]] of Object.entries(situations(postfix)))
          assert.equal(await addressAfter(...runningOn("node-01"), ...commands), node, `${mode}: ${situation}`);
      }
      await assertUpToDate(project);
      for (const command of ["adopt", "lint"]) {
        const { stdout, stderr } = await ours(lab(), [command]);
        assert.doesNotMatch(stdout + stderr, /pulumi-(outdated|current)|100000\b/);
      }

      await deploy(project, files("one", "smtp_opendkim") + stack({ standby: "hot", prefers: "node-02" }));
      await assertNoMarks(lab());
      assert.equal(await addressNode(lab()), "node-02");

      await deploy(project, files("two", "smtp_opendkim", [0, 1]) + stack({ standby: "hot", prefers: "node-02" }));
      assert.deepEqual(await reportedNodes(lab()), ["node-03"]);
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), empty);
      await sh(lab(), "node-01", `test ! -e ${revisions}`);
    });

    test("a rollout moves nothing if it misses the active node, fails, or is killed", async (t) => {
      const project = await newProject(t);
      const version = (content: string, hosts?: number[]) => files(content, "smtp_ip", hosts, { activate }) + stack();
      await deploy(project, version("one"));
      assert.equal(await addressNode(lab()), "node-01");
      const operations = await Operations.watch(lab());

      await deploy(project, version("two", [1, 2]), ["--target", "**:SynchronizedFiles::*"]);
      assert.deepEqual(await reportedNodes(lab()), ["node-01"]);
      const reboot = `cibadmin --delete-all --force --xpath "//node_state[@uname='node-01']/transient_attributes"`;
      assert.notEqual(await addressAfter(reboot), "node-01");
      await deploy(project, version("two"));
      await assertNoMarks(lab());

      await sh(lab(), "node-03", `echo 'grep -q two ${path}' >/run/on-activate`);
      project.writeProgram(version("three"));
      failedWith(await project.up(), "The old files were restored on every node.");
      await assertNoMarks(lab());

      await sh(lab(), "node-03", "echo 'mv /run/on-activate /run/hangs; sleep 20' >/run/on-activate");
      let cli = 0;
      const killed = project.up([], { onStart: (pid) => (cli = pid) });
      await eventually("the activation on node-03", () => sh(lab(), "node-03", "ls /run/hangs"), 120);
      for (const { pid } of family(cli)) process.kill(pid, "SIGKILL");
      await killed;
      assert.deepEqual(await reportedNodes(lab()), ["node-01", "node-03"]);
      assert.equal(await addressAfter(location("smtp_ip", "node-03", 1000), standby("node-01")), "node-02");

      succeeded(await project.pulumi(["cancel", "--yes", "--stack", "test"]));
      await deploy(project, version("two"), ["--refresh"]);
      await assertNoMarks(lab());
      assert.deepEqual(await operations.words(), []);
    });

    test("another service keeps its placement, and a restored node is reported", async (t) => {
      const project = await newProject(t);
      const version = (content: string, hosts?: number[], inputs = "") =>
        files(content, "db", hosts) + dummy("db", inputs);
      await deploy(project, version("one"));
      await sh(lab(), "node-02", `tar -cPf /run/snapshot.tar ${path} ${revisions}`);

      await deploy(project, version("two", [0, 2]));
      assert.doesNotMatch(await configuration(lab()), /rsc_location/);
      assert.match(await checkLine(lab()), /^1 .* node-02 lacks the current files of keys, and must be added to/);
      await deploy(project, version("two", [0, 2], `avoids: "node-02"`));
      await assertNoMarks(lab());
      await deploy(project, version("two"));

      const warning = /WARNING - node-02 lacks the current files of keys: run "pulumi up --refresh"/;
      await sh(lab(), "node-02", `tar -xPf /run/snapshot.tar ${path}`);
      assert.match((await oursIn(project, ["explain", "--check"])).stdout, warning);
      await sh(lab(), "node-02", "tar -xPf /run/snapshot.tar");
      assert.match(await checkLine(lab(), "db"), warning);
      succeeded(await project.up(["--refresh"]));
      assert.match(await checkLine(lab()), /^0 /);
    });

    test("no node of an opt-in cluster is opened to the stack", async (t) => {
      const project = await newProject(t);
      await deploy(project, stack());
      const open = ["node-01", "node-02"].map((node) => location("smtp-stack", node, 0));
      await sh(lab(), "node-01", [...open, "crm_attribute --name symmetric-cluster --update false"].join("\n"));
      await deploy(project, files("one", "smtp_service", [0, 2]) + stack());
      assert.equal(await addressAfter(location("smtp_ip", "node-02", 1000)), "node-01");
      assert.equal(await addressAfter(standby("node-01")), "node-02");
    });
  });
