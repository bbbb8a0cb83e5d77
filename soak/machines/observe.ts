/** Reads a virtual machine by ssh. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { execOnNode, type Lab } from "../../lab";
import type { CommandOptions } from "../../lab/command";
import { parseCrmMon } from "../../lab/health";
import { all, parseXml } from "../../tests/cluster/harness/xml";

export interface NodeState {
  readonly sbdUnit: string;
  readonly sbdProcesses: number;
  readonly votes: number;
  readonly online: readonly string[];
  readonly properties: Readonly<Record<string, string>>;
}

/** One moment on both clocks, in milliseconds. */
export interface ClockReading {
  readonly host: number;
  readonly uptime: number;
}

/** @throws if the program fails, or does not end within five minutes. */
export async function query(lab: Lab, node: string, argv: string[], options: CommandOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await execOnNode(lab, node, argv, { timeoutMs: 300_000, ...options });
  if (code !== 0) throw new Error(`"${argv.join(" ")}" ended with code ${code} on ${node}: ${stderr.trim()}`);
  return stdout;
}

/** Reads the output of observe.sh. */
export function parseState(xml: string): NodeState {
  const document = parseXml(xml);
  const pairs = all(document, "nvpair").map(({ attributes: { name, value } }): [string, string] => [name!, value!]);
  return {
    sbdUnit: document.attributes["sbd-unit"]!,
    sbdProcesses: Number(document.attributes["sbd-processes"]),
    votes: Number(document.attributes["votes"]),
    online: parseCrmMon(xml).online,
    properties: Object.fromEntries(pairs),
  };
}

export async function readState(lab: Lab, node: string): Promise<NodeState> {
  const stdin = readFileSync(join(__dirname, "observe.sh"), "utf8");
  return parseState(await query(lab, node, ["sh", "-s"], { stdin }));
}

/** The host's time is taken when the line arrives, so the seconds that the login takes do not count. */
export async function readClock(lab: Lab, node: string): Promise<ClockReading> {
  let host = 0;
  const text = await query(lab, node, ["cat", "/proc/uptime"], { onLine: () => (host ||= Date.now()) });
  return { host, uptime: parseFloat(text) * 1000 };
}

/** Reads the kernel's entries of `journalctl --output=json`, and returns the uptime of each in milliseconds. */
export function parseUptimes(journal: string): number[] {
  return journal
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => Number((JSON.parse(line) as Record<string, string>)["_SOURCE_MONOTONIC_TIMESTAMP"]) / 1000);
}

/** Returns the uptimes at which the kernel has begun or finished a mount of a DRBD device since the node's boot. */
export async function readSpoolMounts(lab: Lab, node: string): Promise<number[]> {
  const argv = [
    "journalctl",
    "--dmesg",
    "--quiet",
    "--output=json",
    "--grep",
    "^EXT4-fs \\(drbd\\d+\\): (recovery|mounted)",
  ];
  return parseUptimes(await query(lab, node, argv));
}
