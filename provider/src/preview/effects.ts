/** What the cluster does, by resource: the transitions of a rehearsal as a person counts them. */
import type { SimulatedAction } from "../model/simulatedActions";
import type { ResourceStatus } from "../model/status";

/** In the order in which a service minds it. */
export const disruptions = [
  "none",
  "reload",
  "restart",
  "move",
  "stop",
] as const;

export type Disruption = (typeof disruptions)[number];

export interface Effect {
  readonly resource: string;
  readonly what:
    | "starts"
    | "stops"
    | "restarts"
    | "moves"
    | "reloads"
    | "is promoted"
    | "is demoted"
    /** Pacemaker would have to, and cannot: a stop has failed, or nobody can fence. */
    | "is blocked"
    /** It is unmanaged, and Pacemaker looks for it where it is not: see unmanaged.ts. */
    | "is lost from sight";
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Nodes on which it may end up instead, the one where it runs now included: see choices.ts. */
  readonly orTo?: readonly string[];
  /** The clones whose promotion it waits for. Their agents choose the node, so `to` is only one of the possible outcomes. */
  readonly afterPromotionOf?: readonly string[];
  /** How often it is stopped on the way, where more than once. */
  readonly times?: number;
  /** How long its last stop and start took, in milliseconds, as Pacemaker recorded them; where it stops and starts. */
  readonly lastTook?: number;
  /** Whether that is of the start alone: a node that has started it again forgets the stop. */
  readonly isStartAlone?: true;
  /** Whether it is a unit that systemd runs, and no resource of the cluster. */
  readonly isUnit?: true;
}

/** What crm_simulate calls an action by which something that runs is stopped, whatever becomes of it then. */
const stopping = ["stop", "restart", "move", "recover"];

type Resources = ReadonlyMap<string, ResourceStatus>;

/**
 * @param before what ran where, before the first transition
 * @param after what runs where after the last
 */
export function effectsOf(
  before: Resources,
  after: Resources,
  actions: readonly SimulatedAction[],
  took: ReadonlyMap<string, LastTime> = new Map(),
): Effect[] {
  const ids = [...new Set([...before.keys(), ...after.keys()])];
  return ids.flatMap((resource): Effect[] => {
    const mine = actions.filter((one) => one.resource === resource);
    const from = activeOn(before.get(resource));
    const to = activeOn(after.get(resource));
    const did = (...names: string[]) =>
      mine.filter(({ action, blocked }) => names.includes(action) && !blocked);
    const effect = (
      what: Effect["what"],
      on: Pick<Effect, "from" | "to"> = { from, to },
    ): Effect => {
      const stops = did(...stopping).length;
      const time = took.get(resource);
      return {
        ...{ resource, what, ...on },
        ...(from.length === 1 && stops > 1 ? { times: stops } : {}),
        ...(["restarts", "moves"].includes(what) && time !== undefined
          ? {
              lastTook: time.took,
              ...(time.isStartAlone ? { isStartAlone: true } : {}),
            }
          : {}),
      };
    };
    // What cannot start, or be promoted, is as it was: only a stop that cannot happen keeps something from its work.
    const isStuck = mine.some(
      ({ action, blocked }) =>
        blocked === true && action !== "start" && action !== "promote",
    );
    if (isStuck) return [effect("is blocked")];
    const left = from.filter((node) => !to.includes(node));
    const come = to.filter((node) => !from.includes(node));
    if (from.length === 1 && to.length === 1 && left.length === 1)
      return [effect("moves")];
    const changed = [
      ...(left.length > 0 ? [effect("stops", { from: left, to: [] })] : []),
      ...(come.length > 0 ? [effect("starts", { from: [], to: come })] : []),
    ];
    const stayed = from.filter((node) => to.includes(node));
    const restarted = stayed.filter((node) =>
      did(...stopping).some(
        (one) => (one.source ?? one.node ?? stayed[0]) === node,
      ),
    );
    if (restarted.length > 0)
      return [
        ...changed,
        effect("restarts", { from: restarted, to: restarted }),
      ];
    const turned = (what: Effect["what"], action: string): Effect[] => {
      const found = did(action, "re-promote");
      if (found.length === 0) return [];
      const nodes = found.flatMap((one) => one.source ?? one.node ?? []);
      const on = nodes.length > 0 ? nodes : stayed;
      return [effect(what, { from: on, to: on })];
    };
    const demoted = turned("is demoted", "demote");
    // What starts or stops as well says by itself what becomes of it there.
    if (changed.length > 0)
      return [
        ...changed,
        ...demoted.filter(({ from: on }) =>
          on.some((node) => stayed.includes(node)),
        ),
      ];
    if (stayed.length === 0) return [];
    if (did("reload").length > 0) return [effect("reloads")];
    return [...demoted, ...turned("is promoted", "promote")];
  });
}

