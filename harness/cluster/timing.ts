/** Where the time of a cluster test goes. Each suite on a lab prints this when it ends. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../../lab";
import { unifiedCgroup } from "../../lab/cgroups";

const activities = ["lab boot", "lab reset", "Pulumi", "waits", "commands on nodes"] as const;

/** Adds the duration of `work` to the process's performance timeline. */
export async function timed<T>(activity: (typeof activities)[number], work: () => Promise<T>): Promise<T> {
  const start = performance.now();
  try {
    return await work();
  } finally {
    performance.measure(activity, { start });
  }
}

/** The elapsed time of each activity since `since`. Activities can overlap: a wait runs commands on nodes. */
export function elapsedTimes(since: number): string {
  const parts = activities.map((activity) => {
    const entries = performance.getEntriesByName(activity).filter(({ startTime }) => startTime >= since);
    const total = entries.reduce((sum, { duration }) => sum + duration, 0);
    return `${activity} ${(total / 1000).toFixed(0)} s (${entries.length})`;
  });
  const total = (performance.now() - since) / 1000;
  return `elapsed ${total.toFixed(0)} s: ${parts.join(", ")}`;
}

/** Seconds of processor time so far, by consumer. */
export type ProcessorTimes = Record<string, number>;

export function processorTimes(lab: Lab): ProcessorTimes {
  const onNodes = (cgroup: string): number =>
    lab.nodes
      .map(({ name }) => join(unifiedCgroup(lab.name, name), cgroup, "cpu.stat"))
      .filter((path) => existsSync(path))
      .map((path) => /^usage_usec (\d+)/m.exec(readFileSync(path, "utf8")))
      .reduce((sum, match) => sum + Number(match?.[1] ?? 0) / 1e6, 0);
  // Fields 14 to 17 of /proc/self/stat are this process and its finished children, in hundredths of a second.
  const stat = readFileSync("/proc/self/stat", "utf8");
  const ticks = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12, 16);
  const ownTree = ticks.reduce((sum, tick) => sum + Number(tick) / 100, 0);
  const ssh = onNodes("payload/system.slice/ssh.service");
  const entered = onNodes("entered");
  return {
    "Pulumi and the test": ownTree - entered,
    "the provider's commands on nodes (pcs)": ssh,
    "the test's commands on nodes": entered,
    "Pacemaker and other daemons": onNodes("payload") - ssh,
  };
}

/** A node that was rebooted in between starts counting again, so the figures of such a suite are too low. */
export function processorTimesSince(lab: Lab, before: ProcessorTimes): string {
  const parts = Object.entries(processorTimes(lab)).map(
    ([consumer, seconds]) => `${consumer} ${Math.max(0, seconds - (before[consumer] ?? 0)).toFixed(0)} s`,
  );
  return `processor: ${parts.join(", ")}`;
}
