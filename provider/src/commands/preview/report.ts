/** What a rehearsal has shown, as data: what is printed in any form is made from it. */
import {
  counted,
  disruptionOf,
  wordsOf,
  type Disruption,
  type Effect,
} from "../../preview/effects";
import { asidesInWords } from "../../preview/shadow/systemd";
import { proviso } from "../../preview/messages";
import {
  isElsewhere,
  type Operation,
  type Outcome,
  type Rehearsal,
  type Survival,
} from "../../preview/dryRun";
import { describeForesight } from "../../preview/transitionDiff";

export interface Result {
  readonly urn: string;
  readonly name: string;
  readonly resourceId: string;
  readonly kind: string;
  readonly verb: string;
  readonly outcome: Outcome;
  readonly why?: string;
  /** Another cluster's: what happens here to one of the same id is not its. */
  readonly isElsewhere?: true;
}

export interface Report {
  readonly hosts: readonly string[];
  readonly nodes: readonly string[];
  readonly results: readonly Result[];
  readonly effects: readonly (Effect & {
    readonly disruption: Disruption;
    readonly words: string;
    /** Whether the program declares it. */
    readonly declared: boolean;
  })[];
  /** What the cluster is about to do in any case, in words. */
  readonly pending?: string;
  /** What is stopped or disabled on the nodes themselves. */
  readonly units: readonly string[];
  /** How many transitions it takes. */
  readonly transitions: number;
  /** By resource: the nodes on which it runs. */
  readonly before: Readonly<Record<string, readonly string[]>>;
  readonly after: Readonly<Record<string, readonly string[]>>;
  /** What is declared and would not run: why, one sentence a line. */
  readonly stopped: Readonly<Record<string, readonly string[]>>;
  /** Where it was asked for: what the loss of each node, or of several, would stop. */
  readonly losses?: readonly {
    readonly lost: readonly string[];
    /** Why those that are left would have no quorum. */
    readonly noQuorum?: string;
    readonly stopped: Readonly<Record<string, readonly string[]>>;
  }[];
}

/** @param happening what the rehearsal makes the cluster do */
export function reportOf(
  hosts: readonly string[],
  { paper, results, stopped }: Rehearsal,
  happening: readonly Effect[],
  survival?: readonly Survival[],
): Report {
  const { first, pending, turns, asides } = paper;
  const last = paper.now();
  const isOther = ({ inputs }: Operation): boolean =>
    isElsewhere(paper.connection, inputs);
  const all = new Set(
    results
      .filter(({ operation }) => !isOther(operation))
      .map(({ operation }) => String(operation.inputs.resourceId)),
  );
  const effects = happening.map((effect) => ({
    ...effect,
    disruption: disruptionOf(effect),
    words: wordsOf(effect),
    declared: all.has(effect.resource),
  }));
  const anyhow = describeForesight({ before: [], after: pending });
  const after = placesOf(last);
  return {
    hosts,
    nodes: last.status.nodes.map(({ name }) => name),
    results: results.map(
      ({ operation, outcome, why = granted(operation, outcome) }) => ({
        urn: operation.urn,
        name: operation.name,
        resourceId: String(operation.inputs.resourceId),
        kind: operation.kind,
        verb: operation.verb,
        outcome,
        ...(why === undefined ? {} : { why }),
        ...(isOther(operation) ? { isElsewhere: true as const } : {}),
      }),
    ),
    effects,
    ...(anyhow === undefined ? {} : { pending: anyhow }),
    units: asidesInWords(asides),
    transitions: turns.filter((turn) => turn.length > 0).length,
    before: placesOf(first),
    after,
    stopped: Object.fromEntries(stopped),
    ...(survival
      ? {
          losses: survival.map((one) => ({
            ...one,
            stopped: Object.fromEntries(one.stopped),
          })),
        }
      : {}),
  };
}

/** What happens to a resource, in words. */
export function wordsAbout({ effects }: Report, about: Result): string[] {
  return about.isElsewhere
    ? []
    : effects
        .filter(({ resource }) => resource === about.resourceId)
        .map(({ words }) => words);
}

/** Those of which there is something to say. */
export const resultsToTell = (report: Report): Result[] =>
  report.results.filter(
    (one) => one.outcome !== "unchanged" || wordsAbout(report, one).length > 0,
  );

const granted = (operation: Operation, outcome: Outcome): string | undefined =>
  outcome === "created" ? proviso(operation) : undefined;

/** Each loss that would stop something, as it is said. */
export function lossesTitled({
  losses = [],
}: Report): { title: string; stopped: Report["stopped"] }[] {
  return losses
    .filter(({ stopped }) => Object.keys(stopped).length > 0)
    .map(({ lost, noQuorum, stopped }) => ({
      title: `After the loss of ${lost.join(" and ")}${noQuorum === undefined ? "" : ` (no quorum: ${noQuorum})`} these would run nowhere:`,
      stopped,
    }));
}

/** That no loss stops anything; undefined where it was not asked for, or is not so. */
export function survivesAll({ losses, stopped }: Report): string | undefined {
  // What runs nowhere anyway survives nothing.
  if (!losses || Object.keys(stopped).length > 0) return undefined;
  if (losses.some(({ stopped }) => Object.keys(stopped).length > 0))
    return undefined;
  const most = Math.max(0, ...losses.map(({ lost }) => lost.length));
  return most === 1
    ? "Whichever node is lost, what runs goes on running."
    : `Whichever ${most} nodes are lost at once, what runs goes on running.`;
}

function placesOf({
  status,
}: {
  status: Rehearsal["paper"]["first"]["status"];
}): Record<string, readonly string[]> {
  return Object.fromEntries(
    [...status.resources]
      .filter(([, found]) => !found.orphaned)
      .map(([id, { active, nodes }]) => [id, active ? [...nodes].sort() : []]),
  );
}

/** "2 start, 1 restarts, 3 move", or that nothing does. */
export function summaryOf({ effects, results }: Report): string {
  const counts = counted(effects.filter(({ isUnit }) => !isUnit));
  // Those that stop on the same nodes are one thing to tell.
  const units = new Map<string, string[]>();
  for (const { resource, from } of effects.filter(({ isUnit }) => isUnit)) {
    const nodes = from.join(", ");
    units.set(nodes, [...(units.get(nodes) ?? []), resource]);
  }
  const refused = results.filter(({ outcome }) => outcome === "refused").length;
  return [
    counts.length > 0 ? counts.join(", ") : "nothing stops, moves or starts",
    ...[...units].map(
      ([nodes, names]) => `systemd stops ${names.join(" and ")} on ${nodes}`,
    ),
    ...(refused > 0 ? [`${refused} refused`] : []),
  ].join("; ");
}