function activeOn(found: ResourceStatus | undefined): string[] {
  return found?.active === true && !found.orphaned
    ? [...found.nodes].sort()
    : [];
}

/** How much a service minds it. What starts disturbs nobody. */
export function disruptionOf({ what }: Pick<Effect, "what">): Disruption {
  switch (what) {
    case "reloads":
      return "reload";
    case "restarts":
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

export function isBeyond(
  effect: Pick<Effect, "what">,
  most: Disruption,
): boolean {
  return disruptions.indexOf(disruptionOf(effect)) > disruptions.indexOf(most);
}

/** "restarts on node-01 (its last stop and start took 2.1 s)". */
export function wordsOf(effect: Effect): string {
  const { what, from, to, orTo, times, lastTook, isStartAlone } = effect;
  const promotion =
    effect.afterPromotionOf &&
    `after the promotion of ${effect.afterPromotionOf.join(" and ")}`;
  if (promotion !== undefined && what === "starts")
    return `starts ${promotion}`;
  const on = (nodes: readonly string[]) =>
    nodes.length > 0 ? ` on ${nodes.join(", ")}` : "";
  const place =
    what === "moves"
      ? ` from ${from.join(", ")} to ${to.join(", ")}`
      : what === "starts"
        ? on(to)
        : on(from);
  const details = [
    ...(promotion === undefined
      ? []
      : [`${promotion}, whose agent chooses the node`]),
    ...(orTo === undefined
      ? []
      : [
          `or ${orTo.map((node) => (from.includes(node) ? `back to ${node}` : node)).join(" or ")}`,
        ]),
    ...(times === undefined ? [] : [`stopped ${times} times on the way`]),
    ...(lastTook === undefined
      ? []
      : [
          `its last ${isStartAlone ? "" : "stop and "}start took ${(lastTook / 1000).toFixed(1)} s`,
        ]),
  ];
  return `${what}${place}${details.length > 0 ? ` (${details.join("; ")})` : ""}`;
}

/** How many there are of each sort, the worst first: ["3 move", "2 start"]. */
export function counted(effects: readonly Effect[]): string[] {
  const sorts = [
    ["is blocked", "blocked"],
    ["is lost from sight", "lost from sight"],
    ["stops", "stop"],
    ["moves", "move"],
    ["restarts", "restart"],
    ["is demoted", "demoted"],
    ["reloads", "reload"],
    ["is promoted", "promoted"],
    ["starts", "start"],
  ] as const;
  return sorts.flatMap(([what, word]) => {
    const count = effects.filter((effect) => effect.what === what).length;
    return count > 0 ? [`${count} ${word}`] : [];
  });
}

/** How long the last stop and start of a resource took together, in milliseconds. */
interface LastTime {
  readonly took: number;
  readonly isStartAlone?: true;
}

/** By resource, as the CIB's status has it. */
export function durationsIn(cib: string): ReadonlyMap<string, LastTime> {
  const found = new Map<string, { start?: Timed; stop?: Timed }>();
  const status = cib.slice(Math.max(0, cib.lastIndexOf("<status>")));
  for (const [, name = "", body = ""] of status.matchAll(
    /<lrm_resource id="([^"]*)"[^>]*?(?<!\/)>([\s\S]*?)<\/lrm_resource>/g,
  ))
    for (const [operation] of body.matchAll(/<lrm_rsc_op [^>]*>/g)) {
      const value = (attribute: string) =>
        new RegExp(` ${attribute}="([^"]*)"`).exec(operation)?.[1];
      const task = value("operation");
      if (task !== "start" && task !== "stop") continue;
      const took = Number(value("exec-time") ?? NaN);
      const at = Number(value("last-rc-change") ?? 0);
      if (!Number.isFinite(took) || value("rc-code") !== "0") continue;
      const id = name.split(":")[0]!;
      const known = found.get(id) ?? {};
      if ((known[task]?.at ?? -1) < at) known[task] = { at, took };
      found.set(id, known);
    }
  return new Map(
    [...found].flatMap(([id, { start, stop }]) =>
      start
        ? [
            [
              id,
              stop
                ? { took: start.took + stop.took }
                : { took: start.took, isStartAlone: true },
            ] as const,
          ]
        : [],
    ),
  );
}

interface Timed {
  readonly at: number;
  readonly took: number;
}
