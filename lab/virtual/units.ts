/** Adapts the systemd units in a virtual machine's root folder, before its disk is made. */

import { rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { networkPrefix, nodeInterface, type NodePlan } from "../plan";

/** The Cluster resource enables pcsd when it needs it, and nothing uses logd. */
const notAtBoot: readonly string[] = ["pcsd.service", "pcsd-ruby.service", "logd.service"];

/** A container gets its address from outside, but a virtual machine has to set its own. */
function addressUnit({ address }: NodePlan): string {
  return [
    "[Unit]",
    "Description=The address in the lab's network",
    "Wants=network.target",
    "Before=network.target network-online.target",
    "",
    "[Service]",
    "Type=oneshot",
    "RemainAfterExit=yes",
    `ExecStart=/bin/ip link set vec0 name ${nodeInterface}`,
    `ExecStart=/bin/ip address replace ${address}/${networkPrefix} dev ${nodeInterface}`,
    `ExecStart=/bin/ip link set ${nodeInterface} up`,
    "",
  ].join("\n");
}

export function writeUnits(root: string, node: NodePlan): void {
  const systemd = join(root, "etc/systemd");
  const atBoot = join(systemd, "system/multi-user.target.wants");
  writeFileSync(join(systemd, "system/lab-address.service"), addressUnit(node), { mode: 0o644 });
  symlinkSync("../lab-address.service", join(atBoot, "lab-address.service"));
  for (const unit of notAtBoot) rmSync(join(atBoot, unit), { force: true });
  // Without this file, each login by ssh writes an error to the console.
  writeFileSync(join(root, "etc/default/locale"), "", { mode: 0o644 });
}
