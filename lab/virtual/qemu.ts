/** Runs a virtual machine under QEMU's software emulation, in the node's cgroups and the bridge's namespace. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";

import { allProcesses, makeCgroups, unifiedCgroup } from "../cgroups";
import { run } from "../command";
import { enteringCgroups } from "../containers";
import { inNamespace } from "../network";
import { namespaceOf, type NodePlan } from "../plan";
import { waitUntil } from "../wait";
import { virtualPaths } from "./paths";

const kernelOptions: readonly string[] = [
  ...["root=/dev/vda", "rw", "net.ifnames=0", "console=ttyS0", "loglevel=5"],
  // These save time on an emulated processor.
  ...["mitigations=off", "init_on_alloc=0", "cryptomgr.notests", "systemd.show_status=error"],
  // With the same addresses in each process, QEMU reuses the code that it has translated.
  "norandmaps",
  // The machine has no such drives, and the base lacks the SCSI modules that the ATA drivers need.
  "modprobe.blacklist=ata_piix,ata_generic,floppy",
  // On a busy host the kernel's test of its timer can fail, and the kernel would panic.
  "no_timer_check",
  // The last lines of the journal do not reach the disk before a reset.
  ...["systemd.journald.forward_to_console=1", "systemd.journald.max_level_console=warning"],
];

/** In a list of QEMU's options, a comma that belongs to a value is doubled. */
const escaped = (path: string): string => path.replaceAll(",", ",,");

function macAddress({ address }: NodePlan): string {
  const bytes = address.split(".").map((byte) => Number(byte).toString(16).padStart(2, "0"));
  return ["02", "00", ...bytes].join(":");
}

export function qemuArgv(lab: string, node: NodePlan): string[] {
  const { root, console, systemDisk, blankDisk } = virtualPaths(lab, node.name);
  // What the guest has written is in the host's cache, which survives the end of QEMU.
  const drive = (file: string): string[] => ["-drive", `file=${escaped(file)},format=raw,if=virtio,cache=unsafe`];
  return [
    // Without -nodefaults, QEMU could add a network card that reaches the host's network.
    ...["qemu-system-x86_64", "-nodefaults", "-no-user-config", "-display", "none", "-accel", "tcg", "-m", "1500"],
    ...["-kernel", join(root, "vmlinuz"), "-initrd", join(root, "initrd.img"), "-append", kernelOptions.join(" ")],
    ...drive(systemDisk),
    ...drive(blankDisk),
    ...["-netdev", `tap,id=lab,ifname=${node.name},script=no,downscript=no`],
    ...["-device", `virtio-net-pci,netdev=lab,mac=${macAddress(node)},romfile=`],
    ...["-device", "virtio-rng-pci", "-device", "i6300esb", "-action", "watchdog=reset"],
    ...["-chardev", `file,id=console,path=${escaped(console)},append=on`, "-serial", "chardev:console"],
    ...["-qmp", "stdio"],
  ];
}

export function isPoweredOn(lab: string, node: string): boolean {
  return allProcesses(unifiedCgroup(lab, node)).length > 0;
}

/** Starts QEMU and returns. It outlives this process, and ends with the node's cgroup, as a container does. */
export async function powerOn(lab: string, node: NodePlan): Promise<void> {
  const paths = virtualPaths(lab, node.name);
  if (!existsSync(paths.commands)) await run(["mkfifo", paths.commands]);
  // QEMU reports events from this command until its input ends. A pipe that is also open for writing never ends.
  const commands = openSync(paths.commands, "r+");
  writeSync(commands, `${JSON.stringify({ execute: "qmp_capabilities" })}\n`);
  const stdio = [commands, openSync(paths.events, "a", 0o600), openSync(paths.console, "a", 0o600)];
  try {
    const argv = inNamespace(namespaceOf(lab), qemuArgv(lab, node));
    const [program = "", ...args] = enteringCgroups(makeCgroups(lab, node.name), argv);
    const child = spawn(program, args, { detached: true, stdio });
    await once(child, "spawn");
    child.unref();
    await waitUntil(
      `QEMU to start for ${node.name}`,
      async () => (isPoweredOn(lab, node.name) ? undefined : `it does not run; see ${paths.console}`),
      { timeoutMs: 30_000, intervalMs: 20 },
    );
  } finally {
    for (const descriptor of stdio) closeSync(descriptor);
  }
}
