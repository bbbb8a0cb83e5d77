/** Combines all kinds of cause into the reasons why a resource is not started or not promoted. */
import { findProperty } from "../../../pacemaker/model/propertyNames";
import { resolveMeta, commandToRemoveMeta } from "../../../pacemaker/model/inherited";
import { isFalse, isTrue, primitivesIn } from "../../../pacemaker/model/placement";
import {
  failCountCauses,
  nodeHealthCauses,
  diagnoseMisconfiguration,
  diagnoseStopOnFailure,
  utilizationCauses,
} from "./capacity";
import {
  colocationCauses,
  findUnmetDependencies,
  diagnoseFreezingTickets,
  diagnoseMissingTickets,
  type Dependency,
} from "./dependencies";
import {
  configuredIdOf,
  joinWithAnd,
  earlierGroupMembers,
  activeNodesOf,
  findStoppedPart,
  placementSubjectsOf,
  outermostResourceOf,
  usableNodes,
  type Evidence,
  type NodeCause,
} from "./evidence";
import { locationCauses, optInCauses } from "./location";
import { lacksPromotion, diagnoseNotPromoted } from "./promotion";
import {
  diagnoseMultipleActiveBlock,
  nodeMaintenanceDiagnostic,
  diagnoseStoppingSettings,
  diagnoseUnmanaged,
} from "./settings";
import {
  commandRemedy,
  inlineRemedy,
  parenthesizedRemedy,
  subjectIs,
  uniqueDiagnostics,
  withoutRemedy,
  type Diagnostic,
} from "../diagnostic";
import { groupEntries } from "../../../common/groups";
import { clearHistoryRemedy } from "./clearHistory";

/**
 * Diagnoses why Pacemaker does not start the resources. A cause that excludes only some nodes is reported only if no
 * node remains.
 */
export function findReasonsNotStarted(evidence: Evidence, resources: readonly string[]): Diagnostic[] {
  const visited = new Set(resources.map((id) => configuredIdOf(evidence.placement, id)));
  const diagnostics = [...visited].flatMap((id) =>
    findStoppedPart(evidence, id) !== undefined ? diagnoseStopped(evidence, id, visited) : diagnoseFrozen(evidence, id),
  );
  return uniqueDiagnostics([...diagnoseUnusableNodes(evidence), ...diagnostics]);
}

/** Diagnoses why Pacemaker does not act on an active resource, apart from maintenance mode and `is-managed=false`. */
function diagnoseFrozen(evidence: Evidence, id: string): Diagnostic[] {
  return [
    ...diagnoseMultipleActiveBlock(evidence, id),
    ...diagnoseFreezingTickets(evidence, placementSubjectsOf(evidence, id)),
  ];
}

/**
 * Diagnoses a stopped resource and, recursively, the resources that it depends on.
 *
 * @param visited The resources that are already being diagnosed. Dependencies are added, so each is reported once.
 */
function diagnoseStopped(evidence: Evidence, id: string, visited: Set<string>): Diagnostic[] {
  const subjects = placementSubjectsOf(evidence, id);
  const settings = diagnoseStoppingSettings(evidence, id);
  const tickets = diagnoseMissingTickets(evidence, subjects);
  const unmet = [...findStoppedPredecessor(evidence, id, visited), ...findUnmetDependencies(evidence, subjects)];
  const hasOtherCause =
    settings.length + tickets.length + unmet.length > 0 || isTrue(evidence.placement.properties["stop-all-resources"]);
  return [
    ...settings,
    ...tickets,
    ...diagnoseNoNodeLeft(evidence, id, subjects, hasOtherCause),
    ...diagnoseDependencies(evidence, unmet, visited),
  ];
}

/**
 * Diagnoses why a running clone has no promoted instance, including why its dependencies are not running.
 *
 * @param visited The resources that are already being diagnosed.
 */
export function findReasonsNotPromoted(evidence: Evidence, id: string, visited = new Set([id])): Diagnostic[] {
  const [primitive = id] = primitivesIn(evidence.placement, id);
  const subjects = placementSubjectsOf(evidence, primitive);
  const unmet = findUnmetDependencies(evidence, subjects, "promote");
  return [...diagnoseNotPromoted(evidence, id), ...diagnoseDependencies(evidence, unmet, visited)];
}

