import {
  withLaterGroupMembers,
  type Cib,
  type Primitive,
} from "../../model/cib";
import { boundFor } from "./timeout";
import { dampeningFor } from "./dampening";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import {
  enableResourceCommand,
  explainNotStarted,
  diagnoseNotStarted,
} from "../../diagnosis/explain";
import { waitsForOperator, warnIfHeld } from "./operatorHold";
import { reportIfKeptStopped } from "./keptStopped";
import { isDisabled, hasStagedMark } from "../../model/staging";
import type { ClusterStatus } from "../../model/status";
import { observe, observeRecent, type Observation } from "../cibReader";
import { waitFor } from "./wait";
import type { ClusterSession } from "../../session/clusterSession";

/** The bound on a start: three nodes may be tried in turn, each with the agent's own time-out of up to 100 s. */
export const startSeconds = 300;

/** The bound for these resources, which a change may have to stop before they start. */
export const startBound = (cib: Cib, resources: readonly string[]): number =>
  boundFor(cib, resources, startSeconds, ["stop", "start", "promote"]);

/** Resources that run together, as they were found. */
export interface Started {
  readonly node: string;
  readonly cib: Cib;
  readonly status: ClusterStatus;
}

/**
 * Waits until all the resources are started on one node. Where they do not, the configuration is looked at again: what was
 * taken away from them or stopped meanwhile, by another change of ours or by an operator, is not waited for.
 *
 * @param what what a person knows them by: the group, or the resource
 * @param which they are, in the order in which they start; where that changes, given the configuration
 * @returns what was found; undefined when nothing is to be expected, such as of what an operator has disabled, or of
 *   what waits for the end of maintenance.
 * @throws PacemakerError when the cluster cannot start them, with its reasons.
 */
export async function startedOn(
  session: ClusterSession,
  what: string,
  which: readonly string[] | ((cib: Cib) => readonly string[]),
): Promise<Started | undefined> {
  const begun = Date.now();
  const resourcesIn = typeof which === "function" ? which : () => which;
  const seen = await observeRecent(session);
  const { cib: first, status: before } = seen;
  const resources = resourcesIn(first);
  warnIfHeld(session, what, seen, resources);
  // Right after a change, what it restarts still looks as before; what is not up yet cannot be taken for its result.
  const untilSettled = resources.some((id) => isUp(before, id));
  let cib = first;
  let expected = untilDisabled(cib, resources);
  const held = resources.find((id) => !expected.includes(id));
  if (held !== undefined) {
    const disabled = disabledBy(cib, held)!;
    session.reporter.warn(
      what,
      `${resources.slice(resources.indexOf(held)).join(", ")} is not started: ${disabled} is disabled by an operator ` +
        `(target-role=Stopped); left so. "${enableResourceCommand(cib, disabled)}" ends it.`,
    );
  }
  while (expected.length > 0) {
    const waited = expected;
    const judged = cib;
    const timeoutSeconds = startBound(judged, waited);
    try {
      const started = await waitFor(session, {
        what: `${what} to start`,
        resources: waited,
        timeoutSeconds,
        reached: (status) => {
          const node = runsTogether(status, waited);
          return node === undefined ? undefined : { node, cib: judged, status };
        },
        untilSettled,
        ...(judged === first ? { seen } : {}),
        idleFor: dampeningFor(judged, waited),
        explain: async (status) =>
          diagnoseNotStarted(
            status,
            judged,
            waited,
            await collectEvidence(session),
          ),
      });
      warnOfPretended(session, what, started.status, waited);
      return started;
    } catch (error) {
      ({ cib } = await observe(session));
      const now = untilDisabled(cib, resourcesIn(cib));
      expected = waited.filter((id) => now.includes(id));
      // What another change of ours had stopped may be on its way up again already.
      const isOver =
        sameConfiguration(judged, cib) ||
        Date.now() - begun > timeoutSeconds * 1000;
      if (expected.length < waited.length || !isOver) continue;
      if (await waitsForOperator(session, what, waited, error))
        return undefined;
      if (await reportIfKeptStopped(session, waited, error)) return undefined;
      throw error;
    }
  }
  return undefined;
}

/** With on-fail=ignore, Pacemaker shows as started what has failed to. */
function warnOfPretended(
  session: ClusterSession,
  what: string,
  { resources, failures }: ClusterStatus,
  waited: readonly string[],
): void {
  for (const id of waited) {
    const { isFailureIgnored, nodes = [] } = resources.get(id) ?? {};
    const failure = failures.find(
      ({ resource, task, node }) =>
        resource === id && task === "start" && nodes.includes(node),
    );
    if (isFailureIgnored && failure)
      session.reporter.warn(
        what,
        `${id} has failed to start on ${failure.node} (${failure.exitReason || failure.exitStatus}), and counts as started, since its ` +
          `start has on-fail=ignore.`,
      );
  }
}

