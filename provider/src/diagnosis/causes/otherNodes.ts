/** Why something that runs does not run on another node. */
import { isClone, metaOf } from "../../model/inherited";
import { chainOf, primitivesIn } from "../../model/placement";
import { formatScore, infinity, parseScore } from "../../model/score";
import { healthCauses } from "./capacity";
import {
  nodesOf,
  subjectsOf,
  unstandby,
  usableNodes,
  type Evidence,
} from "./evidence";
import { preferencesFor } from "./location";
import { limitedBy } from "./settings";
import { nodeCauses, unusable } from "./notStarted";

/** A node where it does not run, and why: sentences, each with the next step. */
export interface Elsewhere {
  readonly node: string;
  readonly why: readonly string[];
}

/** The nodes where a resource, a group or a clone does not run while it runs on others. */
export function whyNotOn(evidence: Evidence, id: string): Elsewhere[] {
  const here = nodesOf(evidence, id);
  const usable = usableNodes(evidence);
  return evidence.simulated.nodes
    .filter(({ name }) => !here.includes(name))
    .map(({ name: node }) => ({
      node,
      why: usable.includes(node)
        ? whyAvoided(evidence, id, here, node)
        : whyIdle(evidence, node),
    }));
}

/** Why a node can be given nothing to run; empty where it can. */
export function whyIdle(evidence: Evidence, name: string): string[] {
  const { simulated } = evidence;
  // Pacemaker calls a node online that is not healthy, and keeps resources from it all the same.
  if (usableNodes(evidence).includes(name))
    return healthCauses(evidence, "")
      .filter(({ nodes }) => nodes.includes(name))
      .map(({ text }) => text(name));
  const nodes = simulated.nodes.filter((node) => node.name === name);
  const [found] = nodes;
  const lines = unusable({ ...evidence, simulated: { ...simulated, nodes } });
  if (lines.length > 0 || !found) return lines;
  if (!found.online) return [`${name} is offline`];
  return [`${name} is in standby: "${unstandby(evidence, name)}" ends it`];
}

function whyAvoided(
  evidence: Evidence,
  id: string,
  here: readonly string[],
  node: string,
): string[] {
  const primitives = primitivesIn(evidence.placement, id);
  const causes = (primitives.length > 0 ? primitives : [id])
    .flatMap((one) => nodeCauses(evidence, one))
    .filter(({ nodes }) => nodes.includes(node));
  const lines = [...new Set(causes.map(({ text }) => text(node)))];
  if (lines.length > 0) return lines;
  // A member goes where its group does.
  const { parent = "" } = evidence.placement.objects.get(id) ?? {};
  if (evidence.placement.objects.get(parent)?.kind === "group")
    return whyAvoided(evidence, parent, here, node);
  const { scores } = evidence.simulated;
  // Those of a group's later members only say where the first one is.
  const score = (scores.get(id) ?? scores.get(primitives[0] ?? ""))?.get(node);
  if (score !== undefined && score <= -infinity)
    return [
      `${id} is kept from ${node} for a reason that is not known here: ` +
        `"crm_simulate --live-check --show-scores" on a node shows more`,
    ];
  const [first = id] = primitives;
  if (!chainOf(evidence.placement, first).some(isClone))
    return [whyRather(evidence, id, here, node)];
  const limits = limitedBy(evidence, first);
  return limits.length > 0
    ? limits
    : [`${node} may run an instance of ${id}, and runs none now`];
}

/** Nothing forbids the other node: what speaks for this one. */
function whyRather(
  evidence: Evidence,
  id: string,
  here: readonly string[],
  node: string,
): string {
  const { placement, now } = evidence;
  const [first = id] = primitivesIn(placement, id);
  const subjects = subjectsOf(evidence, first);
  const liked = here.flatMap((name) =>
    preferencesFor(evidence, subjects, name).map(
      (one) => `${one.id} prefers ${name} by ${formatScore(one.score)}`,
    ),
  );
  const stickiness = metaOf(placement, first, "resource-stickiness", now);
  const isSticky = parseScore(stickiness?.value ?? "0") > 0;
  const why = [
    ...liked,
    ...(isSticky
      ? [`it stays where it is (resource-stickiness=${stickiness!.value})`]
      : []),
  ];
  return why.length > 0
    ? `${node} may run ${id} too, but ${why.join(", and ")}`
    : `${node} may run ${id} too, and nothing prefers one of them`;
}