/** Reports each unmet dependency, followed by the diagnosis of the required resource unless that is in `visited`. */
function diagnoseDependencies(evidence: Evidence, unmet: readonly Dependency[], visited: Set<string>): Diagnostic[] {
  return unmet.flatMap(({ diagnostic, requiredId }) => {
    const dependency = diagnostic ? [diagnostic] : [];
    const part = findStoppedPart(evidence, requiredId)?.id ?? requiredId;
    if (visited.has(part)) return dependency;
    visited.add(part);
    const causes = [...diagnoseUnmanaged(evidence, part), ...diagnoseStopped(evidence, part, visited)];
    return [
      ...dependency,
      ...(causes.length === 0 && lacksPromotion(evidence, part)
        ? findReasonsNotPromoted(evidence, part, visited)
        : causes),
    ];
  });
}

/**
 * Returns the first stopped member that precedes the resource in its group, as a dependency. The dependency has no
 * diagnostic if that member is in `visited`, because it is then reported on its own.
 */
function findStoppedPredecessor(evidence: Evidence, id: string, visited: ReadonlySet<string>): Dependency[] {
  const requiredId = earlierGroupMembers(evidence.placement, id).find(
    (member) => findStoppedPart(evidence, member) !== undefined,
  );
  if (requiredId === undefined) return [];
  if (visited.has(requiredId)) return [{ requiredId }];
  const { parent = "" } = evidence.placement.objects.get(id)!;
  const { role } = findStoppedPart(evidence, requiredId)!;
  const diagnostic: Diagnostic = {
    code: "earlier-member-stopped",
    subject: id,
    text: `${id} comes after ${requiredId} in the group ${parent}, and ${requiredId} is ${role}`,
  };
  return [{ requiredId, diagnostic }];
}

/** Returns every cause that excludes a node for the resource, whether or not other nodes remain. */
export function findNodeCauses(
  evidence: Evidence,
  id: string,
  subjects: readonly string[] = placementSubjectsOf(evidence, id),
): NodeCause[] {
  return [
    ...locationCauses(evidence, subjects),
    ...optInCauses(evidence, subjects, outermostResourceOf(evidence, id)),
    ...colocationCauses(evidence, subjects),
    ...nodeHealthCauses(evidence, id),
    ...failCountCauses(evidence, subjects),
    ...utilizationCauses(evidence, id),
  ];
}

/**
 * Diagnoses what excludes each node, if the resource is excluded from all usable nodes. Otherwise returns nothing.
 *
 * @param hasOtherCause Whether a setting, ticket or dependency already keeps the resource stopped.
 */
function diagnoseNoNodeLeft(
  evidence: Evidence,
  id: string,
  subjects: readonly string[],
  hasOtherCause: boolean,
): Diagnostic[] {
  const usable = usableNodes(evidence);
  const scores = evidence.simulated.scores.get(id);
  const causes = findNodeCauses(evidence, id, subjects);
  const explained = new Set(causes.flatMap(({ nodes }) => nodes));
  const isExcluded = (node: string): boolean => {
    const score = scores?.get(node);
    return (
      score === undefined ||
      score < 0 ||
      causes.some(({ lacksCapacity, nodes }) => lacksCapacity && nodes.includes(node))
    );
  };
  const unexplained = usable.filter((node) => !explained.has(node));
  // The scores of a resource that is kept stopped for another reason say nothing about the nodes.
  if (hasOtherCause && unexplained.length > 0) return [];
  if (!usable.every(isExcluded)) return [];
  // Failures on single nodes are only a symptom of a cause that excludes all nodes, and moving the group would not help.
  const everywhere = diagnoseMisconfiguration(evidence, id) ?? diagnoseStopOnFailure(evidence, id);
  if (everywhere && unexplained.length > 0) return [everywhere];
  // If an unavailable node may run the resource, the fix is to bring that node back, not to change the placement rules.
  const hasUnavailableCandidate = evidence.simulated.nodes.some(
    ({ name }) => !usable.includes(name) && !explained.has(name),
  );
  if (usable.length === 0 && hasUnavailableCandidate) return [];
  return [...mergeNodeCauses(causes), ...diagnoseUnexplainedNodes(evidence, id, unexplained)].map((diagnostic) =>
    hasUnavailableCandidate && diagnostic.remedy?.overridesPlacement ? withoutRemedy(diagnostic) : diagnostic,
  );
}

/**
 * Diagnoses excluded nodes for which no cause was found. Either the group runs on another node, or the cause is
 * unknown.
 */
