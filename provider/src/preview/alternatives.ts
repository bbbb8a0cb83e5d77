/**
 * Where else something may go. Among nodes that suit a resource equally, Pacemaker takes the one to which it has given the fewest others so
 * far. When several changes reach it at about the same time, that depends on which of them is first.
 */
import {
  splitStatusSection,
  resourceHistoryPattern,
} from "../model/resourceHistory";
import {
  resourceAndAncestors,
  parsePlacement,
  primitivesIn,
  type Placement,
} from "../model/placement";
import { infinityScore, parseScore } from "../model/score";
import {
  parseSimulatedStatus,
  withoutInstanceNumber,
  type SimulatedStatus,
} from "../model/simulatedStatus";
import { onMember, parse } from "../cluster/nodes/nodeSet";
import { simulateScores } from "../diagnosis/inspectCluster";
import type { Effect } from "./effects";
import type { Paper } from "./shadow/cluster";
import { withAwaitedPromotions } from "./shadow/promotion";

/** The same effects, each with what leaves its node open: other nodes that suit it equally, or a promotion that it waits for. */
export async function withChoices(
  paper: Paper,
  effects: readonly Effect[],
): Promise<readonly Effect[]> {
  return withEqualNodes(
    paper,
    withAwaitedPromotions(paper.first, paper.now(), effects),
  );
}

/** The same effects, each with the nodes to which the resource may go instead. */
async function withEqualNodes(
  { session, first, now, turns }: Paper,
  effects: readonly Effect[],
): Promise<readonly Effect[]> {
  const coming = effects.filter(isPlaced).map(({ resource }) => resource);
  const isOneByOne = turns.filter((turn) => turn.length > 0).length < 2;
  if (coming.length === 0 || isOneByOne) return effects;
  const text = withoutMemoriesOf(now().text, coming);
  const placement = parsePlacement(text);
  // The CIB after the previewed changes no longer contains a deleted resource. Look up its group and its colocation
  // constraints in the CIB before the changes; otherwise it would count as a resource that is placed independently.
  const before = parsePlacement(first.text);
  const leaders = new Set(
    effects
      .filter(({ what }) => placing.includes(what))
      .map(({ resource }) =>
        leaderOf(
          placement.objects.has(resource) ? placement : before,
          resource,
        ),
      ),
  );
  // Of one that goes alone, nothing else decides where.
  if (leaders.size < 2) return effects;
  const simulated = await onMember(session, async (member) =>
    parse(
      member,
      "crm_simulate",
      await simulateScores(member, text),
      parseSimulatedStatus,
    ),
  );
  return effects.map((effect) => {
    const others =
      isPlaced(effect) && !effect.afterPromotionOf
        ? equalNodes(placement, simulated, effect.resource).filter(
            (node) => !effect.to.includes(node),
          )
        : [];
    return others.length > 0 ? { ...effect, orTo: others } : effect;
  });
}

/** What has the cluster count anew how many resources each node has. */
const placing: readonly string[] = ["starts", "stops", "moves", "restarts"];

/** Instances of a clone go to nodes of which none has one: of them the number counts, which is the same. */
const isPlaced = ({ what, to }: Effect): boolean =>
  (what === "starts" || what === "moves") && to.length === 1;

/** As if the cluster had never run these: nothing holds them where they are. */
function withoutMemoriesOf(text: string, ids: readonly string[]): string {
  const [configuration, status] = splitStatusSection(text);
  return (
    configuration +
    status.replace(resourceHistoryPattern, (memory, name: string) =>
      ids.includes(withoutInstanceNumber(name)) ? "" : memory,
    )
  );
}

/** The resource whose place decides where this one goes: the first of its group, and what they must run beside. */
export function leaderOf(
  placement: Placement,
  id: string,
  followed: readonly string[] = [],
): string {
  const outermost = resourceAndAncestors(placement, id).at(-1)?.id ?? id;
  const inside = [outermost, ...primitivesIn(placement, outermost)];
  const beside = placement.constraints.find(
    ({ name, attributes }) =>
      name === "rsc_colocation" &&
      parseScore(attributes.score) === infinityScore &&
      inside.includes(attributes.rsc ?? "") &&
      !inside.includes(attributes["with-rsc"] ?? ""),
  )?.attributes["with-rsc"];
  return beside === undefined || followed.includes(beside)
    ? (primitivesIn(placement, outermost)[0] ?? outermost)
    : leaderOf(placement, beside, [...followed, beside]);
}

/** The nodes with the highest score for it, or for what it follows. */
export function equalNodes(
  placement: Placement,
  { nodes, scores }: SimulatedStatus,
  id: string,
): string[] {
  const able = nodes.filter(
    ({ online, standby, standbyOnFail, maintenance }) =>
      online && !standby && !standbyOnFail && !maintenance,
  );
  const mine = scores.get(leaderOf(placement, id));
  const scoreOf = (node: string) => mine?.get(node) ?? -infinityScore;
  const best = Math.max(...able.map(({ name }) => scoreOf(name)));
  return best <= -infinityScore
    ? []
    : able.map(({ name }) => name).filter((name) => scoreOf(name) === best);
}
