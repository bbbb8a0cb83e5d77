/** Checks whether any node could run a service that is not in the cluster yet. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { unmanagingSettings } from "../../pacemaker/model/inherited";
import { parsePlacement } from "../../pacemaker/model/placement";
import { parseSimulatedStatus, parseSimulatedActions } from "../../pacemaker/model/simulation";
import { withHypotheticalService, type HypotheticalService } from "../../pacemaker/model/hypothetical";
import { optInRemedy } from "./causes/location";
import type { Diagnostic } from "./diagnostic";
import { formatFinding } from "../../common/finding";
import { diagnoseNotStarted } from "./explain";
import type { Evidence } from "./causes/evidence";
import { simulate } from "../../pacemaker/cib/simulate";

/**
 * Simulates adding a service to a copy of the CIB, to see whether Pacemaker would start it. The cluster is not changed.
 *
 * @returns The reasons why the service would not start, one for each line. Empty if it would start.
 */
export async function explainNoEligibleNode(
  { clusterNode, status, cib, fullXml }: Observation,
  service: HypotheticalService,
): Promise<string[]> {
  const { id } = service;
  const hypotheticalCib = withHypotheticalService(fullXml, service);
  const simulation = await simulate(clusterNode, hypotheticalCib, { showScores: true });
  const evidence = {
    placement: parsePlacement(hypotheticalCib),
    simulated: parseSimulatedStatus(simulation),
    now: Date.now(),
  };
  const actions = parseSimulatedActions(simulation).filter(({ resource, blocked }) => resource === id && !blocked);
  const instances = evidence.simulated.instances.get(id) ?? [];
  const runs = actions.length
    ? actions.some(({ action }) => action !== "stop")
    : instances.some(({ nodes }) => nodes.length > 0);
  if (runs) return [];
  const causes = diagnoseNotStarted(status, parseCib(hypotheticalCib), [id], evidence)
    .filter(({ code }) => code !== "stopped" && code !== "resource-state")
    .map((cause) => formatFinding(withPatternRemedy(cause, cib)));
  const reasons = [...explainUnmanaged(evidence, id), ...causes];
  return reasons.length > 0 ? reasons : [`crm_simulate reports no specific reason`];
}

/**
 * Rewrites the opt-in remedy for a resource that does not exist yet: a constraint can only refer to it by a pattern.
 */
function withPatternRemedy(diagnostic: Diagnostic, { ids }: Cib): Diagnostic {
  const { code, subject, remedy } = diagnostic;
  return code === "opt-in-cluster" && remedy && !ids.has(subject)
    ? { ...diagnostic, remedy: optInRemedy(`'regexp%^${subject}$'`) }
    : diagnostic;
}

/** Explains why the service would be unmanaged. It has no status yet, so the inherited meta attributes are read. */
function explainUnmanaged({ placement, now }: Evidence, id: string): string[] {
  return unmanagingSettings(placement, id, now)
    .slice(0, 1)
    .map(([name, { holder, value }]) => `${holder} sets ${name}=${value}, so Pacemaker neither starts nor stops it`);
}
