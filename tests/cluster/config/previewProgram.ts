/** The program and the message filter that the tests of maxDisruption and survives share. */
import type { Outcome } from "../../../harness/cluster";
import { address, group, programOf, service } from "../../../harness/life/programs";

export const web = { group: "web" };
export const members = ["web_ip", "web_service"];

export const stack = (last: number, inputs: Record<string, unknown> = {}) =>
  programOf(address("web_ip", last, web), service("web_service", "gate-one", web), group("web", members, inputs));

/** Returns the predictions and the group's warnings, sorted. A message can have several lines. */
export function previewMessages({ diagnostics }: Outcome): string[] {
  return diagnostics
    .filter(({ message }) => !message.includes("pacemaker: "))
    .map(({ message }) => message.trim())
    .filter((message) => /^(expected|web): /.test(message))
    .sort();
}
