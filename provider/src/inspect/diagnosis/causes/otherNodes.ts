/** Diagnoses why a running resource does not run on the other nodes. */
import { healthCheckPreference } from "../../../pacemaker/model/healthCheck";
import { isCloneOrBundle, resolveMeta } from "../../../pacemaker/model/inherited";
import { indexBy, type Lookup } from "../../../pacemaker/model/lookup";
import { resourceAndAncestors, primitivesIn, type Placement } from "../../../pacemaker/model/placement";
import { formatScore, infinityScore, parseScore } from "../../../pacemaker/model/values";
import { nodeHealthCauses } from "./capacity";
import { activeNodesOf, placementSubjectsOf, unstandbyCommand, usableNodes, type Evidence } from "./evidence";
import { listColocations } from "./dependencies";
import { findPreferences } from "./location";
import { diagnoseCloneLimits } from "./settings";
import { findNodeCauses, diagnoseUnusableNodes } from "./notStarted";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, commandRemedy, withoutRemedy, uniqueFindings } from "../../../common/finding";

/** A node on which a resource does not run, and the reasons. */
export interface OtherNode {
  readonly node: string;
  readonly why: readonly Diagnostic[];
}

/** Diagnoses each node on which a running resource, group or clone is not active. */
export function diagnoseOtherNodes(evidence: Evidence, id: string): OtherNode[] {
  const activeNodes = activeNodesOf(evidence, id);
  const usable = usableNodes(evidence);
  return evidence.simulated.nodes
    .filter(({ name }) => !activeNodes.includes(name))
    .map(({ name: node }) => ({
      node,
      why: usable.includes(node)
        ? diagnoseAvoidedNode(evidence, id, activeNodes, node)
        : diagnoseIdleNode(evidence, node),
    }));
}

/** Diagnoses why a node cannot run any resource. Returns an empty list if it can. */
export function diagnoseIdleNode(evidence: Evidence, name: string): Diagnostic[] {
  const { simulated } = evidence;
  // Pacemaker reports an unhealthy node as online, but keeps resources off it.
  if (usableNodes(evidence).includes(name))
    return nodeHealthCauses(evidence, "")
      .filter(({ nodes }) => nodes.includes(name))
      .map(({ diagnose }) => diagnose([name]));
  const nodes = simulated.nodes.filter((node) => node.name === name);
  const [node] = nodes;
  const diagnostics = diagnoseUnusableNodes({ ...evidence, simulated: { ...simulated, nodes } });
  if (diagnostics.length > 0 || !node) return diagnostics;
  if (!node.online) return [{ code: "node-offline", ...subjectIs(name, "offline") }];
  return [
    { code: "node-standby", ...subjectIs(name, "in standby"), remedy: commandRemedy(unstandbyCommand(evidence, name)) },
  ];
}

/**
 * Diagnoses what excludes a resource from a node. If that is a colocation with a resource that is itself excluded, the
 * causes of that resource follow, and their remedy replaces the advice to delete the colocation.
 *
 * @param known The results so far, by resource ID. A resource that is being diagnosed has none, which ends a cycle.
 */
function diagnoseExclusion(
  evidence: Evidence,
  id: string,
  node: string,
  known: Map<string, Diagnostic[]>,
): Diagnostic[] {
  if (known.has(id)) return known.get(id)!;
  known.set(id, []);
  const primitives = primitivesIn(evidence.placement, id);
  const causes = (primitives.length > 0 ? primitives : [id])
    .flatMap((primitive) => findNodeCauses(evidence, primitive))
    .filter(({ nodes }) => nodes.includes(node))
    .map(({ diagnose, requiredId }) => ({
      diagnostic: diagnose([node]),
      roots: requiredId === undefined ? [] : diagnoseExclusion(evidence, requiredId, node, known),
    }));
  // Another required resource may be absent only because it starts after the excluded one.
  const hasRoot = causes.some(({ roots }) => roots.length > 0);
  const diagnostics = uniqueFindings(
    causes.flatMap(({ diagnostic, roots }) => [
      hasRoot && diagnostic.remedy?.isLastResort ? withoutRemedy(diagnostic) : diagnostic,
      ...roots,
    ]),
  );
  known.set(id, diagnostics);
  return diagnostics;
}

