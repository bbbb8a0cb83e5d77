/** Runs the node script for file rollouts with the local Python, in temporary folders. */
import test from "node:test";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { buildFileScript, inspectFiles } from "../../../provider/src/engine/files/script";
import { fileDifferences, contentDigest, type ObservedFile } from "../../../provider/src/pacemaker/model/files";

const owner = String(userInfo().uid);
const group = String(userInfo().gid);

interface Answer {
  problems?: { kind: string; path: string; detail: string }[];
  failed?: { code: number; words: string }[];
  reports?: { code: number; words: string }[];
  files?: Record<string, ObservedFile>;
}

function run(request: Record<string, unknown>): Answer {
  const result = spawnSync("/usr/bin/python3", ["-I", "-"], {
    input: buildFileScript({
      id: "lab",
      checks: [],
      reports: [],
      builds: [],
      paths: [],
      files: [],
      owners: [],
      activate: [],
      activateSeconds: 10,
      isTrial: false,
      seen: {},
      ended: [],
      ...request,
    }),
    encoding: "utf8",
  });
  assert.equal(result.status, 0, result.stderr);
  return JSON.parse(result.stdout) as Answer;
}

function newFolder(t: { after(done: () => void): void }): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-files-")));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const wanted = (path: string, content: string, mode = "0600") => ({ path, content, mode, owner, group });

test("stage writes a file next to the old one, commit replaces the old one, and finish removes temporary files", (t) => {
  const folder = newFolder(t);
  const path = join(folder, "a.conf");
  writeFileSync(path, "old\n");
  const files = [wanted(path, "new\n")];
  assert.deepEqual(run({ do: "stage", files, paths: [path] }).failed, []);
  const staged = join(folder, ".a.conf.lab.new");
  assert.equal(readFileSync(staged, "utf8"), "new\n");
  assert.equal(statSync(staged).mode & 0o777, 0o600);
  assert.equal(readFileSync(path, "utf8"), "old\n");
  assert.deepEqual(run({ do: "commit", paths: [path] }).failed, []);
  assert.equal(readFileSync(path, "utf8"), "new\n");
  assert.equal(run({ do: "look", paths: [path] }).files![path]!.isUnfinished, true);
  run({ do: "finish", paths: [path] });
  assert.deepEqual(readdirSync(folder), ["a.conf"]);
  assert.equal(run({ do: "look", paths: [path] }).files![path]!.isUnfinished, false);
});

test("the temporary folder for a check has mode 0700 while files are copied into it", (t) => {
  const folder = newFolder(t);
  writeFileSync(join(folder, "a"), "a\n");
  const spy = `import os, sys
real = os.utime
def seen(target, times):
    if target.endswith("${folder}/a"):
        sys.stderr.write("%o" % (os.stat(target[:-len("${folder}/a")]).st_mode & 0o777))
    return real(target, times)
os.utime = seen
`;
  const request = {
    do: "stage",
    id: "lab",
    files: [],
    paths: [],
    builds: [],
    reports: [],
    checks: [["/bin/true", `{${folder}}`]],
    isTrial: true,
  };
  const { stderr } = spawnSync("/usr/bin/python3", ["-I", "-"], {
    input: spy + buildFileScript(request),
    encoding: "utf8",
  });
  assert.equal(stderr, "700");
});

const mayUnshare = userInfo().uid === 0 && spawnSync("unshare", ["--mount", "true"]).status === 0;
const needsNamespaces = { skip: !mayUnshare && "only root can make a mount namespace" };

