/** Diagnoses a spool on DRBD whose two replicas do not both have all of its mail. */
import { splitBrainRemedy } from "../model/drbd/remedies";
import type { Standing } from "../model/drbd/standing";
import { isConnected } from "../model/drbd/state";
import type { JudgedReplica, Replicas, Replication } from "../remotePostfix/replicas";
import type { Diagnostic } from "./diagnostic";

/** Returns a remark for each replica that is behind or has failed, and for each that has lost the other one. */
export function diagnoseReplicas(replicationBySpool: ReadonlyMap<string, Replication>): Diagnostic[] {
  return [...replicationBySpool].flatMap(([spool, { name, replicas, failedStarts }]) => {
    const remark = (nodes: string[], text: string | undefined): Diagnostic[] =>
      text === undefined ? [] : [{ code: "smtp-remark", subject: spool, nodes, details: ["replica"], text }];
    if (Object.values(replicas).some(({ standing }) => standing === "diverged"))
      return remark(
        Object.keys(replicas),
        `the replicas of ${spool} have a split brain: each has changes that the other one lacks. ${splitBrainRemedy(name)}`,
      );
    return [
      ...Object.entries(failedStarts).flatMap(([node, reason]) =>
        remark(
          [node],
          `the replica of ${spool} on ${node} did not start (${reason}). If its disk is new or has grown, run "pulumi up --refresh"`,
        ),
      ),
      ...Object.entries(replicas).flatMap(([node, replica]) => remark([node], describeProblem(spool, node, replica))),
    ];
  });
}

function describeProblem(spool: string, node: string, replica: JudgedReplica): string | undefined {
  const { connection, disk, outOfSyncKiB, standing } = replica;
  const amount = outOfSyncKiB > 0 ? ` by ${outOfSyncKiB} KiB` : "";
  const subject = `the replica of ${spool} on ${node}`;
  if (disk === "Diskless") return `${subject} has lost its disk. Replace the disk, and run "pulumi up --refresh"`;
  const reconnect = `DRBD has given up connecting, and "journalctl -k -g drbd" on ${node} says why. "pulumi up --refresh" connects it`;
  const isAlone = connection === "StandAlone";
  if (standing === "behind")
    return `${subject} is behind${amount} (${disk}, ${connection}), so ${node} cannot take over${isAlone ? `. ${reconnect}` : ""}`;
  // A peer that is connected reports its own disk.
  if (isConnected(replica) && disk === "UpToDate") return undefined;
  const advice = isAlone
    ? reconnect
    : `DRBD copies the changes when the other node connects. If its disk is new, run "pulumi up --refresh"`;
  if (standing === "unknown") return `${subject} is not connected, and may be behind. ${advice}`;
  return disk === "UpToDate" && (replica.role === "Primary" || replica.peerDisk !== "DUnknown")
    ? `the other replica of ${spool} is behind${amount}: only ${node} has all mail. ${advice}`
    : `${subject} has all mail, and waits for the other one. ${advice}`;
}

const standingWords: Readonly<Record<Standing, string>> = {
  current: "up to date",
  behind: "behind",
  unknown: "may be behind",
  diverged: "split brain",
};

/** Lists the state of each replica, as one sentence. */
export function describeReplicas(replicas: Replicas): string {
  const states = Object.entries(replicas).map(
    ([node, { disk, connection, standing }]) =>
      `${node} ${standingWords[standing]}${disk === "UpToDate" ? "" : ` (${disk})`}${connection === "Connected" ? "" : `, ${connection}`}`,
  );
  return `Its replicas: ${states.join("; ") || "none runs"}.`;
}