function diagnoseUnexplainedNodes(evidence: Evidence, id: string, nodes: readonly string[]): Diagnostic[] {
  if (nodes.length === 0) return [];
  const { placement, now } = evidence;
  const [groupNode] = earlierGroupMembers(placement, id).flatMap((member) => activeNodesOf(evidence, member));
  if (groupNode === undefined || nodes.includes(groupNode))
    return [
      {
        code: "unknown-reason",
        nodes,
        ...subjectIs(id, `excluded from ${joinWithAnd(nodes)} for an unknown reason`),
        remedy: inlineRemedy(
          [`crm_resource --why --resource ${id}`, "crm_simulate --live-check --show-scores"],
          (why, scores) => `: run ${why} and ${scores} on a node for details`,
        ),
      },
    ];
  const { parent = "" } = placement.objects.get(id)!;
  const critical = resolveMeta(placement, id, "critical", now);
  const isNonCritical = critical !== undefined && isFalse(critical.value);
  return [
    {
      code: "group-runs-elsewhere",
      nodes,
      ...subjectIs(
        id,
        `excluded from ${joinWithAnd(nodes)}, because the group ${parent} runs on ${groupNode}` +
          (isNonCritical ? " and does not move for a member that is not critical (critical=false)" : ""),
      ),
      remedy: isNonCritical
        ? commandRemedy(commandToRemoveMeta(critical, "critical"), "to let the group move")
        : commandRemedy(`pcs resource move ${parent} NODE`, "to move the group"),
    },
  ];
}

/** Merges the causes with the same key into one diagnostic that lists all their nodes. */
function mergeNodeCauses(causes: readonly NodeCause[]): Diagnostic[] {
  const byKey = groupEntries(causes.map((cause) => [cause.key, cause]));
  return [...byKey.values()].flatMap((sameKey) => {
    const nodes = [...new Set(sameKey.flatMap((cause) => cause.nodes))].sort();
    return nodes.length > 0 ? [sameKey[0]!.diagnose(nodes)] : [];
  });
}

/** A fencing device never waits for a fencing, so its move is no takeover. */
function describeUncleanNode({ placement, simulated }: Evidence, name: string): string {
  const successors = [...simulated.instances]
    .filter(([id]) => placement.objects.get(id)?.element.attributes.class !== "stonith")
    .flatMap(([, instances]) => instances.flatMap(({ nodes, takenFrom }) => (takenFrom?.includes(name) ? nodes : [])));
  return successors.length === 0
    ? `${name} has to be fenced first (UNCLEAN), and nothing that may run there starts until then`
    : `${name} has to be fenced (UNCLEAN). Resources have moved to ${joinWithAnd([...new Set(successors)].sort())} ` +
        `without waiting for that, but no second failover begins until the fencing ends`;
}

/** Diagnoses the nodes that cannot run resources, except cleanly offline and standby nodes, which callers report. */
export function diagnoseUnusableNodes(evidence: Evidence): Diagnostic[] {
  const { placement, simulated } = evidence;
  const isFencingEnabled = !isFalse(findProperty(placement.properties, "stonith-enabled").value);
  return simulated.nodes.flatMap((node): Diagnostic | [] => {
    const { name } = node;
    if (node.unclean && isFencingEnabled)
      return {
        code: "node-unclean",
        subject: name,
        text: describeUncleanNode(evidence, name),
        // Without a terminal, "pcs stonith confirm" needs --force or --yes depending on its version, so use
        // stonith_admin.
        remedy: inlineRemedy(
          ["pcs stonith history", `stonith_admin --confirm ${name}`],
          (history, confirm) =>
            `: see ${history}; if you are sure that ${name} is powered off, run ${confirm} to confirm it`,
        ),
      };
    if (!node.online) return [];
    if (node.maintenance) return nodeMaintenanceDiagnostic([name]);
    if (node.isStandbyOnFail)
      return {
        code: "node-standby-on-fail",
        ...subjectIs(name, "in standby after a failure (on-fail=standby)"),
        remedy: clearHistoryRemedy(placement, "cleanup", undefined),
      };
    if (node.shutdown) return { code: "node-shutdown", ...subjectIs(name, "being shut down") };
    if (!node.pending) return [];
    return {
      code: "node-pending",
      subject: name,
      text: `${name} has not joined the cluster: it is starting, or Pacemaker does not run there`,
      remedy: parenthesizedRemedy(`pcs cluster start ${name}`),
    };
  });
}
