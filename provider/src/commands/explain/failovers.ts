/** The last moves of each resource, out of what the nodes remember of its operations. */
import { nodesOf } from "../../diagnosis/causes/evidence";
import { preferencesFor } from "../../diagnosis/causes/location";
import { whyIdle } from "../../diagnosis/causes/otherNodes";
import type { Situation } from "../../diagnosis/inspectCluster";
import type { PastOperation } from "../../model/history";
import { isClone } from "../../model/inherited";
import { chainOf, primitivesIn } from "../../model/placement";
import { formatSummary } from "../../diagnosis/diagnostic";
import {
  listedFailuresOf,
  pastOperationsOf,
} from "../../diagnosis/operationHistory";
import { lostBefore, reaction } from "../../diagnosis/lostNodes";
import { healthVerdictsIn } from "../../diagnosis/smtp";

export interface Failover {
  /** The group, or the resource that stands by itself. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  /**
   * Milliseconds since the epoch, in whole seconds: when its failure was seen, or else when it began to stop; where its node was
   * lost, when it began to start on the other one.
   */
  readonly at: number;
  /** From then until it was started on the other node, in milliseconds; of the last move only: the next one writes over it. */
  readonly took?: number;
  /** As far as it can still be told. */
  readonly cause?: string;
}

/** All that is remembered, the latest leading. A node remembers one stop of each resource, until it is started there again. */
export function failoversIn(situation: Situation): Failover[] {
  const { placement } = situation.evidence;
  return [...placement.objects.values()]
    .filter(
      ({ id, parent, kind }) =>
        parent === undefined &&
        kind !== "clone" &&
        !chainOf(placement, id).some(isClone),
    )
    .flatMap(({ id }) => movesOf(situation, id))
    .sort((one, other) => other.at - one.at);
}

function movesOf(situation: Situation, id: string): Failover[] {
  const { evidence } = situation;
  const members = primitivesIn(evidence.placement, id);
  const own = pastOperationsOf(situation, members);
  const done = own.filter(
    ({ exitCode, isFailure }) => exitCode === 0 && !isFailure,
  );
  // What has failed to start on a node never ran there.
  const hasRun = ({ node, resource }: PastOperation): boolean =>
    !own.some(
      (one) =>
        one.isFailure &&
        one.task === "start" &&
        one.node === node &&
        one.resource === resource,
    );
  const stops = done.filter((one) => one.task === "stop" && hasRun(one));
  // Of a group with a member that is stopped, the others have moved all the same.
  const [here] = members.flatMap((one) => nodesOf(evidence, one));
  const moved = done.filter(
    (one) => one.task === "start" || stops.includes(one),
  );
  const lost =
    here === undefined ? undefined : lostBefore(situation, own, moved, here);
  // The first of its stops on each node: they follow each other.
  const left = [
    ...stops.filter(
      ({ node }, at) => stops.findIndex((one) => one.node === node) === at,
    ),
    ...(lost ? [lost] : []),
  ].sort((one, other) => one.began - other.began);
  return left.flatMap((stop, at): Failover[] => {
    const next = left[at + 1];
    const to = next?.node ?? here;
    if (to === undefined || to === stop.node) return [];
    if ("cause" in stop) {
      const { node: from, began, cause } = stop;
      return [{ id, from, to, at: began, cause }];
    }
    const failure = own.findLast(
      (one) =>
        one.isFailure &&
        one.node === stop.node &&
        one.began <= stop.began + 1000 &&
        one.began >= stop.began - reaction,
    );
    const began = Math.min(stop.began, failure?.began ?? stop.began);
    const starts = done.filter(
      (one) => one.task === "start" && one.node === to,
    );
    const took = next
      ? undefined
      : timeOf(
          began,
          stops.filter(({ node }) => node === stop.node),
          starts,
        );
    const cause = failure
      ? wordsOf(situation, failure)
      : next
        ? undefined
        : causeNow(situation, id, stop.node, to);
    return [
      {
        ...{ id, from: stop.node, to, at: began },
        ...(took === undefined ? {} : { took }),
        ...(cause === undefined ? {} : { cause }),
      },
    ];
  });
}

/**
 * How long a move took, from its beginning to the last start. Of each member a node remembers only the last one: where that came
 * much later, it was started once more, and where it came before the stop, the nodes' clocks differ. Then nobody knows.
 */
function timeOf(
  began: number,
  stops: readonly PastOperation[],
  starts: readonly PastOperation[],
): number | undefined {
  let last = Math.max(began, ...stops.map(({ ended }) => ended));
  for (const start of starts) {
    if (start.began - last > reaction) return undefined;
    last = Math.max(last, start.ended);
  }
  const end = starts.at(-1)?.ended;
  return end === undefined || end < began ? undefined : end - began;
}

function wordsOf(
  situation: Situation,
  { resource, node, task, exitCode, exitReason }: PastOperation,
): string {
  const said = listedFailuresOf(situation, [resource]).find(
    (one) => one.node === node,
  );
  const why =
    exitReason || said?.exitStatus.toLowerCase() || `exit code ${exitCode}`;
  return task === "monitor"
    ? `${resource}: ${why}`
    : `${resource} failed to ${task}: ${why}`;
}

/** What still speaks against the old node, or for the new one. */
function causeNow(
  situation: Situation,
  id: string,
  from: string,
  to: string,
): string | undefined {
  const { evidence } = situation;
  const state = evidence.simulated.nodes.find(({ name }) => name === from);
  const isIdle = state && (!state.online || state.standby || state.maintenance);
  if (isIdle)
    return whyIdle(evidence, from).map((diagnostic) =>
      formatSummary(diagnostic),
    )[0];
  const members = primitivesIn(evidence.placement, id);
  const ban = situation.cib
    .memo(healthVerdictsIn, situation)
    .find(
      ({ service, node, result }) =>
        result === "banned" && node === from && members.includes(service),
    );
  if (ban) return `${ban.check}: no answer`;
  const [liked] = preferencesFor(evidence, [id], to);
  return liked && `${liked.id} prefers ${to}`;
}
