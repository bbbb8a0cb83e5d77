/**
 * Reduces the transitions of a dry run to their net effect on each resource, such as a restart or a move, and formats
 * those effects.
 */
import { disruptions, type Disruption } from "../../pacemaker/model/disruption";
import type { SimulatedAction } from "../../pacemaker/model/simulation";
import type { ResourceStatus } from "../../pacemaker/model/status";

/** What happens to one resource over all transitions of a dry run. */
export interface Effect {
  readonly resource: string;
  readonly what:
    | "starts"
    | "stops"
    | "restarts"
    | "moves"
    | "reloads"
    /** The service reloads, and ends the sessions that its clients have open. */
    | "resets sessions"
    | "is promoted"
    | "is demoted"
    /** Pacemaker needs to act on the resource but cannot, because a stop has failed or fencing is not possible. */
    | "is blocked"
    /**
     * The resource is unmanaged, and Pacemaker monitors an address that the resource does not have. See unmanaged.ts.
     */
    | "is lost from sight";
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Other nodes on which the resource may end up, possibly including its current node. See alternatives.ts. */
  readonly orTo?: readonly string[];
  /** The clones whose promotion it waits for. Their agents choose the node, so `to` is only one of the possible outcomes. */
  readonly afterPromotionOf?: readonly string[];
  /** How many times the resource is stopped. Set only if that is more than once. */
  readonly times?: number;
  /**
   * For a restart or a move: how long the resource's last stop and start took in milliseconds, as recorded by
   * Pacemaker.
   */
  readonly lastTook?: number;
  /** Whether `lastTook` covers only the start. A node's history drops the stop once the resource starts there again. */
  readonly isStartAlone?: true;
  /** Whether `resource` names a systemd unit that runs outside the cluster. */
  readonly isUnit?: true;
}

/** The crm_simulate actions that stop a running resource, whether or not it starts again. */
const stoppingActions = ["stop", "restart", "move", "recover"];

type Resources = ReadonlyMap<string, ResourceStatus>;

/**
 * Returns the net effects of a series of scheduler actions on each resource.
 *
 * @param before the status of the resources before the first transition
 * @param after their status after the last transition
 */
export function computeEffects(
  before: Resources,
  after: Resources,
  actions: readonly SimulatedAction[],
  durations: ReadonlyMap<string, RestartDuration> = new Map(),
): Effect[] {
  const ids = [...new Set([...before.keys(), ...after.keys()])];
  return ids.flatMap((resource): Effect[] => {
    const ownActions = actions.filter((scheduled) => scheduled.resource === resource);
    const from = activeNodes(before.get(resource));
    const to = activeNodes(after.get(resource));
    const runnableActions = (...names: string[]) =>
      ownActions.filter(({ action, blocked }) => names.includes(action) && !blocked);
    const effect = (what: Effect["what"], on: Pick<Effect, "from" | "to"> = { from, to }): Effect => {
      const stops = runnableActions(...stoppingActions).length;
      const time = durations.get(resource);
      return {
        resource,
        what,
        ...on,
        ...(from.length === 1 && stops > 1 ? { times: stops } : {}),
        ...(["restarts", "moves"].includes(what) && time !== undefined
          ? { lastTook: time.took, ...(time.isStartAlone ? { isStartAlone: true } : {}) }
          : {}),
      };
    };
    // A blocked start or promotion leaves the resource as it was, so only other blocked actions count as a disruption.
    const isBlocked = ownActions.some(
      ({ action, blocked }) => blocked === true && action !== "start" && action !== "promote",
    );
    if (isBlocked) return [effect("is blocked")];
    const stoppedOn = from.filter((node) => !to.includes(node));
    const startedOn = to.filter((node) => !from.includes(node));
    if (from.length === 1 && to.length === 1 && stoppedOn.length === 1) return [effect("moves")];
    const changed = [
      ...(stoppedOn.length > 0 ? [effect("stops", { from: stoppedOn, to: [] })] : []),
      ...(startedOn.length > 0 ? [effect("starts", { from: [], to: startedOn })] : []),
    ];
    const stayed = from.filter((node) => to.includes(node));
    const restarted = stayed.filter((node) =>
      runnableActions(...stoppingActions).some(
        (scheduled) => (scheduled.source ?? scheduled.node ?? stayed[0]) === node,
      ),
    );
    if (restarted.length > 0) return [...changed, effect("restarts", { from: restarted, to: restarted })];
    const roleChange = (what: Effect["what"], action: string): Effect[] => {
      const roleActions = runnableActions(action, "re-promote");
      if (roleActions.length === 0) return [];
      const nodes = roleActions.flatMap((scheduled) => scheduled.source ?? scheduled.node ?? []);
      const on = nodes.length > 0 ? nodes : stayed;
      return [effect(what, { from: on, to: on })];
    };
    const demoted = roleChange("is demoted", "demote");
    // If instances also start or stop, report a demotion only if it affects a node on which the resource keeps running.
    if (changed.length > 0)
      return [...changed, ...demoted.filter(({ from: on }) => on.some((node) => stayed.includes(node)))];
    if (stayed.length === 0) return [];
    if (runnableActions("reload").length > 0) return [effect("reloads")];
    return [...demoted, ...roleChange("is promoted", "promote")];
  });
}

