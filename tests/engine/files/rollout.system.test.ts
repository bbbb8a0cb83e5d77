/** Tests the rollout of files. Each node is simulated by the local Python, working in its own directories. */
import test, { after } from "node:test";
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspectFilesOnAllNodes } from "../../../provider/src/engine/files/inspect";
import type { NodeRollout } from "../../../provider/src/engine/files/nodeRollout";
import { runCensored } from "../../../provider/src/engine/files/script";
import { temporarySettings } from "../../../provider/src/pacemaker/marks/temporarySettings";
import { PacemakerError } from "../../../provider/src/common/errors";
import {
  filesLifecycle,
  limitRolloutDisruption,
  type DeclaredFiles,
} from "../../../provider/src/resources/files/lifecycle";
import type { Connection } from "../../../provider/src/common/connection";
import type { Exec } from "../../../provider/src/ssh/exec";
import { sessionFor } from "../../support/deployment";
import type { ClusterSession } from "../../../provider/src/engine/session/clusterSession";
import { localNode, redirected } from "./localNodes";

const owner = String(userInfo().uid);
const group = String(userInfo().gid);

/** It takes the copies of the files that the tests replace. */
const here = localNode(hostname());
after(here.remove);
const execHere = here.exec;

let clusters = 0;

function newCluster(nodes: Record<string, Exec>): ClusterSession {
  const user = `files-${++clusters}`;
  return sessionFor({ hosts: Object.keys(nodes), user }, (_, address) =>
    Promise.resolve({ address, label: address, exec: nodes[address]! }),
  );
}

function newFile(t: { after(done: () => void): void }, content: string) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-files-")));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, "a.conf");
  writeFileSync(path, content, { mode: 0o600 });
  return { folder, path };
}

/** What makes of a file's text another one. */
function edited(
  cluster: ClusterSession,
  resource: string,
  path: string,
  edit: (text: string) => string,
  activate: string[][] = [],
): DeclaredFiles {
  return {
    session: cluster,
    resource,
    fileSet: { key: `synchronizedFiles-${resource}`, readers: [] },
    // A revision would be written to this machine's /var/lib.
    isFromUser: false,
    active: undefined,
    checks: [],
    look: { paths: [path], texts: [path], owners: [], reports: [] },
    wanted: ({ inspection: looked }) => {
      const content = edit(looked.files[path]!.text!);
      return { files: [{ path, content, owner, group, mode: "0600" }], builds: [] };
    },
    activation: () => ({ argv: activate }),
  };
}

const apply = (declared: DeclaredFiles) =>
  filesLifecycle(() => declared).apply({
    session: declared.session,
    inputs: { connection: declared.session.connection, resourceId: "" },
    previous: undefined,
  });

test("two resources that edit one file concurrently keep each other's lines", async (t) => {
  const { folder, path } = newFile(t, "");
  const cluster = newCluster({ "192.0.2.11": execHere });
  const add = (name: string) => apply(edited(cluster, name, path, (text) => `${text}${name}\n`));
  await Promise.all([add("one"), add("other")]);
  assert.equal(readFileSync(path, "utf8"), "one\nother\n");
  assert.deepEqual(readdirSync(folder), ["a.conf"]);
});

test("keeps and reports a change that someone else makes during the rollout", async (t) => {
  const { folder, path } = newFile(t, "old\n");
  const cluster = newCluster({ "192.0.2.11": execHere });
  const declared = edited(cluster, "web", path, (text) => {
    writeFileSync(path, "theirs\n");
    return `${text}ours\n`;
  });
  await assert.rejects(apply(declared), {
    message: /a\.conf on .*: it was modified during this operation: run this again/,
  });
  assert.equal(readFileSync(path, "utf8"), "theirs\n");
  assert.deepEqual(readdirSync(folder), ["a.conf"]);
});