/** Diagnoses why a resource that runs on `activeNodes` does not run on `node`, which is usable. */
function diagnoseAvoidedNode(
  evidence: Evidence,
  id: string,
  activeNodes: readonly string[],
  node: string,
): Diagnostic[] {
  const primitives = primitivesIn(evidence.placement, id);
  const causes = diagnoseExclusion(evidence, id, node, new Map());
  if (causes.length > 0) return causes;
  // A group member is placed with its group.
  const { parent = "" } = evidence.placement.objects.get(id) ?? {};
  if (evidence.placement.objects.get(parent)?.kind === "group")
    return diagnoseAvoidedNode(evidence, parent, activeNodes, node);
  const { scores } = evidence.simulated;
  // For a group, use the first member: the scores of later members only reflect where the first one runs.
  const score = (scores.get(id) ?? scores.get(primitives[0] ?? ""))?.get(node);
  if (score !== undefined && score <= -infinityScore)
    return [
      {
        code: "unknown-reason",
        nodes: [node],
        ...subjectIs(id, `excluded from ${node} for an unknown reason`),
        remedy: commandRemedy("crm_simulate --live-check --show-scores", "on a node for details"),
      },
    ];
  const [first = id] = primitives;
  const isCloned = resourceAndAncestors(evidence.placement, first).some(isCloneOrBundle);
  const limits = isCloned ? diagnoseCloneLimits(evidence, first) : [];
  if (limits.length > 0) return limits;
  const text = isCloned
    ? `${node} may run an instance of ${id}, but currently runs none`
    : describePreference(evidence, id, activeNodes, node);
  return [{ code: "node-allowed", subject: id, nodes: [node], text }];
}

/** Explains why a resource stays on its nodes although `node` may run it too: a location preference, or stickiness. */
function describePreference(evidence: Evidence, id: string, activeNodes: readonly string[], node: string): string {
  const { placement, now } = evidence;
  const [first = id] = primitivesIn(placement, id);
  const subjects = placementSubjectsOf(evidence, first);
  const preferences = activeNodes.flatMap((name) =>
    findPreferences(evidence, subjects, name).map(
      (preference) => `${preference.id} prefers ${name} with score ${formatScore(preference.score)}`,
    ),
  );
  const stickiness = resolveMeta(placement, first, "resource-stickiness", now);
  const isSticky = parseScore(stickiness?.value ?? "0") > 0;
  const reasons = [
    ...preferences,
    ...describeCheckPreferences(evidence, id, activeNodes, node),
    ...(isSticky ? [`it stays where it is (resource-stickiness=${stickiness!.value})`] : []),
  ];
  return reasons.length > 0
    ? `${node} may run ${id} too, but ${reasons.join(", and ")}`
    : `${node} may run ${id} too, and no node is preferred`;
}

/** Describes the preference of a stack for the nodes with its health check, if that counts against `node`. */
function describeCheckPreferences(
  evidence: Evidence,
  id: string,
  activeNodes: readonly string[],
  node: string,
): string[] {
  const { placement } = evidence;
  return placement
    .memo(
      indexCheckPreferences,
      placement,
    )(primitivesIn(placement, id))
    .filter(({ check }) => {
      const checked = activeNodesOf(evidence, check);
      return !checked.includes(node) && activeNodes.some((active) => checked.includes(active));
    })
    .map(({ id: constraint, dependent }) => `${constraint} prefers the nodes on which ${dependent} runs`);
}

/** Indexes these preferences by the resource of the stack that has them. */
function indexCheckPreferences(placement: Placement): Lookup<{ id: string; dependent: string; check: string }> {
  const preferences = listColocations(placement).flatMap((colocation) => {
    const [check = ""] = primitivesIn(placement, colocation.dependent);
    const isPreference = colocation.score < infinityScore && colocation.id === healthCheckPreference(check).id;
    return isPreference ? [{ ...colocation, check }] : [];
  });
  return indexBy(preferences, ({ primary }) => [primary]);
}
