/** Why a clone that runs is promoted nowhere. */
import { metaOf, metaWayOut } from "../../model/inherited";
import { isTrue, primitivesIn, type NodeFacts } from "../../model/placement";
import { parseScore } from "../../model/score";
import { colocationCauses, ticketCauses } from "./dependencies";
import { listed, nodesOf, subjectsOf, type Evidence } from "./evidence";
import { promotionBans } from "./location";

/** Where its instances are that can be asked for something: what a lost node ran is still listed there. */
function livingOn(evidence: Evidence, id: string, role?: string): string[] {
  const { nodes } = evidence.simulated;
  return nodesOf(evidence, id, role).filter((name) =>
    nodes.some((node) => node.name === name && node.online),
  );
}

/** Whether it is a clone of which an instance is to be promoted, and none is. */
export function lacksPromotion(evidence: Evidence, id: string): boolean {
  const { placement, now } = evidence;
  const found = placement.objects.get(id);
  const isPromotable =
    found?.kind === "master" ||
    (found?.kind === "clone" &&
      isTrue(metaOf(placement, id, "promotable", now)?.value));
  return (
    isPromotable &&
    livingOn(evidence, id).length > 0 &&
    livingOn(evidence, id, "Promoted").length === 0
  );
}

/** The primitives whose promotion score on the node is above 0. */
function promotionCandidates({ attributes }: NodeFacts): Set<string> {
  return new Set(
    [...attributes]
      .filter(([, { value }]) => parseScore(value) > 0)
      .flatMap(([name]) => /^master-([^:]+)/.exec(name)?.slice(1) ?? []),
  );
}

/** Sentences, each with the next step; but for what has to run first. */
export function whyNotPromoted(evidence: Evidence, id: string): string[] {
  const { placement, now } = evidence;
  const nodes = livingOn(evidence, id).sort();
  const [primitive = id] = primitivesIn(placement, id);
  const role = metaOf(placement, primitive, "target-role", now);
  const limits = ["promoted-max", "master-max"].flatMap((name) => {
    const found = metaOf(placement, id, name, now);
    return found?.value === "0"
      ? `${id} is promoted on no node (${name}=0): "${metaWayOut(found, name)}" ends it`
      : [];
  });
  const bans = promotionBans(evidence, id, nodes);
  const asks = placement.nodes.filter((node) =>
    placement.memo(promotionCandidates, node).has(primitive),
  );
  const subjects = subjectsOf(evidence, primitive);
  const proposed = asks
    .map(({ name }) => name)
    .filter((name) => nodes.includes(name));
  const beside = colocationCauses(evidence, subjects, "promote");
  const isApart = proposed.every((name) =>
    beside.some((cause) => cause.nodes.includes(name)),
  );
  return [
    ...(/^(unpromoted|slave)$/i.test(role?.value ?? "")
      ? [
          `${role!.holder} may not be promoted (target-role=${role!.value}): "${metaWayOut(role!, "target-role")}" ends it`,
        ]
      : []),
    ...limits,
    ...bans,
    ...ticketCauses(evidence, subjects, "promote"),
    ...(isApart ? beside : []).flatMap((cause) => {
      const kept = proposed.filter((name) => cause.nodes.includes(name));
      return kept.length > 0 ? [cause.text(listed(kept))] : [];
    }),
    // The score of a node that is away proposes nothing that runs.
    ...(proposed.length === 0
      ? [
          `the agent of ${primitive} proposes none of ${listed(nodes)} (no promotion score above 0): see the cluster's log there`,
        ]
      : []),
  ];
}