function activeNodes(resource: ResourceStatus | undefined): string[] {
  return resource?.active === true && !resource.orphaned ? [...resource.nodes].sort() : [];
}

/** Returns the disruption level of an effect. Starts and promotions disrupt nothing. */
export function disruptionOf({ what }: Pick<Effect, "what">): Disruption {
  switch (what) {
    case "reloads":
      return "reload";
    case "restarts":
    case "resets sessions":
    case "is demoted":
      return "restart";
    case "moves":
      return "move";
    case "stops":
    case "is blocked":
      return "stop";
    default:
      return "none";
  }
}

/** Whether the effect is more disruptive than the limit allows. */
export function exceedsLimit(effect: Pick<Effect, "what">, limit: Disruption): boolean {
  return disruptions.indexOf(disruptionOf(effect)) > disruptions.indexOf(limit);
}

/** Returns the printed words for `Effect.what`, whose values are part of the JSON output. */
export function formatEffectVerb(what: Effect["what"]): string {
  if (what === "resets sessions") return "reloads and resets open sessions";
  return what === "is lost from sight" ? "is no longer tracked by Pacemaker" : what;
}

/** Formats an effect, for example "restarts on node-01 (its last stop and start took 2.1 s)". */
export function formatEffect(effect: Effect): string {
  const { what, from, to, orTo, times, lastTook, isStartAlone } = effect;
  const promotion = effect.afterPromotionOf && `after the promotion of ${effect.afterPromotionOf.join(" and ")}`;
  if (promotion !== undefined && what === "starts") return `starts ${promotion}`;
  const on = (nodes: readonly string[]) => (nodes.length > 0 ? ` on ${nodes.join(", ")}` : "");
  const place =
    what === "moves" ? ` from ${from.join(", ")} to ${to.join(", ")}` : what === "starts" ? on(to) : on(from);
  const details = [
    ...(promotion === undefined ? [] : [`${promotion}, whose agent chooses the node`]),
    ...(orTo === undefined
      ? []
      : [`or ${orTo.map((node) => (from.includes(node) ? `back to ${node}` : node)).join(" or ")}`]),
    ...(times === undefined ? [] : [`stopped ${times} times during the update`]),
    ...(lastTook === undefined
      ? []
      : [`its last ${isStartAlone ? "" : "stop and "}start took ${(lastTook / 1000).toFixed(1)} s`]),
  ];
  return `${formatEffectVerb(what)}${place}${details.length > 0 ? ` (${details.join("; ")})` : ""}`;
}

/** Counts the effects by type, the most disruptive first: ["3 moves", "1 start"]. */
export function formatEffectCounts(effects: readonly Effect[]): string[] {
  const labels = [
    ["is blocked", "blocked resource"],
    ["is lost from sight", "untracked resource"],
    ["stops", "stop"],
    ["moves", "move"],
    ["restarts", "restart"],
    ["is demoted", "demotion"],
    ["resets sessions", "session reset"],
    ["reloads", "reload"],
    ["is promoted", "promotion"],
    ["starts", "start"],
  ] as const;
  return labels.flatMap(([what, label]) => {
    const count = effects.filter((effect) => effect.what === what).length;
    return count > 0 ? [`${count} ${label}${count === 1 ? "" : "s"}`] : [];
  });
}

/** How long the last stop and start of a resource took together, in milliseconds. */
interface RestartDuration {
  readonly took: number;
  readonly isStartAlone?: true;
}

/** Returns, by resource id, the duration of the last successful stop and start in the CIB's status section. */
export function parseRestartDurations(cib: string): ReadonlyMap<string, RestartDuration> {
  const lastOperations = new Map<string, { start?: TimedOperation; stop?: TimedOperation }>();
  const status = cib.slice(Math.max(0, cib.lastIndexOf("<status>")));
  for (const [, name = "", body = ""] of status.matchAll(
    /<lrm_resource id="([^"]*)"[^>]*?(?<!\/)>([\s\S]*?)<\/lrm_resource>/g,
  ))
    for (const [operation] of body.matchAll(/<lrm_rsc_op [^>]*>/g)) {
      const value = (attribute: string) => new RegExp(` ${attribute}="([^"]*)"`).exec(operation)?.[1];
      const task = value("operation");
      if (task !== "start" && task !== "stop") continue;
      const took = Number(value("exec-time") ?? NaN);
      const at = Number(value("last-rc-change") ?? 0);
      if (!Number.isFinite(took) || value("rc-code") !== "0") continue;
      const id = name.split(":")[0]!;
      const known = lastOperations.get(id) ?? {};
      if ((known[task]?.at ?? -1) < at) known[task] = { at, took };
      lastOperations.set(id, known);
    }
  return new Map(
    [...lastOperations].flatMap(([id, { start, stop }]) =>
      start ? [[id, stop ? { took: start.took + stop.took } : { took: start.took, isStartAlone: true }] as const] : [],
    ),
  );
}

interface TimedOperation {
  readonly at: number;
  readonly took: number;
}
