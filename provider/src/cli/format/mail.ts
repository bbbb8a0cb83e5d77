/** Formats the lines about mail with which `explain` and `status` begin. */
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { findingKey, type Diagnostic } from "../../inspect/diagnosis/diagnostic";
import type { AddressIntake, MailFlow } from "../../mail/diagnosis/mailFlow";
import { countQueuedMessages, describeAge } from "../../mail/queues/model/queues";
import { wrapText } from "./wrap";

/** Returns a paragraph for each Postfix resource. Each ends with an empty line. */
export function formatMail(flows: readonly MailFlow[], formatFinding: (finding: Diagnostic) => string[]): string[] {
  const wrap = (text: string): string[] => wrapText(text, "", "  ");
  return flows.flatMap((flow) => [
    ...(flows.length > 1 ? [`${flow.service}:`] : []),
    ...[...flow.addresses.map(describeIntake), ...describeDelivery(flow)].flatMap(wrap),
    ...flow.findings.flatMap(formatFinding),
    ...describeOfflineQueues(flow).flatMap(wrap),
    ...wrapText(describeQueues(flow), "Mail queues: "),
    "",
  ]);
}

/** Returns the remarks that `formatMail` does not show. */
export function withoutMailFindings(remarks: readonly Diagnostic[], flows: readonly MailFlow[]): Diagnostic[] {
  const shown = new Set(flows.flatMap(({ findings }) => findings.map(findingKey)));
  return remarks.filter((remark) => !shown.has(findingKey(remark)));
}

function describeIntake({ address, intake, node, why }: AddressIntake): string {
  const place = node === undefined ? address : `${address} on ${node}`;
  if (intake === "taken") return `Mail is taken at ${place}.`;
  if (intake === "not taken") return `Mail is NOT taken at ${place}: ${why}.`;
  return `Whether mail is taken at ${place} is not known: ${why}.`;
}

function describeDelivery({ delivery, findings, addresses }: MailFlow): string[] {
  switch (delivery) {
    case "leaves":
      // Empty queues say nothing about a Postfix that gets no mail.
      return addresses.some(({ intake }) => intake === "taken") ? ["Mail leaves."] : [];
    case "queued":
      return ["Mail is queued, and no fault of its delivery was found."];
    case "stalls":
      return ["NOT all mail can leave:"];
    case "unknown":
      return [`Whether mail leaves is not known${findings.length > 0 ? ":" : "."}`];
  }
}

function describeOfflineQueues({ mayWaitOn: nodes }: MailFlow): string[] {
  if (nodes.length === 0) return [];
  return nodes.length === 1
    ? [`Mail may wait on ${nodes[0]}, which is offline. Keep its disk.`]
    : [`Mail may wait on ${joinWithAnd(nodes)}, which are offline. Keep their disks.`];
}

function describeQueues({ queues }: MailFlow): string {
  return Object.entries(queues)
    .map(([node, queue]) => {
      if (!queue) return `${node} unknown`;
      const size = countQueuedMessages(queue);
      const held = queue.hold > 0 ? `, ${queue.hold} on hold` : "";
      return size === 0 ? `${node} empty` : `${node} ${size} (oldest ${describeAge(queue.oldestSeconds)}${held})`;
    })
    .join(", ");
}
