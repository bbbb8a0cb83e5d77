import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";

import {
  aptInstall,
  hasAdminRights,
  labObstacles,
  obstaclesMessage,
  untilUnlocked,
  type Machine,
} from "../../lab/host";

const good: Machine = {
  platform: "linux",
  uid: 0,
  has: () => true,
  exists: () => true,
  filesystems: () => "nodev\tsysfs\nnodev\toverlay\n",
  isPrivileged: () => true,
  unifiedCgroups: () => true,
  stateOnOverlay: () => false,
};

test("a suitable host has no obstacles", () => {
  assert.deepEqual(labObstacles(good), []);
});

test("a missing program that apt can install is not an obstacle", () => {
  const bare: Machine = { ...good, has: (program) => program === "apt-get" };
  assert.deepEqual(labObstacles(bare), []);
});

test("an unsupported system is the only obstacle that is reported for it", () => {
  assert.deepEqual(labObstacles({ ...good, platform: "darwin", uid: 501 }), ["it needs Linux, and this is darwin"]);
});

test("one message lists everything that is missing", () => {
  const poor: Machine = {
    platform: "linux",
    uid: 1000,
    has: (program) => !["mmdebstrap", "apt-get", "modprobe"].includes(program),
    exists: () => false,
    filesystems: () => "nodev\tsysfs\n",
    isPrivileged: () => true,
    unifiedCgroups: () => false,
    stateOnOverlay: () => false,
  };
  assert.equal(
    obstaclesMessage(labObstacles(poor)),
    `The lab cannot run on this machine:
  - it needs root, for containers and network namespaces (run it with sudo)
  - it needs mmdebstrap, and there is no apt-get to install them with
  - it needs overlayfs, which this kernel does not have
  - it needs network namespaces, which this kernel does not have
  - it needs a cgroup v2 hierarchy below /sys/fs/cgroup`,
  );
});

test("a machine that is a container itself learns what to set", () => {
  assert.match(labObstacles({ ...good, stateOnOverlay: () => true }).join(), /set PACEMAKER_LAB_STATE/);
});

test("a container without privileges is reported as an obstacle", () => {
  const [obstacle] = labObstacles({ ...good, isPrivileged: () => false });
  assert.match(obstacle!, /CAP_SYS_ADMIN/);
  assert.equal(hasAdminRights("CapEff:\t000001ffffffffff\n"), true);
  assert.equal(hasAdminRights("CapEff:\t00000000a80425fb\n"), false);
});

test("package lists that somebody else is fetching are waited for", async () => {
  const locked = new Error("E: Could not get lock /var/lib/apt/lists/lock.");
  let tries = 0;
  const work = () => (++tries < 3 ? Promise.reject(locked) : Promise.resolve(tries));
  const bounds = { longestMs: 60_000, pauseMs: 1 };
  assert.equal(await untilUnlocked(work, undefined, bounds), 3);
  const broken = () => Promise.reject(new Error("E: no such package"));
  await assert.rejects(untilUnlocked(broken, undefined, bounds), /no such/);
});

test("packages are installed though one of apt's sources is out of reach", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-apt-"));
  const path = process.env.PATH;
  t.after(() => {
    process.env.PATH = path;
    rmSync(folder, { recursive: true });
  });
  const apt = `#!/bin/sh
case "$*" in *update*) echo "E: no Release file" >&2; exit 100 ;; *missing*) exit 100 ;; esac
echo "$*" >>${folder}/done
`;
  writeFileSync(join(folder, "apt-get"), apt, { mode: 0o755 });
  process.env.PATH = `${folder}:${path}`;
  const logged: string[] = [];
  await aptInstall(["mmdebstrap"], (line) => logged.push(line));
  assert.match(readFileSync(join(folder, "done"), "utf8"), /install.*mmdeb/);
  assert.deepEqual(logged, [
    "continuing after an error: apt-get -o DPkg::Lock::Timeout=300 update ... ended with code 100: E: no Release file",
  ]);
  await assert.rejects(
    aptInstall(["missing"], () => undefined),
    /code 100/,
  );
});
