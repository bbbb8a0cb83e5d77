/** Formats what the user must know about an adopted Postfix, for the terminal and for the head of the module. */
import { groupEntries } from "../../../common/groups";
import { printableName } from "../../../common/toolOutput";
import type { AdoptedPostfix } from ".";
import type { Note } from "./note";
import { maintainedTableHint } from "../../../pacemaker/model/files";

const headings: Readonly<Record<Note["topic"], string>> = {
  package: "Packages that each node needs besides postfix:",
  service: "Services that Postfix needs:",
  other: "Each node also needs:",
  changed: "Different from the server:",
  default: "Defaults that depend on the version of Postfix:",
  check: "Check whether this is right for every node:",
  missing: "Not carried over:",
};

/** Returns one line for each subject of a topic. The lines are not wrapped, so that paths can be copied. */
export function formatListing(
  host: string,
  { version, notes, files }: AdoptedPostfix,
  secretKeys: readonly string[],
): string {
  const sections = Object.entries(headings).map(([topic, heading]) => {
    const own = notes.filter((one) => one.topic === topic && !(topic === "package" && one.subject === "postfix"));
    const texts = groupEntries(own.map(({ subject, text }): [string, string] => [subject, text]));
    const lines = [...texts].map(([subject, list]) => `- ${subject}: ${[...new Set(list)].join(" ")}`);
    return lines.length === 0 ? [] : [heading, ...lines];
  });
  const secrets =
    secretKeys.length === 0 ? [] : ["Secrets in the stack's configuration:", `- ${secretKeys.join(", ")}`];
  // A job on another machine, or a daemon, leaves no trace that adopt could find.
  const tables = files.some(({ type }) => type !== undefined)
    ? [`The tables are as they are now. ${maintainedTableHint}.`]
    : [];
  return [[`The configuration of Postfix ${version} on ${host}.`], secrets, ...sections, tables]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.map(printableName).join("\n"))
    .join("\n\n");
}
