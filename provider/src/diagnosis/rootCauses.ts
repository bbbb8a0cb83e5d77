/** What is told as the cause of something that does not run, and what only as seen beside it. */
import {
  describeFailure,
  failuresOf,
  findingsOf,
  type Findings,
} from "./explain";
import { isByFailures } from "./causes/capacity";
import {
  listed,
  madeFor,
  pcsFor,
  usableNodes,
  type Evidence,
} from "./causes/evidence";
import { reasonsNotPromoted, unusable } from "./causes/notStarted";
import { blockedBy } from "./causes/settings";
import type { Situation } from "./inspectCluster";
import { chainOf } from "../model/placement";
import { adviceIn, type Advice } from "./remedies";
import { listedFailuresOf } from "./operationHistory";
import { isUnknown, missingOn } from "./missingAgent";
import { isDoubled, lostWith, placesOf } from "./locations";

/**
 * What is the cause, the likeliest leading, and what only stands beside it.
 *
 * @param wrong the primitives that do not run as they should
 * @param isAsked whether it was asked about by name: then all that bears on it is told
 */
export function causesOf(
  situation: Situation,
  wrong: readonly string[],
  isAsked: boolean,
): {
  readonly causes: readonly string[];
  readonly seen: readonly string[];
} {
  const found = findingsFor(situation, wrong);
  const { held, cluster, absent, own, failures, unclean, idle } = found;
  // That it is stopped has been said.
  const states = found.states.filter((line) => !line.endsWith(" is Stopped"));
  // On a node that is well, no other node's fencing mends it.
  const hasFailedHere =
    own.length === 0 && wrong.some((id) => isFailedHere(situation, id));
  // Where nothing could run at all, what had failed before is no cause.
  const hasNoNode =
    usableNodes(situation.evidence).length === 0 &&
    wrong.every((id) => placesOf(situation, id).length === 0);
  // Where it may not run since it has failed, what had failed tells more.
  const haveFailed =
    hasFailedHere ||
    (!hasNoNode &&
      (own.length + unclean.length === 0 || own.some(isByFailures)));
  // Where nothing in the configuration is to be ended, a node that is away is what is missing.
  const canBeEnded = own.some((line) => adviceIn(line).commands.length > 0);
  const isMissed = hasNoNode || (own.length > 0 && !canBeEnded);
  const isForIdle = isMissed || own.length + failures.length === 0;
  const nodes = [...unclean, ...(isForIdle ? idle : [])];
  const causes = [
    ...[...found.doubled, ...held, ...cluster, ...(isMissed ? absent : [])],
    ...(haveFailed ? failures : []),
    ...(canBeEnded ? [...own, ...nodes] : [...nodes, ...own]),
    ...(hasFailedHere || (!hasNoNode && own.length + nodes.length === 0)
      ? tryAgain(situation, wrong)
      : []),
  ];
  const others = haveFailed ? [] : failures;
  const away = isForIdle ? absent : [...absent, ...idle];
  return causes.length > 0
    ? {
        causes,
        seen: [...states, ...(isAsked && !isMissed ? away : []), ...others],
      }
    : { causes: absent, seen: [...states, ...others] };
}

function isFailedHere(situation: Situation, id: string): boolean {
  const usable = usableNodes(situation.evidence);
  return (
    situation.status.resources.get(id)?.failed === true &&
    placesOf(situation, id).some((node) => usable.includes(node))
  );
}

/**
 * The same where all instances of a clone run, and none is promoted.
 *
 * @param id the clone
 * @param primitives what it is made of
 */
export function causesNotPromoted(
  situation: Situation,
  id: string,
  primitives: readonly string[],
): string[] {
  const { cib, evidence } = situation;
  const { held, cluster, unclean } = findingsFor(situation, primitives);
  const failed = listedFailuresOf(situation, primitives).filter(
    ({ task }) => task === "promote",
  );
  return [
    ...[...held, ...cluster, ...unclean],
    ...failed.map((one) => describeFailure(one, cib)),
    ...reasonsNotPromoted(evidence, id),
    ...(failed.length > 0 ? tryAgain(situation, primitives) : []),
  ];
}

