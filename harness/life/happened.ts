/** What the cluster did between two moments, in the words in which `pulumi-pacemaker preview` predicts it. */
import type { Lab } from "../../lab";
import { statuses } from "../cluster";
import { Operations } from "./operations";

export interface Moment {
  /** By resource: where it runs. */
  readonly places: ReadonlyMap<string, readonly string[]>;
  readonly operations: Operations;
}

/** The effects of a preview, as `--json` prints them. */
export interface Effects {
  readonly effects: readonly {
    readonly resource: string;
    readonly what: string;
    readonly from: readonly string[];
    readonly to: readonly string[];
    readonly orTo?: readonly string[];
    readonly declared: boolean;
    readonly isUnit?: boolean;
  }[];
}

async function placesIn(lab: Lab): Promise<Moment["places"]> {
  const known = await statuses(lab);
  return new Map([...known].map(([id, { nodes }]) => [id, nodes]));
}

export async function momentOf(lab: Lab): Promise<Moment> {
  const operations = await Operations.watch(lab);
  return { places: await placesIn(lab), operations };
}

/** What became of each resource since then: "web moves from node-01 to node-02". */
export async function happenedSince(lab: Lab, before: Moment): Promise<string[]> {
  const places = await placesIn(lab);
  const operations = await before.operations.all();
  return [...new Set([...before.places.keys(), ...places.keys()])]
    .flatMap((id) => {
      const from = (before.places.get(id) ?? []).join();
      const to = (places.get(id) ?? []).join();
      if (from === to) {
        const isNew = operations.some(({ task, resource, ok }) => task === "start" && resource === id && ok);
        return isNew && to !== "" ? [`${id} restarts on ${to}`] : [];
      }
      if (from === "") return [`${id} starts on ${to}`];
      if (to === "") return [`${id} stops on ${from}`];
      return [`${id} moves from ${from} to ${to}`];
    })
    .sort();
}

/** The predicted effects in the same words, each with its alternatives. An empty line means that nothing happens. */
export const choices = ({ effects }: Effects): string[][] =>
  effects
    .filter(({ isUnit }) => isUnit !== true)
    .map(({ resource, what, from, to, orTo = [] }) =>
      what === "moves"
        ? [to.join(), ...orTo].flatMap((node) =>
            from.includes(node)
              ? [`${resource} restarts on ${node}`, ""]
              : [`${resource} moves from ${from.join()} to ${node}`],
          )
        : [(what === "starts" ? to : from).join(), ...orTo].map(
            (nodes) =>
              // So crm_mon shows it.
              `${resource} ${what === "is lost from sight" ? "stops" : what} on ${nodes}`,
          ),
    )
    .sort(([one = ""], [other = ""]) => (one < other ? -1 : 1));
