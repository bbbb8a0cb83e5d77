/** The lint rule for hosts that contradict the rest of the cluster. */
import { formatDiagnostic } from "../../diagnosis/diagnostic";
import { diagnoseDisagreements } from "../../diagnosis/disagreements";
import type { LintRule } from "../evidence";

export const disagreementRules: Readonly<Record<string, LintRule>> = {
  "nodes-disagree": ({ view }) =>
    (view ? diagnoseDisagreements(view) : []).map((diagnostic) => ({
      object: diagnostic.subject || "cluster",
      why: `The hosts do not agree: ${formatDiagnostic(diagnostic)}.`,
      otherwise: `Repair that first. "pulumi-pacemaker explain" shows what it means for the resources.`,
    })),
};
