/** Diagnoses a spool on DRBD whose two replicas do not both have all of its mail. */
import type { ReplicaState } from "../model/drbd/state";
import type { Replicas } from "../postfix/remote/replicas";
import type { Diagnostic } from "./diagnostic";

/** Returns a remark for each replica that is behind, and for each that is up to date but has lost the other one. */
export function diagnoseReplicas(replicasBySpool: ReadonlyMap<string, Replicas>): Diagnostic[] {
  return [...replicasBySpool].flatMap(([spool, replicas]) =>
    Object.entries(replicas).flatMap(([node, state]): Diagnostic[] => {
      const text = describeProblem(spool, node, state);
      return text === undefined
        ? []
        : [{ code: "smtp-remark", subject: spool, nodes: [node], details: ["replica"], text }];
    }),
  );
}

function describeProblem(spool: string, node: string, state: ReplicaState): string | undefined {
  const { connection, disk, peerDisk, outOfSyncKiB } = state;
  const amount = outOfSyncKiB > 0 ? ` by ${outOfSyncKiB} KiB` : "";
  if (disk === "Diskless")
    return `the replica of ${spool} on ${node} has lost its disk. Replace the disk, and run "pulumi up --refresh"`;
  if (disk !== "UpToDate")
    return `the replica of ${spool} on ${node} is behind${amount} (${disk}, ${connection}), so ${node} cannot take over`;
  // A peer that is connected reports its own disk.
  if (!["WFConnection", "StandAlone", "Unconnected"].includes(connection) && peerDisk !== "DUnknown") return undefined;
  const advice =
    connection === "StandAlone"
      ? `DRBD has given up connecting, and "journalctl -k -g drbd" on ${node} says why`
      : `DRBD copies the changes when the other node connects. If its disk is new, run "pulumi up --refresh"`;
  return mayBeBehind(state)
    ? `the replica of ${spool} on ${node} is not connected, and may be behind. ${advice}`
    : `the other replica of ${spool} is behind${amount}: only ${node} has all mail. ${advice}`;
}

/** A passive replica that has lost its peer still calls itself up to date. */
const mayBeBehind = ({ role, peerDisk }: ReplicaState): boolean => role !== "Primary" && peerDisk === "DUnknown";

/** Lists the state of each replica, as one sentence. */
export function describeReplicas(replicas: Replicas): string {
  const states = Object.entries(replicas).map(([node, state]) => {
    const { disk, connection } = state;
    const age = disk !== "UpToDate" ? `behind (${disk})` : mayBeBehind(state) ? "may be behind" : "up to date";
    return `${node} ${age}${connection === "Connected" ? "" : `, ${connection}`}`;
  });
  return `Its replicas: ${states.join("; ") || "none runs"}.`;
}