test("a check that gives up root's rights reaches its copy, which no other process can", needsNamespaces, (t) => {
  const folder = newFolder(t);
  chmodSync(folder, 0o755);
  const path = join(folder, "a");
  const read = 'setpriv --reuid 65534 --regid 65534 --clear-groups cat "$1"';
  const outside = `nsenter --mount=/proc/${process.pid}/ns/mnt`;
  const script = `echo "$1"; ${read}; ${outside} ${read} 2>/dev/null || echo refused; ${outside} cat "$1"`;
  const { reports } = run({
    do: "stage",
    isTrial: true,
    files: [wanted(path, "marker\n", "0644")],
    reports: [["/bin/sh", "-c", `exec 3>${folder}/copy; { ${script}; } >&3`, "check", `{${path}}`]],
  });
  const [copy, ...lines] = readFileSync(join(folder, "copy"), "utf8").trim().split("\n");
  assert.deepEqual([reports?.[0]?.code, lines], [0, ["marker", "refused", "marker"]]);
  assert.equal(existsSync(copy!.split("/").slice(0, 3).join("/")), false);
});

test("a check may name a folder through a link of our own, but not through one of another user", (t) => {
  const folder = newFolder(t);
  mkdirSync(join(folder, "real"));
  writeFileSync(join(folder, "real/a"), "marker");
  symlinkSync("real", join(folder, "link"));
  const request = { do: "stage", isTrial: true, reports: [["/bin/sh", "-c", 'cat "$0/a"', `{${folder}/link}`]] };
  assert.equal(run(request).reports?.[0]?.words, "marker");
  if (userInfo().uid !== 0) return;
  lchownSync(join(folder, "link"), 65534, 65534);
  assert.equal(run(request).problems?.[0]?.kind, "link-on-the-way");
});

test("a replaced file keeps its SELinux label", (t) => {
  const path = join(newFolder(t), "aliases");
  writeFileSync(path, "old\n");
  const label = (words: string) =>
    spawnSync("/usr/bin/python3", ["-c", `import os, sys\n${words}`, path]).stdout.toString();
  const type = "system_u:object_r:etc_aliases_t:s0";
  const set = `os.setxattr(sys.argv[1], "security.selinux", b"${type}")`;
  const get = `print(os.getxattr(sys.argv[1], "security.selinux").decode(), end="")`;
  // Some file systems do not support SELinux labels, and some users may not set them.
  if (label(`${set}\n${get}`) !== type) return t.diagnostic("no labels here");
  run({ do: "stage", files: [wanted(path, "new\n")], paths: [path] });
  run({ do: "commit", paths: [path] });
  assert.equal(readFileSync(path, "utf8"), "new\n");
  assert.equal(label(get), type);
});

test("a replaced file keeps its ACL, unless it gets another mode", (t) => {
  const path = join(newFolder(t), "key");
  writeFileSync(path, "old\n");
  const python = (words: string) =>
    spawnSync("/usr/bin/python3", ["-c", `import os, sys\n${words}`, path]).stdout.toString();
  // user::rw- user:65534:r-- group::--- mask::r-- other::---
  const acl = "0200000001000600ffffffff02000400feff000004000000ffffffff10000400ffffffff20000000ffffffff";
  const get = `print(os.getxattr(sys.argv[1], "system.posix_acl_access").hex(), end="")`;
  if (python(`os.setxattr(sys.argv[1], "system.posix_acl_access", bytes.fromhex("${acl}"))\n${get}`) !== acl)
    return t.diagnostic("no ACLs here");
  const aclAfter = (mode: string): string => {
    for (const step of ["stage", "commit", "finish"])
      run({ do: step, files: [wanted(path, mode, mode)], paths: [path] });
    return python(get);
  };
  assert.deepEqual(["0640", "0600"].map(aclAfter), [acl, ""]);
});

test("revert restores the original file and removes a new one, even after an interrupted rollout", (t) => {
  const folder = newFolder(t);
  const [old, none] = [join(folder, "old"), join(folder, "none")];
  writeFileSync(old, "first\n", { mode: 0o640 });
  const paths = [old, none];
  for (const content of ["second\n", "third\n"]) {
    run({ do: "stage", files: paths.map((path) => wanted(path, content)), paths });
    // The finish step is omitted, so the next rollout starts from an interrupted one.
    run({ do: "commit", paths });
    assert.equal(readFileSync(none, "utf8"), content);
  }
  run({ do: "revert", paths });
  assert.equal(readFileSync(old, "utf8"), "first\n");
  assert.equal(statSync(old).mode & 0o777, 0o640);
  assert.deepEqual(readdirSync(folder), ["old"]);
  run({ do: "revert", paths });
  assert.deepEqual(readdirSync(folder), ["old"]);
});

