/** Ranks the findings about a resource that is not running, and separates causes from mere observations. */
import { failureDiagnostic, diagnoseFailures, type Findings } from "./explain";
import { joinWithAnd, implicitResourcesOf, usableNodes, type Evidence } from "./causes/evidence";
import { findReasonsNotPromoted, diagnoseUnusableNodes } from "./causes/notStarted";
import { diagnoseMultipleActiveBlock } from "./causes/settings";
import { diagnosticKey, subjectIs, uniqueDiagnostics, withoutRemedy, type Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";
import { resourceAndAncestors } from "../../pacemaker/model/placement";
import { listedFailuresOf } from "./operationHistory";
import { diagnoseNotInstalled } from "./missingAgent";
import { isMultipleActive, diagnoseOnOfflineNode, onlineLocationsOf } from "./locations";
import { clearHistoryRemedy } from "./causes/clearHistory";

export interface RankedCauses {
  /** The causes, the most likely first. */
  readonly causes: readonly Diagnostic[];
  /** Findings that are worth showing but are not causes. */
  readonly observations: readonly Diagnostic[];
}

/**
 * Ranks the findings about primitives that are not running correctly.
 *
 * @param findings The result of `collectFindings` for these primitives.
 * @param isRequested Whether the user named the resource. If so, unavailable nodes are listed even if they are not a
 *   cause.
 */
export function rankCauses(
  inspection: ClusterInspection,
  primitives: readonly string[],
  findings: Findings,
  isRequested: boolean,
): RankedCauses {
  const { states, multipleActive, holds, cluster, absent, specific, failures, unclean, idle } = classifyFindings(
    inspection,
    primitives,
    findings,
  );
  // The headline already says that the resource is stopped.
  const notableStates = states.filter(({ code }) => code !== "stopped");
  // Neither a cleanup alone nor a move works while a unit cannot stop, so no such command is offered.
  if (failures.some(({ code }) => code === "failed-stop"))
    return {
      causes: [...multipleActive, ...holds, ...cluster, ...failures, ...unclean],
      observations: [...notableStates, ...specific.map(withoutRemedy)],
    };
  // Fencing another node does not fix a failure on a usable node.
  const hasFailedOnUsableNode = specific.length === 0 && primitives.some((id) => isFailedOnUsableNode(inspection, id));
  // If no node can run anything, earlier failures are not the cause.
  const hasNoNode =
    usableNodes(inspection.evidence).length === 0 &&
    primitives.every((id) => onlineLocationsOf(inspection, id).length === 0);
  // If failures keep the resource from starting, the failed operations say more than the fail count.
  const areFailuresCause =
    hasFailedOnUsableNode ||
    (!hasNoNode &&
      (specific.length + unclean.length === 0 ||
        specific.some(({ code }) => code === "fail-count" || code === "misconfigured")));
  // If no command can fix the resource's own causes, the unavailable nodes are the cause.
  const hasRemedy = specific.some(({ remedy }) => remedy !== undefined);
  const areAbsentNodesCause = hasNoNode || (specific.length > 0 && !hasRemedy);
  const areIdleNodesCause = areAbsentNodesCause || specific.length + failures.length === 0;
  const nodes = [...unclean, ...(areIdleNodesCause ? idle : [])];
  const causes = [
    ...multipleActive,
    ...holds,
    ...cluster,
    ...(areAbsentNodesCause ? absent : []),
    ...(areFailuresCause ? failures : []),
    ...(hasRemedy ? [...specific, ...nodes] : [...nodes, ...specific]),
    ...(hasFailedOnUsableNode || (!hasNoNode && specific.length + nodes.length === 0)
      ? suggestCleanup(inspection, primitives)
      : []),
  ];
  const otherFailures = areFailuresCause ? [] : failures;
  if (causes.length === 0) return { causes: absent, observations: [...notableStates, ...otherFailures] };
  const otherNodes = areIdleNodesCause ? absent : [...absent, ...idle];
  return {
    causes: causes.map(withoutLastResort),
    observations: [...notableStates, ...(isRequested && !areAbsentNodesCause ? otherNodes : []), ...otherFailures],
  };
}

function isFailedOnUsableNode(inspection: ClusterInspection, id: string): boolean {
  const usable = usableNodes(inspection.evidence);
  return (
    inspection.status.resources.get(id)?.failed === true &&
    onlineLocationsOf(inspection, id).some((node) => usable.includes(node))
  );
}

/**
 * Ranks the causes for a clone whose instances run but are not promoted.
 *
 * @param primitives The primitives in the clone.
 * @param findings The result of `collectFindings` for these primitives.
 */
export function rankPromotionCauses(
  inspection: ClusterInspection,
  clone: string,
  primitives: readonly string[],
  findings: Findings,
): RankedCauses {
  const { cib, evidence } = inspection;
  const { holds, cluster, unclean } = classifyFindings(inspection, primitives, findings);
  const failures = listedFailuresOf(inspection, primitives).filter(({ task }) => task === "promote");
  const causes = [
    ...holds,
    ...cluster,
    ...unclean,
    ...failures.map((failure) => failureDiagnostic(failure, cib)),
    ...findReasonsNotPromoted(evidence, clone),
    ...(failures.length > 0 ? suggestCleanup(inspection, primitives) : []),
  ];
  return { causes: causes.map(withoutLastResort), observations: [] };
}

/** Drops a remedy that would delete a dependency, so that the user is pointed to the fix for the required resource. */
function withoutLastResort(cause: Diagnostic): Diagnostic {
  return cause.remedy?.isLastResort ? withoutRemedy(cause) : cause;
}

/** Suggests a cleanup for each primitive with failures, and for each bundle whose implicit resources have failures. */
function suggestCleanup(inspection: ClusterInspection, primitives: readonly string[]): Diagnostic[] {
  const { evidence } = inspection;
  const hasFailed = (id: string): boolean => listedFailuresOf(inspection, [id]).length > 0;
  const bundles = primitives.flatMap((id) =>
    implicitSiblingsOf(evidence, id).some(hasFailed) ? bundleOf(evidence, id)! : [],
  );
  return [...new Set([...bundles, ...primitives.filter(hasFailed)])].map((id) => ({
    code: "cleanup-needed",
    subject: id,
    text: "once that is fixed, Pacemaker tries again after the failures are cleared",
    remedy: clearHistoryRemedy(evidence.placement, "cleanup", id, "to clear them"),
  }));
}

function bundleOf({ placement }: Evidence, id: string): string | undefined {
  return resourceAndAncestors(placement, id).find(({ kind }) => kind === "bundle")?.id;
}

/** Returns the resources that Pacemaker creates implicitly for the bundle that contains the given resource. */
function implicitSiblingsOf(evidence: Evidence, id: string): string[] {
  const bundle = bundleOf(evidence, id);
  if (bundle === undefined) return [];
  return implicitResourcesOf(evidence, bundle).filter((resource) => !evidence.placement.objects.has(resource));
}

interface ClassifiedFindings extends Omit<Findings, "reasons"> {
  /** Resources that are active on several nodes although they must run on only one. */
  readonly multipleActive: readonly Diagnostic[];
  /** Reasons that concern these resources specifically, not a node as a whole. */
  readonly specific: readonly Diagnostic[];
  /** Nodes that must be fenced. They block every resource that may be running on them. */
  readonly unclean: readonly Diagnostic[];
  /** Nodes that are online but cannot run resources. */
  readonly idle: readonly Diagnostic[];
}

/**
 * Splits `reasons` into node and resource findings, and adds findings about bundles, offline nodes and missing
 * software.
 */
function classifyFindings(
  inspection: ClusterInspection,
  primitives: readonly string[],
  { reasons, ...findings }: Findings,
): ClassifiedFindings {
  const { status, cib, evidence } = inspection;
  const nodeKeys = new Set(diagnoseUnusableNodes(evidence).map(diagnosticKey));
  const isAboutNode = (reason: Diagnostic): boolean => nodeKeys.has(diagnosticKey(reason));
  const nodes = reasons.filter(isAboutNode);
  const notInstalled = primitives
    .filter((id) => !status.resources.get(id)?.active)
    .flatMap((id) => diagnoseMissingSoftware(inspection, id));
  // Missing software replaces an unknown reason. For a primitive in a bundle, an unknown reason is meaningless and is
  // always dropped, because the primitive has scores only for containers.
  const replacesUnknown = notInstalled.length > 0 || primitives.some((id) => bundleOf(evidence, id) !== undefined);
  const specific = reasons
    .filter((reason) => !isAboutNode(reason))
    .flatMap((reason) => {
      if (reason.code !== "unknown-reason") return [reason];
      if (replacesUnknown) return notInstalled;
      // The reason may be about a resource that the primitives depend on.
      return diagnoseMissingSoftware(inspection, reason.subject)[0] ?? reason;
    });
  const bundleFailures = primitives
    .flatMap((id) => implicitSiblingsOf(evidence, id))
    .flatMap((id) => diagnoseFailures(status, cib, id));
  return {
    ...findings,
    states: findings.states.map((state) => diagnoseOnOfflineNode(inspection, state.subject) ?? state),
    // Several monitors of one resource may have failed in the same way.
    failures: uniqueDiagnostics([...bundleFailures, ...findings.failures]),
    multipleActive: primitives.flatMap((id) => diagnoseMultipleActive(inspection, id)),
    specific: specific.length + findings.failures.length === 0 ? notInstalled : uniqueDiagnostics(specific),
    unclean: nodes.filter(({ code }) => code === "node-unclean"),
    idle: nodes.filter(({ code }) => code !== "node-unclean"),
  };
}

/** Diagnoses missing software. The remedy is omitted if an unavailable node has the software: that node is the fix. */
function diagnoseMissingSoftware(inspection: ClusterInspection, id: string): Diagnostic[] {
  const { evidence } = inspection;
  const diagnostic = diagnoseNotInstalled(inspection, id);
  if (!diagnostic) return [];
  const usable = usableNodes(evidence);
  const hasUnavailableCandidate = evidence.simulated.nodes.some(
    ({ name }) => !usable.includes(name) && !diagnoseNotInstalled(inspection, id, [name]),
  );
  return [hasUnavailableCandidate ? withoutRemedy(diagnostic) : diagnostic];
}

/** Diagnoses a primitive that is active on several nodes, unless `multiple-active=block` already explains it. */
function diagnoseMultipleActive(inspection: ClusterInspection, id: string): Diagnostic[] {
  const resource = inspection.status.resources.get(id);
  if (!resource || !isMultipleActive(inspection, resource)) return [];
  if (diagnoseMultipleActiveBlock(inspection.evidence, id).length > 0) return [];
  const nodes = onlineLocationsOf(inspection, id);
  return [
    {
      code: "multiple-active",
      nodes,
      ...subjectIs(id, `active on ${joinWithAnd(nodes)} at the same time, but should run on only one node`),
    },
  ];
}