test("goes on if a node only adds or removes its temporary settings during the rollout", async (t) => {
  const temporary = "# pulumi-pacemaker, while this node is outdated: soft_bounce = yes\nsoft_bounce = yes\n";
  const roll = async (before: string, meanwhile: string) => {
    const { path } = newFile(t, before);
    const declared = edited(newCluster({ "192.0.2.11": execHere }), "web", path, () => {
      writeFileSync(path, meanwhile);
      return "ours\n";
    });
    await apply({ ...declared, temporaryLines: temporarySettings });
    return readFileSync(path, "utf8");
  };
  assert.equal(await roll("old\n", `old\n${temporary}`), "ours\n");
  assert.equal(await roll("old", `old\n${temporary}`), "ours\n");
  assert.equal(await roll(`old\n${temporary}`, "old\n"), "ours\n");
  await assert.rejects(roll("old\n", `old\n${temporary}theirs\n`), /modified during this operation/);
});

test("the error of a failed activation command contains no secret from the new or the old file", async (t) => {
  const { path } = newFile(t, "password = canary-old\n");
  const cluster = newCluster({ "192.0.2.11": execHere });
  const edit = () => "password = canary-new\n";
  const reload = ["/bin/sh", "-c", 'cat "$1"; exit 3', "the reload", path];
  const declared = edited(cluster, "web", path, edit, [reload]);
  const error = await apply(declared).then(() => assert.fail(), String);
  assert.match(error, /could not be activated on [^]*"the reload" failed with/);
  assert.match(error, /The old files were restored on [^]*"the reload" failed with/);
  assert.doesNotMatch(error, /canary/);
  assert.equal(readFileSync(path, "utf8"), "password = canary-old\n");
});

test("a log that is read during a rollout contains no secret from the new or the old file", async (t) => {
  const { folder, path } = newFile(t, "canary-new\n");
  writeFileSync(join(folder, ".a.conf.web.old"), "canary-old\n", { mode: 0o600 });
  const target = { host: { address: "here", label: "here", exec: execHere }, user: "root", resource: "web" };
  const files = [{ path, content: "canary-new\n", owner, group, mode: "0600" }];
  const { words } = await runCensored(target, "here", { files, argv: ["echo", "canary-old and canary-new"] });
  assert.equal(words, "[secret] and [secret]");
});

test("does not install files that would disrupt their service more than it allows", async (t) => {
  const { folder, path } = newFile(t, "old\n");
  const cluster = newCluster({ "192.0.2.11": execHere });
  const declared = {
    ...edited(cluster, "web", path, () => "new\n", [["/bin/true"]]),
    permit: limitRolloutDisruption("web", "none", undefined),
  };
  const refused = { message: /of web \(maxDisruption "none"\):\n {4}web reloads/ };
  await assert.rejects(apply(declared), refused);
  assert.equal(readFileSync(path, "utf8"), "old\n");
  assert.deepEqual(readdirSync(folder), ["a.conf"]);
  await apply({ ...declared, permit: limitRolloutDisruption("web", "reload", undefined) });
  assert.equal(readFileSync(path, "utf8"), "new\n");
});

test("does not disrupt a service on a node where it is not running", () => {
  const at = { node: "node-01", nodesRunning: () => ["node-02"] } as never;
  const byCluster = () => Promise.resolve();
  const activation = { argv: [], byCluster };
  limitRolloutDisruption("web", "none", "service")(at, activation);
  assert.throws(() => limitRolloutDisruption("web", "reload", undefined)(at, activation), {
    message: /web restarts on node-01/,
  });
  limitRolloutDisruption("web", "none", undefined)(at, { argv: [] });
});

