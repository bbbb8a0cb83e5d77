/** Recognizes the resources that the package declares for itself: its agents, their clones and constraints, and its files. */
import { isPackageFile } from "../../pacemaker/model/files";
import { gateConstraintIds } from "../../pacemaker/model/gate";
import { healthCheckBanConstraint, healthCheckPreference, packageAgent } from "../../pacemaker/model/healthCheck";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { graceConstraintIds } from "../../pacemaker/model/stackAgents";
import type { DryRunResult, Operation } from "../../engine/preview/operation";
import { belongsToOtherCluster } from "../../engine/preview/otherClusters";

/** Returns the URNs of the helpers for which the dry run has found no problem. */
export function findHealthyHelpers({ results, stopped }: Pick<DryRunResult, "results" | "stopped">): Set<string> {
  const ids = new Set(results.flatMap(({ operation }) => agentObjectIds(operation)));
  const others = results.filter(({ operation, outcome }) => {
    const id = String(operation.inputs.resourceId);
    if (["refused", "not reached"].includes(outcome) || belongsToOtherCluster(operation)) return true;
    return !hasOnlyPackageFiles(operation) && (!ids.has(id) || outcome === "not looked at" || stopped.has(id));
  });
  // A replacement has two results, and both must be free of problems.
  const urns = new Set(results.map(({ operation }) => operation.urn));
  for (const { operation } of others) urns.delete(operation.urn);
  return urns;
}

/** Returns the ids that belong to the resource, if it is an agent of the package. */
function agentObjectIds({ inputs: { resourceId, agent, options } }: Operation): string[] {
  const id = String(resourceId);
  if (agent !== packageAgent(id)) return [];
  const { service = "" } = (options ?? {}) as { service?: string };
  const constraints = [graceConstraintIds, gateConstraintIds].flatMap((idsOf) =>
    Object.values<string>(idsOf(String(service))),
  );
  return [id, hotStandbyCloneId(id), healthCheckBanConstraint(id).id, healthCheckPreference(id).id, ...constraints];
}

function hasOnlyPackageFiles({ type, inputs }: Operation): boolean {
  const paths = type.providedFiles?.(inputs).filter((path) => path.startsWith("/"));
  if (!paths) return false;
  // Pulumi's plan hides the paths if `files` is a secret as a whole.
  return paths.length > 0 ? paths.every(isPackageFile) : [inputs.folders].flat().map(String).some(isPackageFile);
}
