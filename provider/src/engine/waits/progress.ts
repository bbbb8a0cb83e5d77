/** Describes what a long wait is still waiting for, in its progress line. */
import { type Diagnostic, formatDiagnostic } from "../../inspect/diagnosis/diagnostic";
import type { ClusterStatus } from "../../pacemaker/model/status";

/** The maximum number of resources that one progress line names. */
const maxListedResources = 5;

/**
 * Lists the states of the resources that are not yet in the awaited state. If no single resource can be identified,
 * lists the states of all of them. If the diagnostics contain no resource states, returns the first diagnostic.
 */
export function describeProgress(
  status: ClusterStatus,
  diagnostics: readonly Diagnostic[],
  isResourceReady?: (status: ClusterStatus, id: string) => boolean,
): string {
  const states = diagnostics.filter(({ code }) => code === "stopped" || code === "resource-state");
  if (states.length === 0) return diagnostics[0] ? formatDiagnostic(diagnostics[0]) : "";
  const unready = states.filter(({ subject }) => !isResourceReady?.(status, subject));
  const listed = unready.length > 0 ? unready : states;
  const phrases = listed.slice(0, maxListedResources).map((state) => {
    const { role, pending } = status.resources.get(state.subject) ?? {};
    // A resource whose first monitor is still pending already has the role Started.
    const note = pending !== undefined && pending !== role ? ` (pending: ${pending})` : "";
    return formatDiagnostic(state) + note;
  });
  if (listed.length > phrases.length) phrases.push(`and ${listed.length - phrases.length} more`);
  return phrases.join("; ");
}
