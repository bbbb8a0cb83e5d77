/** Diagnoses why a running promotable clone has no promoted instance. */
import { resolveMeta, commandToRemoveMeta } from "../../../pacemaker/model/inherited";
import { isTrue, primitivesIn, type NodeFacts } from "../../../pacemaker/model/placement";
import { parseScore } from "../../../pacemaker/model/values";
import { colocationCauses, diagnoseMissingTickets } from "./dependencies";
import { joinWithAnd, activeNodesOf, placementSubjectsOf, type Evidence } from "./evidence";
import { diagnosePromotionBans } from "./location";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, commandRemedy } from "../../../common/finding";

/** Returns the online nodes that run an instance. The status still lists the instances of a lost node. */
function onlineInstanceNodes(evidence: Evidence, id: string, role?: string): string[] {
  const { nodes } = evidence.simulated;
  return activeNodesOf(evidence, id, role).filter((name) => nodes.some((node) => node.name === name && node.online));
}

/** Whether the resource is a promotable clone that runs on an online node but is promoted on none. */
export function lacksPromotion(evidence: Evidence, id: string): boolean {
  const { placement, now } = evidence;
  const resource = placement.objects.get(id);
  const isPromotable =
    resource?.kind === "master" ||
    (resource?.kind === "clone" && isTrue(resolveMeta(placement, id, "promotable", now)?.value));
  return (
    isPromotable &&
    onlineInstanceNodes(evidence, id).length > 0 &&
    onlineInstanceNodes(evidence, id, "Promoted").length === 0
  );
}

/** Returns the primitives whose promotion score (the node attribute `master-<id>`) is above 0 on the node. */
function promotionCandidates({ attributes }: NodeFacts): Set<string> {
  return new Set(
    [...attributes]
      .filter(([, { value }]) => parseScore(value) > 0)
      .flatMap(([name]) => /^master-([^:]+)/.exec(name)?.slice(1) ?? []),
  );
}

/** Diagnoses why no instance of a clone is promoted. The caller adds the dependencies that are not running. */
export function diagnoseNotPromoted(evidence: Evidence, id: string): Diagnostic[] {
  const { placement } = evidence;
  const nodes = onlineInstanceNodes(evidence, id).sort();
  const [primitive = id] = primitivesIn(placement, id);
  const subjects = placementSubjectsOf(evidence, primitive);
  // A promotion score counts only on an online node that runs an instance.
  const candidates = placement.nodes
    .filter((node) => placement.memo(promotionCandidates, node).has(primitive))
    .map(({ name }) => name)
    .filter((name) => nodes.includes(name));
  const colocations = colocationCauses(evidence, subjects, "promote");
  const areAllExcluded = candidates.every((name) => colocations.some((cause) => cause.nodes.includes(name)));
  const diagnostics = [
    ...diagnosePromotionSettings(evidence, id, primitive),
    ...diagnosePromotionBans(evidence, id, nodes),
    ...diagnoseMissingTickets(evidence, subjects, "promote"),
    ...(areAllExcluded ? colocations : []).flatMap((cause) => {
      const excluded = candidates.filter((name) => cause.nodes.includes(name));
      return excluded.length > 0 ? [cause.diagnose(excluded)] : [];
    }),
  ];
  if (candidates.length === 0)
    diagnostics.push({
      code: "no-promotion-score",
      subject: primitive,
      nodes,
      text: `${primitive} has no promotion score above 0 on ${joinWithAnd(nodes)}: see its agent's messages in the cluster's log there`,
    });
  return diagnostics;
}

/** Diagnoses the meta attributes that forbid promotion: `target-role=Unpromoted` and `promoted-max=0`. */
function diagnosePromotionSettings({ placement, now }: Evidence, clone: string, primitive: string): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const role = resolveMeta(placement, primitive, "target-role", now);
  if (role && /^(unpromoted|slave)$/i.test(role.value))
    diagnostics.push({
      code: "promotion-disabled",
      subject: role.holder,
      details: [role.value],
      text: `${role.holder} may not be promoted (target-role=${role.value})`,
      remedy: commandRemedy(commandToRemoveMeta(role, "target-role")),
    });
  for (const name of ["promoted-max", "master-max"]) {
    const limit = resolveMeta(placement, clone, name, now);
    if (limit?.value === "0")
      diagnostics.push({
        code: "promotion-limit",
        details: [name],
        ...subjectIs(clone, `not promoted on any node (${name}=0)`),
        remedy: commandRemedy(commandToRemoveMeta(limit, name)),
      });
  }
  return diagnostics;
}
