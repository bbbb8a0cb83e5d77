/** Judges what was observed. Each function returns one sentence for each thing that is wrong. */
import { countQueuedMessages } from "../../provider/src/postfix/queues";
import type { ClockReading, NodeState } from "./observe";
import { clusterNodes } from "./plan";
import type { Fencing } from "./program";
import type { SpoolStatus } from "./status";

/** Each node and the quorum device have one vote. */
const allVotes = clusterNodes.length + 1;

/** How late a reading of a node's clock may have arrived at the host. */
const clockErrorMs = 1_000;

const isTrue = (value: string): boolean => /^(true|on|yes|y|1)$/i.test(value);

/** Judges a node of the complete cluster. */
export function judgeState(node: string, state: NodeState, fencing: Fencing): string[] {
  const { sbdUnit, sbdProcesses, votes, online, properties } = state;
  const { "stonith-enabled": enabled = "true", "have-watchdog": haveWatchdog = "false" } = properties;
  const { "stonith-watchdog-timeout": timeout = "0" } = properties;
  const wanted = fencing === "watchdog";
  const wrong = clusterNodes.filter((name) => !online.includes(name)).map((name) => `${name} is not online`);
  if (votes !== allVotes) wrong.push(`corosync has ${votes} of ${allVotes} votes`);
  if ((sbdUnit === "active") !== wanted || sbdProcesses > 0 !== wanted)
    wrong.push(`sbd is ${sbdUnit} with ${sbdProcesses} processes`);
  if (isTrue(enabled) !== wanted) wrong.push(`stonith-enabled is ${enabled}`);
  if (wanted && !isTrue(haveWatchdog)) wrong.push(`have-watchdog is ${haveWatchdog}`);
  if (Math.abs(parseFloat(timeout)) > 0 !== wanted) wrong.push(`stonith-watchdog-timeout is ${timeout}`);
  return wrong.map((text) => `On ${node}, ${text}.`);
}

export interface Takeover {
  /** The host's time of the isolated node's reset. It is undefined if there was none. */
  readonly resetAt: number | undefined;
  /** The clock of the other node before the cut, and after it has greeted. */
  readonly before: ClockReading;
  readonly after: ClockReading;
  /** The uptimes of the other node at which it has mounted the spool. */
  readonly mounts: readonly number[];
}

/** Judges whether the reset came first. The mount counts at the earliest time that the clock readings allow. */
export function judgeOrder({ resetAt, before, after, mounts }: Takeover): string[] {
  if (resetAt === undefined) return ["The other node greets, but the isolated node has not reset itself."];
  const mount = mounts.find((uptime) => uptime > before.uptime);
  if (mount === undefined) return ["The journal of the other node has no mount of the spool after the cut."];
  const bootedAt = Math.min(before.host - before.uptime, after.host - after.uptime) - clockErrorMs;
  if (resetAt < bootedAt + mount) return [];
  const [reset, mounted] = [resetAt, bootedAt + mount].map((time) => new Date(time).toISOString());
  return [`The isolated node reset itself at ${reset}, but the other node may have mounted the spool at ${mounted}.`];
}

/** Judges what `status` says while only one node is on, and the accepted messages wait. */
export function judgeLoneReplica(
  { queues, spool, replicas, remarks }: SpoolStatus,
  node: string,
  accepted: number,
): string[] {
  const queue = queues?.[node];
  const waiting = queue ? countQueuedMessages(queue) : 0;
  return [
    ...(spool?.node === node ? [] : [`It does not find the spool on ${node}.`]),
    ...(waiting >= accepted ? [] : [`It counts ${waiting} of ${accepted} messages.`]),
    ...(replicas?.[node]?.peerDisk === "Outdated" ? [] : ["The other replica does not count as outdated."]),
    ...(remarks.some(({ why }) => why.includes(" is behind")) ? [] : ["It shows no replica that is behind."]),
  ];
}