test("reports a symlink, a folder at the path, a missing parent folder and an unknown owner, and writes nothing", (t) => {
  const folder = newFolder(t);
  const theirs = join(folder, "theirs");
  mkdirSync(theirs);
  writeFileSync(join(theirs, "file"), "theirs\n");
  symlinkSync(join(theirs, "file"), join(folder, "link"));
  symlinkSync(theirs, join(folder, "way"));
  for (const [name, kind] of [
    ["link", "link"],
    ["way/file", "link-on-the-way"],
    ["theirs", "folder"],
    ["absent/file", "no-folder"],
  ] as const) {
    const path = join(folder, name);
    const files = [wanted(path, "ours\n")];
    const looked = run({ do: "look", paths: [path] });
    assert.equal(looked.problems![0]?.kind, kind);
    const staged = run({ do: "stage", files, paths: [path] });
    assert.equal(staged.problems![0]?.kind, kind);
  }
  const path = join(folder, "new");
  const nobody = { ...wanted(path, ""), owner: "no-such-user" };
  assert.equal(run({ do: "look", owners: [nobody] }).problems![0]?.kind, "no-owner");
  assert.equal(readFileSync(join(theirs, "file"), "utf8"), "theirs\n");
  assert.deepEqual(readdirSync(folder).sort(), ["link", "theirs", "way"]);
});

test("a check sees the new file together with the rest of its folder, and secrets in its output are redacted", (t) => {
  const folder = newFolder(t);
  const path = join(folder, "a.conf");
  writeFileSync(join(folder, "b.conf"), "beside\n");
  const request = {
    do: "stage",
    paths: [path],
    files: [wanted(path, "password = canary-1234\n")],
    checks: [["/bin/sh", "-c", 'cat "$1"/*; ls -a "$1"; exit 3', "sh", `{${folder}}`]],
  };
  const { failed } = run(request);
  assert.equal(failed!.length, 1);
  assert.equal(failed![0]!.code, 3);
  assert.match(failed![0]!.words, /\[secret\] = \[secret\]\nbeside\n/);
  assert.deepEqual(readdirSync(folder), ["b.conf"]);
  assert.equal(existsSync(path), false);
});

test("a generated file is staged and committed with its source, and a trial run leaves no files", (t) => {
  const folder = newFolder(t);
  const [path, makes] = [join(folder, "map"), join(folder, "map.db")];
  const request = {
    do: "stage",
    paths: [path, makes],
    files: [wanted(path, "a b\n")],
    builds: [
      {
        argv: ["/bin/sh", "-c", 'tr a-z A-Z <"$1" >"$1.db"', "sh", `{${path}}`],
        from: path,
        makes,
        owner,
        group,
        mode: "0640",
      },
    ],
    reports: [["/bin/cat", `{${makes}}`]],
  };
  assert.equal(run({ ...request, isTrial: true }).reports![0]!.words, "A B\n");
  assert.deepEqual(readdirSync(folder), []);
  run(request);
  run({ do: "commit", paths: [path, makes] });
  run({ do: "finish", paths: [path, makes] });
  assert.equal(readFileSync(makes, "utf8"), "A B\n");
  assert.equal(statSync(makes).mode & 0o777, 0o640);
  assert.deepEqual(readdirSync(folder), ["map", "map.db"]);
});

test("the output of a report command is not redacted, even if a secret file contains the same word", (t) => {
  const path = join(newFolder(t), "clients");
  const { reports } = run({
    do: "stage",
    isTrial: true,
    files: [wanted(path, "192.0.2.25 OK\n", "0640")],
    reports: [["/bin/echo", "192.0.2.25"]],
  });
  assert.equal(reports![0]!.words, "192.0.2.25\n");
});