test("queries the other nodes even if a partitioned node responds first", async () => {
  const names = ["node-01", "node-02", "node-03"];
  const status = (quorum: boolean, online: string[]) => {
    const nodes = names.map((name) => `<node name="${name}" online="${online.includes(name)}"/>`);
    return `<pacemaker-result><summary><current_dc with_quorum="${quorum}"/></summary><nodes>${nodes.join("")}</nodes></pacemaker-result>`;
  };
  const answers =
    (node: string, after: number, seen: string): Exec =>
    async () => {
      await sleep(after);
      const looked = { files: {}, problems: [], reports: [] };
      const answer = { node, hostName: node, status: seen, ...looked };
      return { code: 0, stdout: JSON.stringify(answer), stderr: "" };
    };
  const live = status(true, ["node-02", "node-03"]);
  const cluster = newCluster({
    "192.0.2.11": answers("node-01", 0, status(false, ["node-01"])),
    "192.0.2.12": answers("node-02", 400, live),
    "192.0.2.13": answers("node-03", 400, live),
  });
  const request = { paths: [], texts: [], owners: [], reports: [] };
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, request);
  assert.deepEqual(
    seen.nodes.map(({ node }) => node),
    names,
  );
  assert.deepEqual(seen.down, []);
});

const withStatus = (
  nodes: Record<string, string>,
  seen: { node: string; hostName?: string; status?: string },
): Exec => {
  const elements = Object.entries(nodes).map(([name, rest]) => `<node name="${name}" ${rest}/>`);
  const status = `<pacemaker-result><summary><current_dc with_quorum="true"/></summary><nodes>${elements.join("")}</nodes></pacemaker-result>`;
  const looked = { files: {}, problems: [], reports: [] };
  const answer = { hostName: seen.node, status, ...seen, ...looked };
  return () => Promise.resolve({ code: 0, stdout: JSON.stringify(answer), stderr: "" });
};

const away: Exec = () => Promise.reject(new PacemakerError("connect", "host unreachable"));

const nothing = { paths: [], texts: [], owners: [], reports: [] };

test("identifies a node without Pacemaker by its host name, even a short one", async () => {
  const names = ["n1.example.org", "n2.example.org", "n3.example.org"];
  const nodes = Object.fromEntries(names.map((name, at) => [name, `online="${at < 2}"`]));
  const cluster = newCluster({
    "192.0.2.11": withStatus(nodes, { node: names[0]! }),
    "192.0.2.12": withStatus(nodes, { node: names[1]! }),
    "192.0.2.13": withStatus(nodes, { node: "", hostName: "n3", status: "" }),
  });
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, nothing);
  assert.deepEqual(
    seen.nodes.map(({ node }) => node),
    names,
  );
  assert.deepEqual(seen.down, []);
});

test("a refresh reports an offline node that cannot take the files as pending, and fails for an online one", async () => {
  const refresh = (isOnline: boolean) => {
    const nodes = `<node name="n1" online="true"/><node name="n2" online="${isOnline}"/>`;
    const status = `<pacemaker-result><summary/><nodes>${nodes}</nodes></pacemaker-result>`;
    const session = newCluster({
      "192.0.2.11": withStatus({}, { node: "n1", status }),
      "192.0.2.12": withStatus({}, { node: "n2", status }),
    });
    const wanted: DeclaredFiles["wanted"] = ({ node }) => {
      if (node === "n2") throw new PacemakerError("configuration", "Postfix is missing");
      return { files: [], builds: [] };
    };
    const declared = { ...edited(session, "web", "", String), look: nothing, wanted };
    return filesLifecycle(() => declared).read({ session, state: { connection: session.connection, resourceId: "" } });
  };
  assert.deepEqual((await refresh(false))!.pendingNodes, ["n2"]);
  await assert.rejects(refresh(true), /Postfix is missing/);
});

test("processes a node only once if two addresses refer to it", async () => {
  const nodes = { n1: `online="true"`, n2: `online="true"` };
  const cluster = newCluster({
    "192.0.2.11": withStatus(nodes, { node: "n1" }),
    "198.51.100.11": withStatus(nodes, { node: "n1" }),
    "192.0.2.12": withStatus(nodes, { node: "n2" }),
    "198.51.100.12": away,
  });
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, nothing);
  assert.deepEqual(
    seen.nodes.map(({ node }) => node),
    ["n1", "n2"],
  );
  assert.deepEqual(seen.down, []);
});

