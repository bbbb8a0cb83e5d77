/** How a spool is found in a CIB and reported, and what its script does on a node. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { formatQueueTable } from "../../../provider/src/cli/queues/counts";
import { formatDiagnostic } from "../../../provider/src/inspect/diagnosis/diagnostic";
import { diagnoseSpools } from "../../../provider/src/mail/diagnosis/spool";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { findDrainServices } from "../../../provider/src/mail/queues/model/drainServices";
import type { QueueStatus } from "../../../provider/src/mail/queues/model/queues";
import { locateSpool } from "../../../provider/src/mail/spool/model/locate";
import { spoolNodeFiles } from "../../../provider/src/mail/spool/model/nodeFiles";
import { primitive } from "../../cli/adopt/primitives";
import { cibWith } from "../../pacemaker/model/fixtures";

const directory = "/var/spool/postfix";
const mount = (at: string): string => primitive("disk", "ocf:heartbeat:Filesystem", { options: { directory: at } });
const services = primitive("dkim", "systemd:opendkim") + primitive("smtp", "systemd:postfix");
const cibOf = (at: string) => parseCib(cibWith(`<group id="mail">${mount(at)}${services}</group>`));

const queue = (mountPoint: string, deferred = 0): QueueStatus => ({
  active: 0,
  deferred,
  hold: 0,
  incoming: 0,
  oldestSeconds: 5,
  runs: mountPoint !== "/",
  folder: "/etc/postfix",
  directory,
  mountPoint,
});
const queuesOf = (...queues: QueueStatus[]) => ({
  instance: "-",
  unknown: [],
  found: new Map(queues.map((one, index) => [`node-0${index + 1}`, one])),
});

describe("a spool in a hand-made group", () => {
  test("is a file system at or above the queue directory that is not cloned", () => {
    const expected = { id: "disk", node: "node-02" };
    assert.deepEqual(locateSpool(cibOf(`${directory}/`), queuesOf(queue("/"), queue(directory))), expected);
    assert.deepEqual(locateSpool(cibOf("/var/spool"), queuesOf(queue("/"), queue("/var/spool"))), expected);
    for (const other of ["/var/mail", "/var/spool/post", `${directory}-mx`])
      assert.equal(locateSpool(cibOf(other), queuesOf(queue("/"))), undefined, other);
    const cloned = parseCib(cibWith(`<clone id="all">${mount(directory)}</clone>`));
    assert.equal(locateSpool(cloned, queuesOf(queue(directory))), undefined);
  });

  test("is named below the table of queues, also if it is not mounted", () => {
    const tableOf = (queues: ReturnType<typeof queuesOf>) =>
      formatQueueTable(queues, "", locateSpool(cibOf(directory), queues));
    assert.match(tableOf(queuesOf(queue(directory, 3))), /The queue of node-01 is on the spool disk, and moves/);
    assert.match(tableOf(queuesOf(queue("/"))), /no node that answered has mounted: its mail is not counted/);
  });

  test("causes remarks only about mail outside it, and about a missing mount", () => {
    const remarks = (...queues: QueueStatus[]) =>
      diagnoseSpools(cibOf(directory), new Map([["smtp", queuesOf(...queues)]]))
        .map((remark) => formatDiagnostic(remark))
        .join("\n");
    assert.equal(remarks(queue(directory, 3), queue("/")), "");
    assert.match(remarks(queue(directory, 3), queue("/", 1)), /^node-02 has mail in its own queue.*--drain node-02/);
    assert.match(remarks(queue("/")), /^no node that answered has mounted disk/);
  });

  test("does not keep a drain from running the services after it", () => {
    const servicesOf = (at: string) => findDrainServices(cibOf(at), "node-02", "-", "/etc/postfix", false, directory);
    assert.deepEqual(servicesOf(directory), ["opendkim.service"]);
    assert.throws(() => servicesOf("/var/spool"), /starts after disk/);
  });
});

describe("the script on a node", () => {
  /** Two folders stand for the spool and for the node's own queue. Stubs take the place of mount and systemctl. */
  function node(t: TestContext) {
    const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "pacemaker-spool-")));
    t.after(() => fs.rmSync(root, { recursive: true, force: true }));
    const [spool, own] = [join(root, "postfix"), join(root, "view/postfix")];
    const write = (path: string, text: string, mode: number): void => {
      fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
      fs.writeFileSync(path, text, { mode });
    };
    for (const folder of [spool, own]) fs.mkdirSync(folder, { recursive: true, mode: 0o755 });
    for (const [tool, code] of Object.entries({ flock: 0, unshare: 0, mount: 0, postkick: 0, systemctl: 3 }))
      write(join(root, "bin", tool), `#!/bin/sh\nexit ${code}\n`, 0o755);
    const { files } = spoolNodeFiles("spool", "-", spool, []);
    const [, { content }] = Object.entries(files).find(([path]) => path.endsWith("/spool.sh"))!;
    const script = content.replace("PATH=", `PATH=${root}/bin:`).replaceAll("/run/", `${root}/`);
    const run = (action: string): void =>
      void execFileSync("/bin/sh", ["-c", script, "spool", action, "/etc/postfix", spool, "drain", dirname(own)], {
        stdio: "pipe",
      });
    const textsIn = (folder: string): string[] =>
      fs
        .readdirSync(folder)
        .map((name) => fs.readFileSync(join(folder, name), "utf8"))
        .sort();
    return { root, spool, own, write, run, textsIn };
  }

  test("gives an empty spool the folders for sockets and the chroot, and follows no link in it", (t) => {
    const { spool, own, run } = node(t);
    for (const folder of ["usr/lib/sasl2", "opendkim", "linked"])
      fs.mkdirSync(join(own, folder), { recursive: true, mode: 0o755 });
    for (const folder of ["opendkim", "linked"]) fs.chmodSync(join(own, folder), 0o750);
    fs.symlinkSync("usr", join(spool, "linked"));
    run("folders");
    const modeOf = (folder: string): number => fs.statSync(join(spool, folder)).mode & 0o777;
    assert.deepEqual(["usr/lib/sasl2", "opendkim", "usr"].map(modeOf), [0o755, 0o750, 0o755]);
  });

  test("does no work at a takeover unless a folder differs or is missing", (t) => {
    const { root, spool, own, write, run } = node(t);
    for (const folder of ["private", "public", "maildrop", "hold"]) fs.mkdirSync(join(own, folder), { mode: 0o700 });
    run("folders");
    for (const tool of ["chown", "postfix"]) write(join(root, "bin", tool), "#!/bin/sh\nexit 42\n", 0o755);
    run("folders");
    run("prepare");
    fs.chmodSync(join(spool, "public"), 0o750);
    assert.throws(() => run("folders"), { status: 42 });
    fs.rmdirSync(join(spool, "hold"));
    assert.throws(() => run("prepare"), { status: 42 });
  });

  test("labels a spool only with SELinux, and searches it only if a label at its top is wrong", (t) => {
    const { root, spool, write, run } = node(t);
    const log = join(root, "log");
    const tool = (name: string, script: string): void =>
      write(join(root, "bin", name), `#!/bin/sh\n${script}\n`, 0o755);
    // A new folder has a wrong label until the top folder is labelled.
    tool("postfix", `echo check >>${log}; cd ${spool}; mkdir private public maildrop hold; rm -f ../labelled`);
    tool(
      "restorecon",
      `if [ "$1" = -n ]; then [ -e ${root}/labelled ] || echo Would relabel; exit; fi
      [ ! -e ${root}/broken ] || exit 1
      if [ "$1" = -R ]; then echo "$(($# - 1)) below"; else echo "$1"; touch ${root}/labelled; fi >>${log}`,
    );
    const prepare = (): string[] => {
      fs.writeFileSync(log, "");
      run("prepare");
      return fs.readFileSync(log, "utf8").split("\n").filter(Boolean);
    };
    fs.mkdirSync(join(spool, "lost+found"));
    tool("selinuxenabled", "exit 0");
    assert.deepEqual(prepare(), ["1 below", spool, "check", "5 below", spool]);
    assert.deepEqual(prepare(), []);
    fs.rmSync(join(root, "labelled"));
    tool("selinuxenabled", "exit 1");
    assert.deepEqual(prepare(), []);
    // Postfix may work without the labels, for example in permissive mode.
    tool("selinuxenabled", "exit 0");
    write(join(root, "broken"), "", 0o644);
    assert.deepEqual(prepare(), []);
  });

  test("creates the folders that were found if another one could not be searched", (t) => {
    const { root, spool, own, write, run } = node(t);
    fs.mkdirSync(join(own, "opendkim"));
    write(join(root, "bin/find"), '#!/bin/sh\n/usr/bin/find "$@"\nexit 1\n', 0o755);
    run("folders");
    assert.deepEqual(fs.readdirSync(spool), ["opendkim"]);
  });

  test("moves complete messages into the spool, and keeps those on hold on hold", (t) => {
    const { spool, own, write, run, textsIn } = node(t);
    write(join(spool, "maildrop/A1"), "already there", 0o744);
    fs.mkdirSync(join(spool, "hold"));
    write(join(own, "maildrop/A1"), "from cron", 0o744);
    write(join(own, "maildrop/A2"), "unfinished", 0o644);
    write(join(own, "deferred/B/B1"), "deferred", 0o700);
    write(join(own, "hold/C1"), "held", 0o700);
    run("mail");
    assert.deepEqual(textsIn(join(spool, "maildrop")), ["already there", "deferred", "from cron"]);
    assert.deepEqual(textsIn(join(spool, "hold")), ["held"]);
    const left = ["maildrop", "deferred/B", "hold"].flatMap((folder) => textsIn(join(own, folder)));
    assert.deepEqual(left, ["unfinished"]);
  });

  test("leaves a file whose name Postfix would not give, and what a part of that name spells", (t) => {
    const { spool, own, write, run, textsIn } = node(t);
    fs.mkdirSync(join(spool, "maildrop"));
    write(join(spool, "marker"), "marker", 0o644);
    write(join(own, "maildrop/A1"), "from cron", 0o644);
    write(join(own, "maildrop/A1\nmarker"), "odd", 0o744);
    write(join(own, "deferred/B/B1"), "deferred", 0o700);
    run("mail");
    assert.deepEqual(fs.readdirSync(spool).sort(), ["maildrop", "marker"]);
    assert.deepEqual(textsIn(join(spool, "maildrop")), ["deferred"]);
    assert.deepEqual(textsIn(join(own, "maildrop")), ["from cron", "odd"]);
  });

  for (const replaced of ["deferred/B", "deferred/B/B1"])
    test(`follows no link that takes the place of ${replaced} after the search`, (t) => {
      const { root, spool, own, write, run, textsIn } = node(t);
      fs.mkdirSync(join(spool, "maildrop"));
      write(join(own, "deferred/B/B1"), "deferred", 0o700);
      write(join(root, "outside/deferred/B/B1"), "marker", 0o700);
      // The script asks systemd between the search and the copy.
      const swap = `rm -r ${own}/${replaced}; ln -s ${root}/outside/${replaced} ${own}/${replaced}`;
      write(join(root, "bin/systemctl"), `#!/bin/sh\n${swap}\nexit 3\n`, 0o755);
      assert.throws(() => run("mail"), new RegExp(`A link has taken the place of ${replaced} in`));
      assert.deepEqual(textsIn(join(root, "outside/deferred/B")), ["marker"]);
      assert.deepEqual(fs.readdirSync(spool, { recursive: true }), ["maildrop"]);
    });

  test("creates no folder behind a link in the spool", (t) => {
    const { root, spool, own, run } = node(t);
    fs.mkdirSync(join(own, "linked/inner"), { recursive: true, mode: 0o755 });
    fs.mkdirSync(join(root, "outside"));
    fs.symlinkSync(join(root, "outside"), join(spool, "linked"));
    run("folders");
    assert.deepEqual(fs.readdirSync(join(root, "outside")), []);
  });

  test("hides the copy of a message from other users", (t) => {
    const { root, spool, own, write, run } = node(t);
    fs.mkdirSync(join(spool, "maildrop"));
    write(join(own, "maildrop/A1"), "from cron", 0o744);
    write(join(root, "bin/sync"), `#!/bin/sh\n[ -d "$1" ] || stat -c %a "$(dirname "$1")" >${root}/mode\n`, 0o755);
    run("mail");
    assert.equal(fs.readFileSync(join(root, "mode"), "utf8"), "700\n");
  });

  test("moves nothing without the lock, and says so", (t) => {
    const { root, own, write, run, textsIn } = node(t);
    write(join(own, "maildrop/A1"), "from cron", 0o744);
    write(join(root, "bin/flock"), "#!/bin/sh\nexit 1\n", 0o755);
    assert.throws(
      () => run("mail"),
      /: Command failed[^]*\nAnother process has been working on the spool at \/.* for 50 s/,
    );
    assert.deepEqual(textsIn(join(own, "maildrop")), ["from cron"]);
  });

  test("keeps a message that the spool does not take", (t) => {
    const { own, write, run, textsIn } = node(t);
    write(join(own, "maildrop/A1"), "from cron", 0o744);
    assert.throws(() => run("mail"), /mv: /);
    assert.deepEqual(textsIn(join(own, "maildrop")), ["from cron"]);
  });
});
