import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { endFaultScript, injectFaultScript, revertFaultCommand } from "../../../provider/src/cli/drill/fault";

/** Creates a directory of shell scripts that stand in for a node's tools. */
function newTools(t: test.TestContext, tools: Readonly<Record<string, string>>): string {
  const bin = mkdtempSync(join(tmpdir(), "pacemaker-fault-"));
  t.after(() => rmSync(bin, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(tools))
    writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  return bin;
}

/** Returns the systemctl calls that revert stop-node when corosync-cmapctl prints `settings`. */
function started(t: test.TestContext, settings: string): string[] {
  const bin = newTools(t, { systemctl: `echo "$*"`, "corosync-cmapctl": `echo '${settings}'` });
  const text = revertFaultCommand("stop-node", { node: "node-01" });
  const { stdout, status } = spawnSync("/bin/sh", ["-ec", text], {
    env: { PATH: `${bin}:${process.env.PATH ?? ""}` },
    encoding: "utf8",
  });
  assert.equal(status, 0);
  return stdout.trim().split("\n");
}

test("reverting stop-node starts corosync-qdevice only if a quorum device is configured", (t) => {
  const [corosync, device, pacemaker] = [
    "start corosync.service",
    "start corosync-qdevice.service",
    "start pacemaker.service",
  ];
  assert.deepEqual(started(t, "quorum.device.model (str) = net"), [corosync, device, pacemaker]);
  assert.deepEqual(started(t, "quorum.provider (str) = corosync_votequorum"), [corosync, pacemaker]);
});

test("reverting a kill cleans up a group member with --force, so that the other members keep their failures", () => {
  const place = { node: "node-01", service: "web", unit: "nginx", isMember: true };
  assert.match(revertFaultCommand("kill", place), / crm_resource --cleanup --resource web --node node-01 --force\)$/);
});

test("reverting a kill or a hang cleans nothing up while the unit still starts or stops", (t) => {
  for (const kind of ["kill", "hang"] as const) {
    const cleansUp = (state: string): boolean => {
      const bin = newTools(t, {
        systemctl: `echo ActiveState=${state}`,
        crm_resource: `echo "$1"; [ "$1" != --wait ]`,
      });
      const text = revertFaultCommand(kind, { node: "node-01", unit: "postfix@-", service: "smtp" });
      const env = { PATH: `${bin}:${process.env.PATH ?? ""}` };
      const { stdout, status } = spawnSync("/bin/sh", ["-ec", text], { env, encoding: "utf8" });
      assert.equal(status, 0);
      return stdout.includes("--cleanup");
    };
    assert.deepEqual(["deactivating", "activating", "failed", "active"].filter(cleansUp), ["failed", "active"]);
  }
});

test("reverting a hang sends SIGCONT, clears the ban, and clears the failure after the stop has ended", (t) => {
  // The unit may have been stopped already, and the wait may time out.
  const bin = newTools(t, {
    systemctl: `echo "systemctl $*"; exit 1`,
    attrd_updater: `echo "attrd_updater $*"`,
    crm_resource: `echo "crm_resource $*"; [ "$1" != --wait ]`,
  });
  const commands = (more: object): string[] => {
    const place = { node: "node-01", unit: "postfix@-", service: "smtp" };
    const text = revertFaultCommand("hang", { ...place, ...more });
    const env = { PATH: `${bin}:${process.env.PATH ?? ""}` };
    const { stdout, status } = spawnSync("/bin/sh", ["-ec", text], { env, encoding: "utf8" });
    assert.equal(status, 0);
    return stdout.trim().split("\n");
  };
  const [resume, lift, wait, cleanUp] = [
    "systemctl kill --signal=CONT postfix@-.service",
    "attrd_updater --name check --delete --node node-01",
    "crm_resource --wait --timeout 20s",
    "crm_resource --cleanup --resource smtp --node node-01",
  ];
  assert.deepEqual(commands({}), [resume, wait, cleanUp]);
  assert.deepEqual(commands({ healthCheck: { id: "check" } }), [resume, lift, wait, cleanUp]);
});

test("no fault outlives its drill, even if the inject script runs during or after the end script", (t) => {
  const bin = newTools(t, {
    systemctl: "exit 0",
    crm_attribute: `echo "$*" >>"$(dirname "$0")/log"`,
    // The delay is long enough for the end script to run in between if the lock did not prevent it.
    "systemd-run": `touch "$(dirname "$0")/watched"; sleep 0.5`,
  });
  const place = { node: "node-01" };
  const scripts = {
    make: injectFaultScript("standby", place, "drill-1", 60),
    end: endFaultScript("standby", place, "drill-1"),
    next: injectFaultScript("standby", place, "drill-2", 60),
  };
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(bin, name), text.replaceAll("/run/", `${bin}/`).replaceAll("/usr/sbin", bin));
  /** Runs the shell code, and returns all changes to the node's standby attribute so far. */
  const after = (text: string): string[] => {
    spawnSync("/bin/sh", ["-c", text], { cwd: bin, timeout: 20_000 });
    const lines = readFileSync(join(bin, "log"), "utf8").trim().split("\n");
    return lines.map((line) => (line.includes("--update") ? "on" : "off"));
  };
  const together = "sh ./make & until [ -e watched ]; do sleep 0.01; done; sh ./end; wait";
  assert.deepEqual(after(together), ["off", "on", "off"]);
  assert.deepEqual(after("sh ./make"), ["off", "on", "off"]);
  assert.deepEqual(after("sh ./next"), ["off", "on", "off", "off", "on"]);
});

for (const [tool, advice] of [
  ["apt-get", "run apt-get install nftables"],
  ["dnf", "run dnf install nftables"],
  ["zypper", "install the package nftables"],
] as const)
  test(`a cut on a node with ${tool} and without nft says: ${advice}`, (t) => {
    const lines = injectFaultScript("cut", { node: "node-01" }, "1", 60).split("\n");
    const check = lines.find((line) => line.includes("nft is not installed"))!;
    const env = { PATH: newTools(t, { [tool]: "" }) };
    const { stderr, status } = spawnSync("/bin/sh", ["-ec", check], { env, encoding: "utf8" });
    assert.deepEqual([status, stderr], [5, `nft is not installed: ${advice}\n`]);
  });
