/** Diagnoses a spool: mail that it leaves out of sight, and replicas on DRBD that do not both have all of its mail. */
import type { Cib } from "../../pacemaker/model/cib";
import { countQueuedMessages, describeQueue } from "../queues/model/queues";
import type { Queues } from "../queues/queues";
import { formatDrainCommand } from "../queues/strandedMail";
import { isOnSpool, locateSpool } from "../spool/model/locate";
import type { MailDiagnostic } from "./diagnostic";
import { commandRemedy, inlineRemedy } from "../../common/finding";
import { splitBrainCommands, splitBrainRemedy } from "../../pacemaker/model/drbd/config";
import type { Standing } from "../../pacemaker/model/drbd/standing";
import { hasOneCopy, isConnected } from "../../pacemaker/model/drbd/facts";
import type { JudgedReplica, Replicas, Replication } from "../spool/replicas";

/**
 * Returns a remark for each spool that is not mounted, and for each node that has mail outside the spool.
 *
 * @param queuesByService the queues of each Postfix resource, by its id
 */
export function diagnoseSpools(cib: Cib, queuesByService: ReadonlyMap<string, Queues>): MailDiagnostic[] {
  return [...queuesByService].flatMap(([service, queues]) => {
    const spool = locateSpool(cib, queues);
    if (!spool) return [];
    const remarks = [...queues.found]
      .filter(([, queue]) => !isOnSpool(cib, queue) && !queue.runs && countQueuedMessages(queue) > 0)
      .map(([node, queue]): MailDiagnostic => ({
        code: "smtp-remark",
        subject: service,
        nodes: [node],
        details: ["outside the spool"],
        text: `${node} has mail in its own queue, outside the spool ${spool.id}: ${describeQueue(queue)}. Deliver it`,
        remedy: commandRemedy(formatDrainCommand(node, queues.instance), ""),
      }));
    if (spool.node === undefined)
      remarks.push({
        // A node whose queue could not be read may have mounted it.
        code: queues.unknown.length === 0 ? "mail-waits" : "smtp-remark",
        subject: spool.id,
        details: ["not mounted"],
        text: `no node that answered has mounted ${spool.id}, which holds the queue of ${service}: its mail waits until both run. Find out why`,
        remedy: commandRemedy(`npx pulumi-pacemaker explain ${spool.id}`, ""),
      });
    return remarks;
  });
}

export const hasSplitBrain = ({ replicas }: Replication): boolean =>
  Object.values(replicas).some(({ standing }) => standing === "diverged");

/**
 * Returns a remark if the mail is on one disk, one for each replica that is behind or has failed, and one for each that
 * has lost the other one.
 */
export function diagnoseReplicas(replicationBySpool: ReadonlyMap<string, Replication>): MailDiagnostic[] {
  return [...replicationBySpool].flatMap(([spool, replication]): MailDiagnostic[] => {
    const { name, replicas, failedStarts } = replication;
    const remark = (nodes: string[], text: string | undefined): MailDiagnostic[] =>
      text === undefined ? [] : [{ code: "replica-fault", subject: spool, nodes, text }];
    if (hasSplitBrain(replication))
      return [
        {
          code: "split-brain",
          subject: spool,
          nodes: Object.keys(replicas),
          text: `the replicas of ${spool} have a split brain: each has changes that the other one lacks`,
          remedy: inlineRemedy(splitBrainCommands(name), () => `. ${splitBrainRemedy(name)}`),
        },
      ];
    const oneCopy: MailDiagnostic = {
      code: "one-copy",
      subject: spool,
      text: `the mail in ${spool} is on one disk only`,
    };
    return [
      ...(Object.values(replicas).some(hasOneCopy) ? [oneCopy] : []),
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