/** To part two resources is the last resort: where something else ends it, that is what is proposed. */
export function causesIn(lines: readonly string[]): Advice[] {
  const isParting = (line: string): boolean => line.endsWith(" parts them");
  return lines.map((line) => {
    const advice = adviceIn(line);
    return isParting(line) ? { ...advice, commands: [] } : advice;
  });
}

function tryAgain(situation: Situation, wrong: readonly string[]): string[] {
  const { evidence } = situation;
  const hasFailed = (id: string): boolean =>
    listedFailuresOf(situation, [id]).length > 0;
  const bundles = wrong.flatMap((id) =>
    impliedBy(evidence, id).some(hasFailed) ? bundleOf(evidence, id)! : [],
  );
  return [...new Set([...bundles, ...wrong.filter(hasFailed)])].map(
    (id) =>
      `once that is fixed, Pacemaker tries again where its failures are forgotten: ` +
      `"${pcsFor(evidence.placement, id)} cleanup ${id}" forgets them`,
  );
}

function bundleOf({ placement }: Evidence, id: string): string | undefined {
  return chainOf(placement, id).find(({ kind }) => kind === "bundle")?.id;
}

/** What Pacemaker adds to the bundle around a resource. */
function impliedBy(evidence: Evidence, id: string): string[] {
  const bundle = bundleOf(evidence, id);
  if (bundle === undefined) return [];
  return madeFor(evidence, bundle).filter(
    (one) => !evidence.placement.objects.has(one),
  );
}

interface Found extends Omit<Findings, "reasons"> {
  /** What is active on several nodes, and is to be on one. */
  readonly doubled: readonly string[];
  /** What concerns these resources, and not a node as a whole. */
  readonly own: readonly string[];
  /** Nodes that have to be fenced: they hold up what may run there. */
  readonly unclean: readonly string[];
  /** Nodes that are up, and run nothing. */
  readonly idle: readonly string[];
}

function findingsFor(situation: Situation, wrong: readonly string[]): Found {
  const { status, cib, evidence } = situation;
  const { reasons, ...found } = findingsOf(status, cib, wrong, evidence);
  const nodes = unusable(evidence);
  const missing = wrong
    .filter((id) => !status.resources.get(id)?.active)
    .flatMap((id) => {
      const line = missingOn(situation, id);
      if (line === undefined) return [];
      // Where a node that is away lacks nothing, that node is what is missing: the command would not help.
      const isForAnother = evidence.simulated.nodes.some(
        ({ name }) =>
          !usableNodes(evidence).includes(name) &&
          missingOn(situation, id, [name]) === undefined,
      );
      return isForAnother ? line.replace(/: "[^"]*"$/, "") : line;
    });
  const isUnclean = (line: string): boolean => line.includes("(UNCLEAN)");
  // What is in a container has scores for containers alone.
  const isExplained =
    missing.length > 0 ||
    wrong.some((id) => bundleOf(evidence, id) !== undefined);
  // What a node lacks is the reason where no other one is known.
  const own = reasons
    .filter((line) => !nodes.includes(line))
    .flatMap((line) => (isExplained && isUnknown(line) ? missing : [line]));
  return {
    ...found,
    states: found.states.map(
      (line, at) => lostWith(situation, wrong[at]!) ?? line,
    ),
    // Of one resource, each monitor may have failed in the same way.
    failures: [
      ...new Set([
        ...wrong.flatMap((id) =>
          impliedBy(evidence, id).flatMap((one) =>
            failuresOf(status, cib, one),
          ),
        ),
        ...found.failures,
      ]),
    ],
    doubled: wrong.flatMap((id) => {
      const one = status.resources.get(id);
      return one &&
        isDoubled(situation, one) &&
        blockedBy(evidence, id).length === 0
        ? `${id} is active on ${listed(placesOf(situation, id))} at the same time, and is to run on one node alone`
        : [];
    }),
    own: own.length + found.failures.length === 0 ? missing : [...new Set(own)],
    unclean: nodes.filter(isUnclean),
    idle: nodes.filter((line) => !isUnclean(line)),
  };
}
