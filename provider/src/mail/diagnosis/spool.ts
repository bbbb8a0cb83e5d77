/** Diagnoses mail that a queue on a spool leaves out of sight. */
import type { Cib } from "../../pacemaker/model/cib";
import { countQueuedMessages, describeQueue } from "../queues/model/queues";
import type { Queues } from "../queues/queues";
import { formatDrainCommand } from "../queues/strandedMail";
import { isOnSpool, locateSpool } from "../spool/model/locate";
import { commandRemedy, type Diagnostic } from "../../inspect/diagnosis/diagnostic";

/**
 * Returns a remark for each spool that is not mounted, and for each node that has mail outside the spool.
 *
 * @param queuesByService the queues of each Postfix resource, by its id
 */
export function diagnoseSpools(cib: Cib, queuesByService: ReadonlyMap<string, Queues>): Diagnostic[] {
  return [...queuesByService].flatMap(([service, queues]) => {
    const spool = locateSpool(cib, queues);
    if (!spool) return [];
    const remarks = [...queues.found]
      .filter(([, queue]) => !isOnSpool(cib, queue) && !queue.runs && countQueuedMessages(queue) > 0)
      .map(([node, queue]): Diagnostic => ({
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
