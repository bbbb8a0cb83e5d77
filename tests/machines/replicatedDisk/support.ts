/** What nodes print about their replica, for tests without DRBD. */
import { diskMark } from "../../../provider/src/pacemaker/model/drbd/facts";

export const spec = { name: "data", disk: "/dev/vdb", port: 7788 };

/** DRBD's flags, and its current, bitmap and two history identifiers. */
export const generations = {
  inStep: [0x11, 0xa0, 0, 0x90, 0x80],
  outdated: [0x01, 0xa0, 0, 0x90, 0x80],
  incomplete: [0x00, 0xa0, 0, 0x90, 0x80],
  ahead: [0x11, 0xb1, 0xa0, 0x90, 0x80],
  alsoAhead: [0x11, 0xc0, 0xa0, 0x90, 0x80],
  accepted: [0x31, 0xa0, 0, 0x90, 0x80],
};

const hex = (value: number, digits = 16) => value.toString(16).padStart(digits, "0");

/** The start of DRBD's superblock with this device UUID, on a disk of 256 MiB. */
export const superblock = (mark: string, magic = "8374026b", [flags, ...ids] = generations.inStep) =>
  `${[524200, ...ids].map((value) => hex(value)).join("")}${mark}${hex(0)}${hex(flags!, 8)}${magic}`;

/** What `drbdsetup get-gi` prints. */
export const generationLine = ([flags, ...ids]: number[]) =>
  [...ids.map((id) => hex(id).toUpperCase()), ...[1, 16, 2, 4, 8, 32, 64].map((bit) => (flags! & bit ? 1 : 0))].join(
    ":",
  );

export const replicaThatIs = (kind: keyof typeof generations) =>
  `superblock ${superblock(diskMark("data", "replica"), undefined, generations[kind])}\nsignature drbd\nsignature ext4`;

export const procLines = (states: string, oos = 0) =>
  `7788: ${states} C r-----    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:${oos}`;

export const disks = {
  blank: `superblock ${"0".repeat(128)}`,
  replica: replicaThatIs("inStep"),
  unfinished: `superblock ${superblock(diskMark("data", "unfinished"))}\nsignature drbd\nsignature ext4`,
};

/** A replica that DRBD runs in this state. */
export const running = (states: string, kind: keyof typeof generations = "inStep") =>
  `state ${procLines(states)}\n${replicaThatIs(kind)}\nholder drbd7788`;

/** The output of `replica.sh inspect`. The first of two lines with one name counts, so `lines` override the usual ones. */
export function inspected(node: string, lines: string): string {
  return `${lines}\nhost-name ${node}\naddress 192.0.2.1${node.at(-1)}\nmodule 8.4.11\ntools yes\nbytes 268435456\n`;
}
