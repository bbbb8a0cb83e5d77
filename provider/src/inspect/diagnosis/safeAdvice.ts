/** Removes the commands that stop or delete something from the diagnostics, unless exactly one partition has quorum. */
import { gateConstraintIds, gatesOf } from "../../pacemaker/model/gate";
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

/** The findings whose commands start a node or go on without it. Neither is the remedy for a missing corosync address. */
const absenceCodes: readonly DiagnosticCode[] = ["node-offline", "nodes-offline", "no-quorum"];

export const isUndecided = ({ view }: Pick<ClusterInspection, "view">): boolean => view?.isDecided === false;

export function withSafeAdvice(
  inspection: Pick<ClusterInspection, "view" | "cib">,
  diagnostics: readonly Diagnostic[],
): Diagnostic[] {
  // Without the constraints of a gate, both sides of a split would take the address.
  const ofGates = gatesOf(inspection.cib).flatMap(({ options: { service = "" } }) =>
    Object.values(gateConstraintIds(service)),
  );
  const fault = inspection.view?.addressFault;
  const isMisleading = ({ code, nodes = [] }: Diagnostic): boolean =>
    fault?.kind === "lacking" &&
    absenceCodes.includes(code) &&
    (nodes.length === 0 || nodes.some((node) => fault.nodes.includes(node)));
  return diagnostics.map((one) =>
    isMisleading(one) ||
    (isUndecided(inspection) && !harmlessCodes.includes(one.code)) ||
    ofGates.includes(one.constraint ?? "")
      ? withoutRemedy(one)
      : one,
  );
}
