/** Gives a container a file system of its own for the folders of Pacemaker and Postfix, which a test may freeze. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { leaderOf } from "../../lab/cgroups";
import { run } from "../../lab/command";
import { onNode } from "../cluster";

const mountPoint = "/mnt/disk";
const folders = "/var/lib/pacemaker /var/log/pacemaker /var/spool/postfix";

/** Nothing may use the folders yet. The file system ends with the container. */
export async function addDisk(lab: Lab, node: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-disk-"));
  const image = join(folder, "image");
  await run(["mkfs.ext4", "-q", image, "512M"]);
  const device = (await run(["losetup", "--find", "--show", image])).trim();
  try {
    const minor = /\d+$/.exec(device)![0];
    const mount = `mknod /dev/disk-of-test b 7 ${minor}; mkdir -p ${mountPoint}; mount /dev/disk-of-test ${mountPoint}`;
    await run(["nsenter", "--target", String(leaderOf(lab.name, node)), "--mount", "--pid", "sh", "-ec", mount]);
  } finally {
    // The kernel keeps the device for as long as it is mounted.
    await run(["losetup", "--detach", device]);
    rmSync(folder, { recursive: true });
  }
  const move = `for one in ${folders}; do cp -a --parents $one ${mountPoint}; mount --bind ${mountPoint}$one $one; done`;
  await onNode(lab, node, "sh", "-ec", `systemctl stop 'postfix*' pacemaker; ${move}`);
}

/** Freezes or thaws the file system, as a backup does. */
export async function setDiskFrozen(lab: Lab, node: string, isFrozen: boolean): Promise<void> {
  await onNode(lab, node, "fsfreeze", isFrozen ? "--freeze" : "--unfreeze", mountPoint);
}
