/** Formats predicted and observed effects alike, with one line for each instance of a clone. */
import { choices, type Effects } from "../../harness/life/happened";
import type { Action, Instance } from "../constraints/allowed";

/** For each instance, the lines of which one must come true. Changes of role are left out. */
export function predictedByInstance({ effects }: Effects): string[][] {
  const single = effects
    .filter(({ what }) => what !== "is promoted" && what !== "is demoted")
    .flatMap((effect) => {
      const nodes = effect.what === "starts" ? effect.to : effect.from;
      return nodes.length > 1 ? nodes.map((node) => ({ ...effect, from: [node], to: [node] })) : [effect];
    });
  return choices({ effects: single });
}

export function happenedByInstance(
  before: readonly Instance[],
  after: readonly Instance[],
  actions: readonly Action[],
): string[] {
  const ids = new Set([...before, ...after].map(({ id }) => id));
  return [...ids]
    .flatMap((id) => {
      const nodesIn = (instances: readonly Instance[]): string[] =>
        instances.filter((one) => one.id === id).map(({ node }) => node);
      const [from, to] = [nodesIn(before), nodesIn(after)];
      if (from.length === 1 && to.length === 1 && from[0] !== to[0]) return [`${id} moves from ${from[0]} to ${to[0]}`];
      return [...new Set([...from, ...to])].flatMap((node) => {
        if (!to.includes(node)) return [`${id} stops on ${node}`];
        if (!from.includes(node)) return [`${id} starts on ${node}`];
        const isRestarted = actions.some((one) => one.task === "start" && one.id === id && one.node === node);
        return isRestarted ? [`${id} restarts on ${node}`] : [];
      });
    })
    .sort();
}
