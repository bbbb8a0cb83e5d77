/** Formats what `explain` and `status` both print: findings, mail and helpers, for a terminal of 80 columns. */
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { MailDiagnostic } from "../../mail/diagnosis/diagnostic";
import { findingKey, formatSummary } from "../../common/finding";
import type { AddressIntake, MailFlow } from "../../mail/diagnosis/mailFlow";
import { countQueuedMessages, describeAge } from "../../mail/queues/model/queues";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";

/** Returns the paragraphs with which a report begins, one for each Postfix resource. Each ends with an empty line. */
export function formatMail(flows: readonly MailFlow[], format: (finding: MailDiagnostic) => string[]): string[] {
  const wrap = (text: string): string[] => wrapText(text, "", "  ");
  return flows.flatMap((flow) => [
    ...(flows.length > 1 ? [`${flow.service}:`] : []),
    ...[...flow.addresses.map(describeIntake), ...describeDelivery(flow)].flatMap(wrap),
    ...flow.findings.flatMap(format),
    ...describeOfflineQueues(flow).flatMap(wrap),
    ...wrapText(describeQueues(flow), "Mail queues: "),
    "",
  ]);
}

/** Returns the remarks that `formatMail` does not show. */
export function withoutMailFindings(remarks: readonly MailDiagnostic[], flows: readonly MailFlow[]): MailDiagnostic[] {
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

/** Whether a resource is one of the helpers, or the clone of one. */
export function isAmongHelpers(helpers: readonly string[], id: string): boolean {
  return helpers.some((helper) => id === helper || id === hotStandbyCloneId(helper));
}

/** Returns one line for the package's agents that are well, if any. It has their number if their ids do not fit. */
export function formatHelpers(helpers: readonly string[], prefix: string): string[] {
  const line = prefix + helpers.join(", ");
  return helpers.length === 0 ? [] : [line.length <= terminalColumns ? line : `${prefix}${helpers.length}`];
}

export const terminalColumns = 80;

/**
 * Wraps text into lines. A word that is longer than a line is not split, so that it can be copied.
 *
 * @param prefix The beginning of the first line.
 * @param indent The beginning of every other line.
 */
export function wrapText(text: string, prefix: string, indent = " ".repeat(prefix.length)): string[] {
  const lines: string[] = [];
  let line = prefix;
  let isEmpty = true;
  for (const word of text.split(" ")) {
    if (!isEmpty && line.length + 1 + word.length > terminalColumns) {
      lines.push(line);
      line = indent;
      isEmpty = true;
    }
    line += isEmpty ? word : ` ${word}`;
    isEmpty = false;
  }
  return [...lines, line];
}

/**
 * Wraps a diagnostic, and lists its commands below it. Each command is one unwrapped line, so that it can be copied.
 */
export function wrapDiagnostic(
  diagnostic: MailDiagnostic,
  prefix: string,
  indent = " ".repeat(prefix.length),
): string[] {
  const { remedy } = diagnostic;
  const commands = remedy && !remedy.isInline ? remedy.commands : [];
  return [
    ...wrapText(formatSummary(diagnostic), prefix, indent),
    ...commands.map((command) => `${indent}    ${command}`),
  ];
}
