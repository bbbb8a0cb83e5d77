/** How node.sh starts units. Shell functions stand in for systemd's tools, so nothing is started. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const script = readFileSync(join(__dirname, "../../../provider/src/machines/setup/node.sh"), "utf8");

function start(systemctl: string) {
  const stubs = `systemctl() { case $1 in ${systemctl} esac; }; journalctl() { echo "the log of $7"; }`;
  const { status, stderr } = spawnSync("/bin/sh", ["-c", `${stubs}\n${script}`, "sh", "start", "corosync"]);
  return { status, stderr: String(stderr) };
}

test("a failed start names sbd if that is enabled and does not run", () => {
  assert.deepEqual(start("start | is-active) false ;;"), {
    status: 1,
    stderr: "the log of corosync\nsbd does not run. Its log ends with:\nthe log of sbd\n",
  });
  assert.deepEqual(start("*) false ;;"), { status: 1, stderr: "the log of corosync\n" });
});

test("a unit starts although earlier failures have used up its limit", () => {
  assert.deepEqual(start('reset-failed) cleared=$2 ;; start) [ "${cleared:-}" = "$2" ] ;;'), { status: 0, stderr: "" });
});