test("does not require the files on a remote node", async () => {
  const nodes = {
    n1: `online="true"`,
    n2: `online="true"`,
    n3: `online="false"`,
    r1: `online="true" type="remote"`,
  };
  const cluster = newCluster({
    "192.0.2.11": withStatus(nodes, { node: "n1" }),
    "192.0.2.12": withStatus(nodes, { node: "n2" }),
    "192.0.2.13": away,
  });
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, nothing);
  assert.deepEqual([seen.down, seen.unlisted], [["n3"], ["r1"]]);
});

const withRemoteNode = { n1: `online="true"`, r1: `online="true" type="remote"` };

test("waits for a remote node that answers later than the cluster nodes", async () => {
  const cluster = newCluster({
    "192.0.2.11": withStatus(withRemoteNode, { node: "n1" }),
    "192.0.2.12": (...args) => sleep(600).then(() => withStatus(withRemoteNode, { node: "r1" })(...args)),
  });
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, nothing);
  assert.deepEqual(
    seen.nodes.map(({ node }) => node),
    ["n1", "r1"],
  );
});

test("a remote node whose host does not answer is down", async () => {
  const cluster = newCluster({ "192.0.2.11": withStatus(withRemoteNode, { node: "n1" }), "192.0.2.12": away });
  const seen = await inspectFilesOnAllNodes(cluster, "web", undefined, nothing);
  assert.deepEqual([seen.down, seen.unlisted], [["r1"], []]);
});

/** What a script on a node was asked to do. */
function requestOf(stdin: unknown): string {
  const [, text] = /b64decode\("([^"]*)"\)/.exec(String(stdin)) ?? [];
  if (text === undefined) return "find Python";
  const request: unknown = JSON.parse(Buffer.from(text, "base64").toString());
  return (request as { do: string }).do;
}

/** A node that has in one folder what the others have in another one. */
const inFolder = (own: string, called: string): Exec => redirected(execHere, own, called);

/** Two nodes, of which the second is lost at one step of a rollout, until it comes back. */
function losing(step: string, folder: string, other: string) {
  let isLost = true;
  const cluster = newCluster({
    "192.0.2.11": execHere,
    "192.0.2.12": (argv, options = {}) =>
      requestOf(options.stdin) === step && isLost ? away(argv) : inFolder(other, folder)(argv, options),
  });
  const comesBack = (): void => {
    isLost = false;
  };
  return { cluster, comesBack };
}

test("remembers that a service has not loaded its new file, even after another incomplete run", async (t) => {
  const { folder, path } = newFile(t, "new\n");
  writeFileSync(join(folder, ".a.conf.web.old"), "old\n");
  const other = newFile(t, "new\n");
  const { cluster, comesBack } = losing("stage", folder, other.folder);
  const log = join(folder, "log");
  const reload = ["/bin/sh", "-c", 'echo reload >>"$1"', "reload", log];
  const declared = (text: string) => edited(cluster, "web", path, () => text, [reload]);
  await assert.rejects(apply(declared("newer\n")), { message: /unreachable/ });
  comesBack();
  await apply(declared("new\n"));
  assert.match(readFileSync(log, "utf8"), /reload/);
});

test("inspects a node again if it was lost before its rollout finished", async (t) => {
  const { path } = newFile(t, "old\n");
  const cluster = newCluster({
    "192.0.2.11": (argv, options = {}) =>
      requestOf(options.stdin) === "finish" ? away(argv) : execHere(argv, options),
  });
  const declared = edited(cluster, "web", path, () => "new\n");
  const { outputs } = await apply(declared);
  assert.equal(outputs!.pendingNodes?.length, 1);
});

test("a failed rollout after an interrupted one restores the same files on every node", async (t) => {
  const { folder, path } = newFile(t, "first\n");
  const others = newFile(t, "second\n");
  writeFileSync(join(others.folder, ".a.conf.web.old"), "first\n");
  const cluster = newCluster({ "192.0.2.11": execHere, "192.0.2.12": inFolder(others.folder, folder) });
  const declared = edited(cluster, "web", path, () => "third\n", [["/bin/false"]]);
  await assert.rejects(apply(declared), { message: /could not be activated/ });
  for (const file of [path, others.path]) assert.equal(readFileSync(file, "utf8"), "first\n");
});

