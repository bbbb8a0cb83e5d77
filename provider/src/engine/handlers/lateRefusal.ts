/**
 * Pulumi shows a provider one resource at a time. Without a preview, or if the cluster has changed since, a step can
 * therefore be refused after others were changed. Such a refusal names those changes.
 */
import { PacemakerError } from "../../common/errors";
import { DisruptionError } from "../preview/disruption/error";
import type { ResourceChangeRecord } from "../lifecycle/changedResources";

/** How many ids are named for each outcome. Pulumi's own summary has all of them. */
const maxIds = 20;

/** Returns the lines to append to a refusal. */
function describeEarlierChanges(changes: readonly ResourceChangeRecord[]): string {
  const lines = [...new Set(changes.map(({ outcome }) => outcome))].map((outcome) => {
    const ids = [...new Set(changes.filter((change) => change.outcome === outcome).map(({ id }) => id))];
    const rest = ids.length > maxIds ? `, and ${ids.length - maxIds} more` : "";
    return `\n    ${outcome}: ${ids.slice(0, maxIds).join(", ")}${rest}`;
  });
  return `\nThis applies only to the refused step. The other steps of this run are not undone:${lines.join("")}`;
}

/** Returns a refusal with the changes that the run has made. Any other error is returned as it is. */
export function withEarlierChanges(error: unknown, changes: readonly ResourceChangeRecord[]): unknown {
  const isRefusal = error instanceof PacemakerError && ["conflict", "validation"].includes(error.kind);
  if (!isRefusal || changes.length === 0) return error;
  const { message } =
    error instanceof DisruptionError ? new DisruptionError(error.violations, "This step was refused") : error;
  return new PacemakerError(error.kind, message + describeEarlierChanges(changes), error.host);
}
