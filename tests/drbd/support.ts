/** What nodes print about their replica, for tests without DRBD. */
import { diskMark } from "../../provider/src/model/drbd/facts";

export const spec = { name: "data", disk: "/dev/vdb", port: 7788 };

/** The start of DRBD's superblock with this device UUID. */
export const superblock = (mark: string, magic = "8374026b") => `${"0".repeat(80)}${mark}${"0".repeat(24)}${magic}`;

export const procLines = (states: string, oos = 0) =>
  `7788: ${states} C r-----    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:${oos}`;

export const disks = {
  blank: `superblock ${"0".repeat(128)}`,
  replica: `superblock ${superblock(diskMark("data", "replica"))}\nsignature drbd\nsignature ext4`,
  unfinished: `superblock ${superblock(diskMark("data", "unfinished"))}\nsignature drbd\nsignature ext4`,
};

/** A replica that DRBD runs in this state. */
export const running = (states: string) => `state ${procLines(states)}\n${disks.replica}\nholder drbd7788`;

/** The output of `replica.sh inspect`. The first of two lines with one name counts, so `lines` override the usual ones. */
export function inspected(node: string, lines: string): string {
  return `${lines}\nhost-name ${node}\naddress 192.0.2.1${node.at(-1)}\nmodule 8.4.11\ntools yes\nbytes 268435456\n`;
}