test("a node that was lost in the last step is rolled back to the latest files, not to older ones", async (t) => {
  const { folder, path } = newFile(t, "first\n");
  const others = newFile(t, "first\n");
  const { cluster, comesBack } = losing("finish", folder, others.folder);
  await apply(edited(cluster, "web", path, () => "second\n"));
  comesBack();
  const reload = ["/bin/sh", "-c", '! grep -q third "$1"', "reload", path];
  await assert.rejects(apply(edited(cluster, "web", path, () => "third\n", [reload])));
  for (const one of [path, others.path]) assert.equal(readFileSync(one, "utf8"), "second\n");
});

test("does not roll back to older files if each node has its own lines in the file, as in Postfix's main.cf", async (t) => {
  const { folder, path } = newFile(t, "one\nfirst\n");
  const others = newFile(t, "two\nfirst\n");
  const { cluster, comesBack } = losing("finish", folder, others.folder);
  const reload = ["/bin/sh", "-c", '! grep -q third "$1"', "reload", path];
  interface Given {
    readonly connection: Connection;
    readonly resourceId: string;
    readonly last: string;
  }
  const life = filesLifecycle((_session, { last }: Given) =>
    edited(cluster, "web", path, (text) => text.replace(/\w+\n$/, `${last}\n`), [reload]),
  );
  const given = (last: string): Given => ({ connection: cluster.connection, resourceId: "web", last });
  const { outputs } = await life.apply({ session: cluster, inputs: given("second"), previous: undefined });
  assert.equal(outputs?.pendingNodes?.length, 1);
  comesBack();
  const previous = { ...given("second"), ...outputs };
  await assert.rejects(life.apply({ session: cluster, inputs: given("third"), previous }));
  assert.equal(readFileSync(path, "utf8"), "one\nsecond\n");
  assert.equal(readFileSync(others.path, "utf8"), "two\nsecond\n");
});

test("does not roll back to older files if the same files are rolled out again and cannot be activated", async (t) => {
  const { folder, path } = newFile(t, "first\n");
  const others = newFile(t, "first\n");
  const { cluster, comesBack } = losing("finish", folder, others.folder);
  await apply(edited(cluster, "web", path, () => "second\n"));
  comesBack();
  await assert.rejects(apply(edited(cluster, "web", path, () => "second\n", [["/bin/false"]])));
  for (const one of [path, others.path]) assert.equal(readFileSync(one, "utf8"), "second\n");
});

test("the cluster restarts the service on a node that is rolled back to its files from before an interrupted rollout", async (t) => {
  const { folder, path } = newFile(t, "first\n");
  const others = newFile(t, "second\n");
  writeFileSync(join(others.folder, ".a.conf.web.old"), "first\n");
  const cluster = newCluster({ "192.0.2.11": execHere, "192.0.2.12": inFolder(others.folder, folder) });
  let restarts = 0;
  const restart = () => {
    restarts += 1;
    return Promise.resolve();
  };
  await assert.rejects(
    apply({
      ...edited(cluster, "web", path, () => "third\n"),
      activation: ({ at }: NodeRollout) =>
        at.inspection.files[path]?.isUnfinished ? { argv: [], byCluster: restart } : { argv: [["/bin/false"]] },
    }),
  );
  assert.equal(readFileSync(others.path, "utf8"), "first\n");
  assert.equal(restarts, 1);
});

test("reports the system's error message for a path that the system rejects", async (t) => {
  const { folder } = newFile(t, "");
  const cluster = newCluster({ "192.0.2.11": execHere });
  const path = join(folder, "a".repeat(250));
  await assert.rejects(apply(edited(cluster, "web", path, () => "x")), /File name too long/);
});