test("commit reports a file that changed after it was inspected, and revert leaves the other writer's content", (t) => {
  const folder = newFolder(t);
  const [one, other] = [join(folder, "one"), join(folder, "other")];
  const paths = [one, other];
  writeFileSync(one, "one\n");
  const files = paths.map((path) => wanted(path, "ours\n"));
  const seen = { [one]: contentDigest("one\n"), [other]: null };
  run({ do: "stage", files, paths });
  writeFileSync(other, "theirs\n");
  assert.deepEqual(run({ do: "commit", paths, seen }).problems, [{ kind: "changed", path: other, detail: "" }]);
  run({ do: "revert", paths });
  assert.equal(readFileSync(one, "utf8"), "one\n");
  assert.equal(readFileSync(other, "utf8"), "theirs\n");
  assert.deepEqual(readdirSync(folder), ["one", "other"]);
});

test("bytes that are not valid UTF-8 are preserved when a file is read, edited and written", (t) => {
  const path = join(newFolder(t), "main.cf");
  const before = Buffer.from("# gr\xfc\xdfe \x85\nbiff = yes\n", "latin1");
  const euro = Buffer.from("# \u20ac \u{1f4e8}\n");
  writeFileSync(path, Buffer.concat([euro, before]));
  const look = () => run({ do: "look", paths: [path], texts: [path] }).files![path]!;
  const { text = "", sha256 } = look();
  assert.equal(contentDigest(text), sha256);
  const file = wanted(path, text.replace("yes", "no"));
  run({ do: "stage", files: [file], paths: [path] });
  run({ do: "commit", paths: [path] });
  assert.equal(readFileSync(path, "latin1"), Buffer.concat([euro, before]).toString("latin1").replace("yes", "no"));
  assert.equal(contentDigest(file.content), look().sha256);
});

test("an owner and a group declared as numeric ids match the observed file", (t) => {
  const path = join(newFolder(t), "a.conf");
  writeFileSync(path, "text\n", { mode: 0o600 });
  const seen = run({ do: "look", paths: [path] }).files![path];
  assert.deepEqual(fileDifferences(wanted(path, "text\n"), seen), []);
});

test("a world-readable file in a private folder is also in a private folder during a check", (t) => {
  const folder = join(newFolder(t), "private");
  mkdirSync(folder, { mode: 0o700 });
  const path = join(folder, "site.pem");
  const check = 'stat -c %a "$(dirname "$1")"; exit 1';
  const { failed } = run({
    do: "stage",
    isTrial: true,
    paths: [path],
    files: [wanted(path, "KEY", "0644")],
    checks: [["/bin/sh", "-c", check, "check", `{${path}}`]],
  });
  assert.equal(failed?.[0]?.words, "700\n");
});

test("an activate command that leaves a background process running does not time out", () => {
  const { failed } = run({
    do: "commit",
    activateSeconds: 3,
    activate: [["/bin/sh", "-c", "sleep 8 & exit 0"]],
  });
  assert.deepEqual(failed, []);
});

test("an inspection gives Pacemaker's tools the node's name if that is known, so that they need not ask for it", async () => {
  const exec = async (_argv: readonly string[], options?: { stdin?: string }) => {
    const { status, stdout, stderr } = spawnSync("/usr/bin/python3", ["-I", "-"], {
      input: options?.stdin,
      encoding: "utf8",
    });
    return { code: status!, stdout, stderr };
  };
  const target = { host: { address: "192.0.2.11", label: "192.0.2.11", exec }, user: "root", resource: "lab" };
  const request = { paths: [], texts: [], owners: [], reports: [["printenv", "OCF_RESKEY_CRM_meta_on_node"]] };
  const known = await inspectFiles({ ...target, node: "mail-1" }, request);
  assert.deepEqual(known.reports, [{ code: 0, words: "mail-1\n" }]);
  assert.deepEqual((await inspectFiles(target, request)).reports, [{ code: 1, words: "" }]);
});
