/** Runs a virtual machine under User-mode Linux, in the node's cgroups and the bridge's namespace. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, openSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { allProcesses, makeCgroups, unifiedCgroup } from "../cgroups";
import { enteringCgroups } from "../containers";
import { inNamespace } from "../network";
import { kernelUser, namespaceOf, type NodePlan } from "../plan";
import { waitUntil } from "../wait";
import { kernelFolder } from "./kernel";
import { virtualPaths } from "./paths";

function macAddress({ address }: NodePlan): string {
  const bytes = address.split(".").map((byte) => Number(byte).toString(16).padStart(2, "0"));
  return ["02", "00", ...bytes].join(":");
}

export function kernelArguments(lab: string, node: NodePlan): string[] {
  const { systemDisk, secondDisk } = virtualPaths(lab, node.name);
  return [
    "mem=1200M",
    "seccomp=auto",
    `ubd0=/mnt/${basename(systemDisk)}`,
    `ubd1=/mnt/${basename(secondDisk)}`,
    "root=/dev/ubda",
    // Debian 12's resize2fs opens a mounted block device for writing. The lab's kernel is built without
    // CONFIG_BLK_DEV_WRITE_MOUNTED, and would refuse that.
    "bdev_allow_write_mounted=1",
    "rw",
    // Without gro, TCP stalls.
    `vec0:transport=tap,ifname=${node.name},gro=1,mac=${macAddress(node)}`,
    "net.ifnames=0",
    "con=null",
    "ssl=null",
    "con0=null,fd:1",
    // This level shows each change of DRBD's state.
    "loglevel=7",
    "systemd.show_status=error",
    // The last lines of the journal do not reach the disk before a reset.
    "systemd.journald.forward_to_console=1",
    "systemd.journald.max_level_console=warning",
    // These free /dev/watchdog for softdog, let sbd stop it, and allow sbd its real-time priority.
    "initcall_blacklist=harddog_miscdev_init",
    "softdog.nowayout=0",
    "rt_group_sched=0",
  ];
}

/** Each system call of a guest switches between two processes of the host, which is faster on one processor. */
function processorOf({ address }: NodePlan): string {
  const [, list = "0"] = /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
  const allowed = list.split(",").flatMap((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
  return String(allowed[Number(address.split(".").at(-1)) % allowed.length]);
}

export function isPoweredOn(lab: string, node: string): boolean {
  return allProcesses(unifiedCgroup(lab, node)).length > 0;
}

/** Starts the kernel and returns. It outlives this process, and ends with the node's cgroup, as a container does. */
export async function powerOn(lab: string, node: NodePlan): Promise<void> {
  const paths = virtualPaths(lab, node.name);
  appendFileSync(paths.resets, "");
  const console = openSync(paths.console, "a", 0o600);
  try {
    const script = [join(__dirname, "machine.sh"), kernelFolder(), paths.disks, paths.resets, String(kernelUser)];
    const argv = inNamespace(namespaceOf(lab), [
      "taskset",
      "--cpu-list",
      processorOf(node),
      "unshare",
      "--mount",
      "sh",
      ...script,
      ...kernelArguments(lab, node),
    ]);
    const [program = "", ...args] = enteringCgroups(makeCgroups(lab, node.name), argv);
    const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };
    const child = spawn(program, args, { detached: true, stdio: ["ignore", console, console], env });
    await once(child, "spawn");
    child.unref();
    await waitUntil(
      `the kernel of ${node.name} to start`,
      async () => (isPoweredOn(lab, node.name) ? undefined : `it does not run; see ${paths.console}`),
      { timeoutMs: 30_000, intervalMs: 20 },
    );
  } finally {
    closeSync(console);
  }
}
