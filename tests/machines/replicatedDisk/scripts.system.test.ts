/** The two scripts of a ReplicatedDisk. Files stand in for the disk and for /proc/drbd, and stubs for DRBD and Pacemaker. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { eventually } from "../../../harness/cluster/wait";
import { fenceHandlerText } from "../../../provider/src/machines/replicatedDisk/apply";
import { contentOf, diskMark, parseReplicaFacts } from "../../../provider/src/pacemaker/model/drbd/facts";
import { procLines, superblock } from "./support";

function sandbox(t: TestContext, script: string, stubs: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), "drbd-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = (name: string) => join(folder, name);
  for (const [name, text] of Object.entries(stubs)) writeFileSync(path(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const file = join(__dirname, "../../../provider/src/machines/replicatedDisk", script);
  const source = (script === "fence.sh" ? fenceHandlerText() : readFileSync(file, "utf8"))
    .replace(/\/proc\/drbd/g, path("proc"))
    .replace(/\/etc\/drbd\.d|\/etc\/corosync|\/var\/lib\/drbd|\/run(?=\/)/g, folder)
    .replace("[ -b ", "[ -f ")
    .replaceAll(" iflag=direct", "");
  const env = { PATH: `${folder}:${process.env.PATH}`, DRBD_RESOURCE: "data", DRBD_MINOR: "7788" };
  return {
    path,
    read: (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : undefined),
    run: (args: string[], input = "") =>
      spawnSync("/bin/sh", ["-c", source, "sh", ...args], {
        cwd: folder,
        env,
        input,
        encoding: "utf8",
        timeout: 60_000,
      }),
  };
}

describe("replica.sh", () => {
  const size = 16 * 1024 * 1024;

  function node(t: TestContext, stubs: Record<string, string> = {}) {
    const here = sandbox(t, "replica.sh", {
      blockdev: 'stat -c %s "$2"',
      drbdmeta: 'echo "$*" >>written',
      drbdadm: "",
      "corosync-cfgtool": "",
      ...stubs,
    });
    const disk = here.path("disk");
    writeFileSync(disk, "");
    truncateSync(disk, size);
    const act = (action: string, args: string[] = [], input = "") =>
      here.run([action, "data", "7788", disk, ...args], input);
    const facts = () => parseReplicaFacts(act("inspect").stdout);
    const format = () => execFileSync("/sbin/mkfs.ext4", ["-q", "-F", disk, "8M"]);
    return { ...here, disk, act, facts, format };
  }

  test("tells a blank disk from a file system, and from our replica", (t) => {
    const { act, disk, facts, format } = node(t);
    assert.equal(contentOf("data", facts().disk!), "blank");
    format();
    assert.equal(contentOf("data", facts().disk!), "foreign");
    const image = readFileSync(disk);
    image.write(superblock(diskMark("data", "replica")), size - 4096, "hex");
    writeFileSync(disk, image);
    assert.equal(contentOf("data", facts().disk!), "replica");
    truncateSync(disk, 2 * size);
    const grown = parseReplicaFacts(act("inspect", [String(size)]).stdout).disk!;
    assert.deepEqual([contentOf("data", grown), grown.formerBytes], ["replica", size]);
  });

  test("a single byte in the first MiB is not blank", (t) => {
    const { disk, facts } = node(t);
    writeFileSync(disk, Buffer.alloc(size).fill(1, 2 ** 20 - 1, 2 ** 20));
    assert.equal(contentOf("data", facts().disk!), "foreign");
  });

  test("reports a disk that cannot be searched or read, and does not write to it", (t) => {
    for (const tool of ["wipefs", "dd"]) {
      const { act, facts, read } = node(t, { [tool]: "exit 1" });
      assert.deepEqual(
        [facts().isUnreadable, act("claim", ["", "mark"]).status, read("written")],
        [true, 1, undefined],
      );
    }
  });

  test("writes metadata only if the disk is still as it was inspected", (t) => {
    const { act, facts, format, read } = node(t);
    const blank = facts().disk!.text;
    assert.equal(act("claim", [blank, "mark"]).status, 0);
    const written = read("written");
    assert.match(written!, /create-md\n.* write-dev-uuid mark\n$/);
    assert.doesNotMatch(written!, /--force/);
    format();
    assert.match(act("claim", [blank, "mark"]).stderr, /has changed since it was inspected/);
    assert.equal(read("written"), written);
  });

  test("puts in a secret that depends on corosync's key, and never prints it", (t) => {
    const input = ["secret @SECRET@;", "handler"].map((text) => `${Buffer.from(text).toString("base64")}\n`).join("");
    const installed = ["one key", "one key", "another"].map((key) => {
      const { act, facts, path, read } = node(t);
      writeFileSync(path("authkey"), key);
      assert.equal(act("configure", [], input).status, 0);
      assert.deepEqual([facts().config, facts().handler], ["secret @SECRET@;", "handler"]);
      return read("pulumi-pacemaker-data.res")!;
    });
    assert.match(installed[0]!, /^secret [0-9a-f]{48};$/);
    assert.deepEqual([installed[1] === installed[0], installed[2] === installed[0]], [true, false]);
  });

  test("leaves no configuration that drbdadm rejects", (t) => {
    const { act, read } = node(t, { drbdadm: "exit 10" });
    assert.deepEqual([act("configure", [], "eA==\neA==\n").status, read("pulumi-pacemaker-data.res")], [1, undefined]);
  });

  test("keeps the configuration of a resource that is up", (t) => {
    const { act, path, read } = node(t);
    act("configure", [], "eA==\neA==\n");
    writeFileSync(path("proc"), procLines("cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate"));
    assert.deepEqual([act("remove").status, read("pulumi-pacemaker-data.res")], [1, "x"]);
    writeFileSync(path("proc"), "7788: cs:Unconfigured");
    assert.deepEqual([act("remove").status, read("pulumi-pacemaker-data.res")], [0, undefined]);
  });
});

describe("fence.sh", () => {
  const lost = "cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown";
  const inStep = "cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate";
  const view = (quorum: boolean, online: boolean, unclean: boolean) =>
    `<current_dc with_quorum="${quorum}"/>\n<node name="n1" online="true" unclean="false"/>\n` +
    `<node name="n2" online="${online}" pending="false" unclean="${unclean}"/>\n`;
  const off = view(true, false, false);

  /** The handler's first pause ends it with the signal TERM, unless the test says what happens in it. */
  function node(t: TestContext, state: string, status: string, stubs: Record<string, string> = {}) {
    const here = sandbox(t, "fence.sh", {
      crm_mon: "cat status",
      crmadmin: "",
      logger: "",
      sleep: 'kill "$PPID"',
      setsid: "",
      drbdadm: 'echo "$*" >>called',
      cibadmin: `case "$*" in
        *drbd_resource*) echo '<clone id="data-clone"/>' ;;
        --create*) echo "$5" >ban ;;
        --delete*) rm ban ;;
        *"@value='n1'"*) grep -q 'value="n1"' ban ;;
        *) test -f ban ;;
        esac`,
      ...stubs,
    });
    writeFileSync(here.path("proc"), procLines(state));
    writeFileSync(here.path("status"), status);
    const act = (action = "fence") => {
      const { status, signal } = here.run([action, "n1", "n2"]);
      return [signal ? "waits" : status, here.read("ban") === undefined ? "no ban" : "ban"];
    };
    return { ...here, act };
  }

  test("bans the other nodes once the peer is off, or if it answers", (t) => {
    for (const status of [off, view(true, true, false)]) {
      const { act, read } = node(t, lost, status);
      assert.deepEqual(act(), [4, "ban"]);
      assert.match(
        read("ban")!,
        /rsc="data-clone">\s*<rule [^>]*role="Promoted" score="-INFINITY">[^]*"ne" value="n1"/,
      );
    }
  });

  test("holds the writes back while the peer could still be promoted", (t) => {
    const cases = [
      node(t, lost, view(true, false, true)),
      node(t, lost, view(false, false, false)),
      node(t, lost, view(true, true, false), { crmadmin: "exit 124" }),
      node(t, lost, off, { crm_mon: "exit 102" }),
    ];
    for (const { act } of cases) assert.deepEqual(act(), ["waits", "no ban"]);
  });

  test("goes on when the peer has been fenced", (t) => {
    const { act, path } = node(t, lost, view(true, false, true), { sleep: "cp later status" });
    writeFileSync(path("later"), off);
    assert.deepEqual(act(), [4, "ban"]);
  });

  test("refuses to promote a node that the other one has banned, or whose disk is not up to date", (t) => {
    const banned = node(t, lost.replace("Primary", "Secondary"), off);
    writeFileSync(banned.path("ban"), 'value="n2"');
    assert.deepEqual([banned.act(), banned.read("ban")], [[1, "ban"], 'value="n2"']);
    assert.deepEqual(node(t, lost.replace("UpToDate", "Consistent"), off).act(), [5, "no ban"]);
  });

  test("writes that are still held back after the handler has ended go on, once the ban is placed", (t) => {
    const { act, path, read } = node(t, lost, off, { sleep: "" });
    assert.deepEqual([act("resume"), read("called")], [[0, "no ban"], undefined]);
    writeFileSync(path("proc"), procLines(lost).replace("C r", "C s"));
    assert.deepEqual([act("resume"), read("called")], [[0, "ban"], "resume-io data\n"]);
  });

  /** The first waits for the lock reach their limit. A wait without a limit ends the handler with the signal TERM. */
  const busyLock = (waits: number) => ({
    flock: `[ "$1" = --wait ] || kill "$PPID"; echo >>waits; [ "$(wc -l <waits)" -gt ${waits} ]`,
    logger: 'echo "$*" >>logged',
    sleep: "",
  });
  const frozen = procLines(lost).replace("C r", "C s");

  test("without the lock, it fails and so keeps the writes held back, and leaves a process that goes on", async (t) => {
    const { act, read } = node(t, lost, off, { ...busyLock(1), setsid: 'echo "$3" >left' });
    assert.deepEqual([act(), read("called")], [[1, "no ban"], undefined]);
    assert.match(read("logged")!, /daemon\.err .*Another fence handler has not ended within 60 s/);
    assert.equal(await eventually("the process", () => read("left") || undefined), "resume\n");
  });

  test("that process waits again only while the writes are held back, and bans before it lets them go on", (t) => {
    const held = node(t, lost, off, busyLock(2));
    writeFileSync(held.path("proc"), frozen);
    assert.deepEqual([held.act("resume"), held.read("called")], [[0, "ban"], "resume-io data\n"]);
    const running = node(t, inStep, off, busyLock(2));
    assert.deepEqual([running.act("resume"), running.read("waits")], [[0, "no ban"], "\n"]);
  });

  test("a node whose disk has failed disconnects, but not while it is the active one", (t) => {
    const calls = ["Secondary/Primary", "Primary/Secondary"].map((roles) => {
      const { act, read } = node(t, `cs:Connected ro:${roles} ds:Diskless/UpToDate`, off);
      act("leave");
      return read("called");
    });
    assert.deepEqual(calls, ["disconnect --force data\n", undefined]);
  });

  test("the ban is lifted only when both replicas are up to date", (t) => {
    const { act, path } = node(t, lost, off);
    act();
    for (const [state, expected] of [
      [lost, "ban"],
      ["cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent", "ban"],
      [inStep, "no ban"],
    ] as const) {
      writeFileSync(path("proc"), procLines(state));
      assert.deepEqual(act("unfence"), [0, expected], state);
    }
  });
});
