import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { labDown, suites } from "../../lab";
import { ensureBase } from "../../lab/base";
import { makeCgroups } from "../../lab/cgroups";
import { capture } from "../../lab/command";
import { enteringCgroups, machineName, mountRoot } from "../../lab/containers";
import { makeLabFolder } from "../../lab/folder";
import { installTools } from "../../lab/host";
import { cacheRoot } from "../../lab/paths";
import { testLabName } from "../../harness/cluster/labs";

const checkout = join(__dirname, "../..");
const log = (line: string): void => console.log(line);

/** Starts, resets and removes a lab. The check of the killed unit fails if two nodes share a cgroup. */
const lifecycleScript = (suite: string, unit: string): string => `
lab up --suite ${suite}
lab status
on node-01 crm_mon --one-shot
on node-02 sh -c 'kill -KILL $(cat /var/spool/postfix/pid/master.pid)'
until [ "$(on node-02 systemctl is-active ${unit})" = failed ]; do sleep 0.2; done
[ "$(on node-01 systemctl is-active ${unit})" = active ]
lab reset
lab down
[ ! -e /sys/fs/cgroup/pulumi-pacemaker-lab ]
[ -z "$(ip netns list)" ]
[ ! -e "$PACEMAKER_LAB_STATE/pulumi-pacemaker-lab" ]
`;

const lifecycles = suites.map((suite) => lifecycleScript(suite, suite === "bookworm" ? "postfix@-" : "postfix"));

const script = `set -eux -o pipefail
lab() { npm run --silent lab -- "$@" --name inner; }
on() { node=$1; shift; npm run --silent lab -- exec "$node" --name inner -- "$@"; }
[ "$(cat /proc/1/comm)" = systemd ]
[ "$(stat --file-system --format=%T /sys/fs/cgroup)" = cgroup2fs ]
${lifecycles.join("")}`;

const service = (folder: string): string => `[Unit]
SuccessAction=exit-force
FailureAction=exit-force
FailureActionExitStatus=1
[Service]
Type=oneshot
TimeoutStartSec=4min
WorkingDirectory=${checkout}
Environment="PATH=${process.env.PATH}" PACEMAKER_LAB_CACHE=${cacheRoot()} PACEMAKER_LAB_STATE=${folder}
ExecStart=/bin/bash ${folder}/script
StandardOutput=file:${folder}/log
StandardError=inherit
`;

/**
 * Most hosts have systemd as PID 1 and only cgroup v2, but this one may not. This boots such a system in a container,
 * on an overlay of the host's root and with a private network. It is set up like a lab's node, so `labDown` removes it.
 *
 * @returns the exit code and the output of the service
 */
async function bootHostOverlay(name: string): Promise<{ code: number; output: string }> {
  const folder = makeLabFolder(name);
  const node = "host";
  const root = await mountRoot(name, node, "/");
  writeFileSync(join(folder, "script"), script);
  const units = join(root, "etc/systemd/system");
  mkdirSync(units, { recursive: true });
  writeFileSync(join(units, "trial.service"), service(folder));
  keepTemporaryFiles(root);
  const { code, stdout, stderr } = await capture(
    enteringCgroups(makeCgroups(name, node), [
      "systemd-nspawn",
      "--quiet",
      "--boot",
      "--register=no",
      "--keep-unit",
      `--machine=${machineName(name, node)}`,
      `--directory=${root}`,
      "--private-network",
      "--capability=all",
      // The upper layer of an overlay cannot be on another overlay.
      `--bind=${folder}`,
      "--resolv-conf=off",
      "--timezone=off",
      "--link-journal=no",
      "--console=read-only",
      "systemd.unit=trial.service",
    ]),
    {
      env: { ...process.env, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1", SYSTEMD_NSPAWN_TMPFS_TMP: "0" },
      timeoutMs: 6 * 60_000,
    },
  );
  const logFile = join(folder, "log");
  const printed = existsSync(logFile) ? readFileSync(logFile, "utf8") : "";
  const output = [printed, stdout, stderr].map((text) => text.slice(-5000));
  return { code, output: output.join("\n") };
}

/** Keeps the boot from emptying /tmp, which may contain the checkout. */
function keepTemporaryFiles(root: string): void {
  const folder = join(root, "etc/tmpfiles.d");
  mkdirSync(folder, { recursive: true });
  // An empty file overrides that of the distribution.
  writeFileSync(join(folder, "tmp.conf"), "");
}

test("the lab works on a machine with systemd and unified cgroups only", { timeout: 12 * 60_000 }, async () => {
  await installTools(log);
  for (const suite of suites) await ensureBase(suite, log);
  const name = testLabName("host");
  await labDown(name);
  try {
    const { code, output } = await bootHostOverlay(name);
    assert.equal(code, 0, output);
  } finally {
    await labDown(name);
  }
});
