/** Compares the scheduler's actions without and with a change, and describes the difference. */
import type { SimulatedAction, TransitionDiff } from "../../pacemaker/model/simulation";
import { parseRestartDurations, type Effect } from "./effects";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { groupEntries } from "../../common/groups";

/**
 * Describes the actions that a change causes, for example "restart smtp_ip and smtp_service on node-01". Returns
 * undefined if it causes none.
 */
export function describeTransitionDiff(diff: TransitionDiff): string | undefined {
  const actions = actionsCausedByChange(diff);
  const resources = groupEntries(actions.map((action) => [formatAction(action).join("\n"), action.resource]));
  const parts = [...resources].map(([key, names]) => {
    const [verb, place] = key.split("\n");
    return `${verb} ${joinWithAnd(names)}${place}`;
  });
  return parts.length > 0 ? joinWithAnd(parts) : undefined;
}

/**
 * Returns the end of a sentence about a change, for example "will restart smtp_ip on node-01 (last time: smtp_ip 0.1
 * s)".
 *
 * @param cib the CIB before the change, with its status section
 * @param holdReason why the cluster does not act on the changed resources, if an operator has put them on hold
 */
export function describeChange(diff: TransitionDiff, cib: string, holdReason: string | undefined): string {
  const description = describeTransitionDiff(diff);
  return description === undefined
    ? `will not stop, restart or move anything${holdReason === undefined ? "" : ` as long as ${holdReason}`}`
    : `will ${description}${formatLastDurations(cib, diff)}`;
}

/**
 * Formats how long the restarted or moved resources took to start last time, including the stop if the history still
 * has it.
 */
function formatLastDurations(cib: string, diff: TransitionDiff): string {
  const restartedIds = new Set(
    actionsCausedByChange(diff)
      .filter(({ action, blocked }) => !blocked && (action === "restart" || action === "move"))
      .map(({ resource }) => resource),
  );
  const durations = parseRestartDurations(cib);
  const times = [...restartedIds].flatMap((id) => {
    const time = durations.get(id);
    return time === undefined ? [] : [{ id, time: time.took }];
  });
  const seconds = (time: number): string => `${(time / 1000).toFixed(1)} s`;
  const summary =
    times.length > 3
      ? `${seconds(times.reduce((sum, { time }) => sum + time, 0))} in total`
      : times.map(({ id, time }) => `${id} ${seconds(time)}`).join(", ");
  return summary === "" ? "" : ` (last time: ${summary})`;
}

const actionByEffect = {
  starts: "start",
  stops: "stop",
  restarts: "restart",
  moves: "move",
  reloads: "reload",
  "resets sessions": "reload",
  "is promoted": "promote",
  "is demoted": "demote",
  "is blocked": "stop",
  "is lost from sight": "make Pacemaker lose track of",
} as const satisfies Record<Effect["what"], string>;

/** Converts the net effects of a dry run to the actions of a single transition. */
export function effectsToTransitionDiff(effects: readonly Effect[]): TransitionDiff {
  const after = effects.flatMap(({ resource, what, from, to }): SimulatedAction[] => {
    const blocked = what === "is blocked";
    const common = { resource, action: actionByEffect[what], blocked };
    if (what === "moves") return [{ ...common, source: from[0]!, target: to[0]! }];
    const nodes = what === "starts" ? to : from;
    return nodes.length > 0 ? nodes.map((node) => ({ ...common, node })) : [common];
  });
  return { before: [], after };
}

/** Returns the actions that the scheduler plans only because of the change. */
export function actionsCausedByChange({ before, after }: TransitionDiff): SimulatedAction[] {
  const expected = new Set(before.map(actionKey));
  return after.filter((action) => !expected.has(actionKey(action)));
}

function actionKey(action: SimulatedAction): string {
  const { resource, node, source, target, blocked } = action;
  return JSON.stringify([resource, action.action, node, source, target, blocked]);
}

function formatAction({ action, node, source, target, blocked }: SimulatedAction): [verb: string, place: string] {
  const verb = blocked ? `be unable to ${action}` : action;
  // For a restart, crm_simulate gives the node as the source, and gives a target only if that is another node.
  const place = node ?? (source === target ? source : undefined);
  if (place !== undefined) return [verb, ` on ${place}`];
  if (target === undefined) return [verb, source ? ` on ${source}` : ""];
  return [verb, `${source ? ` from ${source}` : ""} to ${target}`];
}
