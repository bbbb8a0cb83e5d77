/** Removes the commands that stop or delete something from the diagnostics, unless exactly one partition has quorum. */
import { withoutRemedy, type Diagnostic, type DiagnosticCode } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";

/** The findings whose commands only show or start something. Any other command may stop or remove something. */
const harmlessCodes: readonly DiagnosticCode[] = [
  "node-disagrees",
  "no-quorum",
  "node-pending",
  "node-standby",
  "nodes-standby",
  "network-fault",
  "failure",
  "refused-unit",
];

export const isUndecided = ({ view }: Pick<ClusterInspection, "view">): boolean => view?.isDecided === false;

export function withSafeAdvice(
  inspection: Pick<ClusterInspection, "view">,
  diagnostics: readonly Diagnostic[],
): Diagnostic[] {
  return diagnostics.map((one) =>
    isUndecided(inspection) && !harmlessCodes.includes(one.code) ? withoutRemedy(one) : one,
  );
}