/** Whether nobody has changed the configuration in between. */
function sameConfiguration(
  { version: one }: Pick<Cib, "version">,
  { version: other }: Pick<Cib, "version">,
): boolean {
  return one.adminEpoch === other.adminEpoch && one.epoch === other.epoch;
}

/**
 * Waits until a member that stands in its group already, and those after it, run again after a change. Members that wait
 * to be started by another change of ours, and those after them, are not waited for.
 *
 * @returns what was found; undefined when nothing is to be expected of it.
 */
export async function memberSettled(
  session: ClusterSession,
  id: string,
  group: string,
): Promise<Started | undefined> {
  const failed = session.journal.checks.failedFollowers.get(id);
  const isCut = (found: Primitive): boolean =>
    hasStagedMark(found) || failed?.has(found.id) === true;
  const { cib, status } = await observeRecent(session);
  const broken = withLaterGroupMembers(cib, id).find((one) => failed?.has(one));
  if (broken !== undefined && status.resources.get(broken)?.role !== "Started")
    session.reporter.warn(
      id,
      `${broken}, after it in the group ${group}, did not run before the change either; not waited for:\n` +
        explainNotStarted(
          status,
          cib,
          [broken],
          await collectEvidence(session),
        ),
    );
  return startedOn(session, id, (now) => {
    if (now.primitives.get(id)?.group !== group) return [];
    const members = withLaterGroupMembers(now, id);
    const end = members.findIndex((one) => isCut(now.primitives.get(one)!));
    return end < 0 ? members : members.slice(0, end);
  });
}

export function noteFailed(
  session: ClusterSession,
  { cib, status }: Observation,
  id: string,
  isRepeated: boolean,
): void {
  const isUp = status.resources.get(id)?.role === "Started";
  // Where the last change of it ended badly, they may have broken by that.
  const failed = withLaterGroupMembers(cib, id).filter(
    (one) =>
      one !== id &&
      isUp &&
      !isRepeated &&
      status.resources.get(one)?.role !== "Started" &&
      status.failures.some(({ resource }) => resource === one),
  );
  session.journal.checks.failedFollowers.set(id, new Set(failed));
}

/** Of a group's members, or of a resource and those after it: what is to run, and runs nowhere. */
export function downOf({ cib, status }: Observation, id: string): string[] {
  const all = cib.groups.get(id)?.members ?? withLaterGroupMembers(cib, id);
  return all.filter((one) => {
    const found = cib.primitives.get(one);
    const { nodes = [] } = status.resources.get(one) ?? {};
    return found !== undefined && !hasStagedMark(found) && nodes.length === 0;
  });
}

/** The members of a group that can run: from the first that an operator has disabled on, none does. */
function untilDisabled(cib: Cib, resources: readonly string[]): string[] {
  const end = resources.findIndex((id) => disabledBy(cib, id) !== undefined);
  return resources.slice(0, end < 0 ? resources.length : end);
}

/** The object whose target-role an operator set to Stopped: the resource, one before it in its group, or the group. */
export function disabledBy(cib: Cib, id: string): string | undefined {
  const group = cib.groups.get(cib.primitives.get(id)?.group ?? "");
  const chain = group?.members.slice(0, group.members.indexOf(id) + 1) ?? [id];
  for (const one of chain) {
    const found = ownDisabled(cib, one);
    if (found !== undefined) return found;
  }
  return undefined;
}

function ownDisabled(cib: Cib, id: string): string | undefined {
  const primitive = cib.primitives.get(id);
  const group = primitive?.group ? cib.groups.get(primitive.group) : undefined;
  // A primitive's own role wins over its group's.
  if (primitive && isDisabled(primitive)) return primitive.id;
  if (primitive?.meta["target-role"] !== undefined) return undefined;
  return group && isDisabled(group) ? group.id : undefined;
}

function isUp({ resources }: ClusterStatus, id: string): boolean {
  const found = resources.get(id);
  return found !== undefined && (found.active || found.nodes.length > 0);
}

/** The one node on which all the resources run, and nothing is about to change there. */
export function runsTogether(
  status: ClusterStatus,
  resources: readonly string[],
): string | undefined {
  const nodes = new Set<string>();
  for (const id of resources) {
    const found = status.resources.get(id);
    const [node, ...others] = found?.nodes ?? [];
    if (
      found?.role !== "Started" ||
      // Of what an operator has taken out of Pacemaker's hands, nothing better is to come.
      // What it has given up itself is unmanaged too, and blocked.
      (found.failed && (found.managed || found.blocked)) ||
      found.pending !== undefined ||
      node === undefined ||
      others.length > 0
    )
      return undefined;
    nodes.add(node);
  }
  return nodes.size === 1 ? [...nodes][0] : undefined;
}
