import type { SimulatedAction } from "../model/simulatedActions";
import { durationsIn, type Effect } from "./effects";

/** What the cluster would do, without a change and with it. */
export interface Foresight {
  readonly before: readonly SimulatedAction[];
  readonly after: readonly SimulatedAction[];
}

/**
 * What a change makes the cluster do, in words: "restart smtp_ip and smtp_service on node-01". Undefined: nothing, or
 * only what it would do anyhow.
 */
export function describeForesight(foresight: Foresight): string | undefined {
  const resources = new Map<string, string[]>();
  for (const action of ownOf(foresight)) {
    const [verb, place] = wordsOf(action);
    const key = `${verb}\n${place}`;
    resources.set(key, [...(resources.get(key) ?? []), action.resource]);
  }
  const parts = [...resources].map(([key, names]) => {
    const [verb, place] = key.split("\n");
    return `${verb} ${listed(names)}${place}`;
  });
  return parts.length > 0 ? listed(parts) : undefined;
}

/**
 * The same as it is said of a change: "will restart smtp_ip on node-01 (last time: smtp_ip 0.1 s)".
 *
 * @param cib as it is before the change, with its status
 * @param held why the cluster does nothing about the change's resources, where an operator has it so
 */
export function describeChange(
  foresight: Foresight,
  cib: string,
  held: string | undefined,
): string {
  const description = describeForesight(foresight);
  return description === undefined
    ? `will not stop, restart or move anything${held === undefined ? "" : ` as long as ${held}`}`
    : `will ${description}${lastTime(cib, foresight)}`;
}

/** How long the last start took of what is stopped and started again, with the stop before it where a node still knows that. */
function lastTime(cib: string, foresight: Foresight): string {
  const again = new Set(
    ownOf(foresight)
      .filter(
        ({ action, blocked }) =>
          !blocked && (action === "restart" || action === "move"),
      )
      .map(({ resource }) => resource),
  );
  const took = durationsIn(cib);
  const times = [...again].flatMap((id) => {
    const time = took.get(id);
    return time === undefined ? [] : [{ id, time: time.took }];
  });
  const seconds = (time: number): string => `${(time / 1000).toFixed(1)} s`;
  const words =
    times.length > 3
      ? `${seconds(times.reduce((sum, { time }) => sum + time, 0))} in all`
      : times.map(({ id, time }) => `${id} ${seconds(time)}`).join(", ");
  return words === "" ? "" : ` (last time: ${words})`;
}

const actions = {
  starts: "start",
  stops: "stop",
  restarts: "restart",
  moves: "move",
  reloads: "reload",
  "is promoted": "promote",
  "is demoted": "demote",
  "is blocked": "stop",
  "is lost from sight": "lose sight of",
} as const satisfies Record<Effect["what"], string>;

/** What comes of all transitions of a rehearsal, as if one did it. */
export function foresightOf(effects: readonly Effect[]): Foresight {
  const after = effects.flatMap(
    ({ resource, what, from, to }): SimulatedAction[] => {
      const blocked = what === "is blocked";
      const common = { resource, action: actions[what], blocked };
      if (what === "moves")
        return [{ ...common, source: from[0]!, target: to[0]! }];
      const nodes = what === "starts" ? to : from;
      return nodes.length > 0
        ? nodes.map((node) => ({ ...common, node }))
        : [common];
    },
  );
  return { before: [], after };
}

/** What it would not do anyhow. */
export function ownOf({ before, after }: Foresight): SimulatedAction[] {
  const expected = new Set(before.map(keyOf));
  return after.filter((action) => !expected.has(keyOf(action)));
}

function keyOf(action: SimulatedAction): string {
  const { resource, node, source, target, blocked } = action;
  return JSON.stringify([
    ...[resource, action.action, node, source, target, blocked],
  ]);
}

function wordsOf({
  action,
  node,
  source,
  target,
  blocked,
}: SimulatedAction): [verb: string, place: string] {
  const verb = blocked ? `be unable to ${action}` : action;
  // A restart names its node as the source, and the target only where that is another one.
  const place = node ?? (source === target ? source : undefined);
  if (place !== undefined) return [verb, ` on ${place}`];
  if (target === undefined) return [verb, source ? ` on ${source}` : ""];
  return [verb, `${source ? ` from ${source}` : ""} to ${target}`];
}

/** "a", "a and b", "a, b and c". */
export function listed(words: readonly string[]): string {
  const last = words.at(-1) ?? "";
  return words.length > 1
    ? `${words.slice(0, -1).join(", ")} and ${last}`
    : last;
}
