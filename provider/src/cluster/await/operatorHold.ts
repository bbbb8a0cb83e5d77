/**
 * The outcome of a change while Pacemaker does not manage its resources: the cluster, a node or a resource is in maintenance, or
 * a resource is unmanaged. The change is in the CIB and takes effect when that ends, so it has succeeded, and it waits.
 */
import { PacemakerError } from "../../common/errors";
import { parseSimulatedActions } from "../../model/simulatedActions";
import type { ClusterStatus } from "../../model/status";
import { indent } from "../../common/reporter";
import { observe, type Observation } from "../cibReader";
import {
  findOperatorHold,
  nodeMaintenanceHold,
  type OperatorHold,
} from "../../diagnosis/explain";
import { simulateScores } from "../../diagnosis/inspectCluster";
import type { ClusterSession } from "../../session/clusterSession";

/** Warns that a change waits, if Pacemaker does not manage one of the resources. */
export function warnIfHeld(
  session: ClusterSession,
  what: string,
  { status, cib }: Pick<Observation, "status" | "cib">,
  resources: readonly string[],
): void {
  const held = findOperatorHold(status, cib, resources);
  if (held) warnOfWaiting(session, what, held);
}

function warnOfWaiting(
  session: ClusterSession,
  what: string,
  { why, remedy: wayOut }: OperatorHold,
): void {
  session.reporter.warn(
    what,
    `${why}, so Pacemaker neither starts nor stops it. The change is in the CIB, and waits until "${wayOut}" ends that.`,
  );
}

/**
 * Accepts that resources have not started, if they only wait for Pacemaker to manage something again. The caller has called
 * `warnIfHeld` for them.
 *
 * @param error what the wait for their start ended with
 * @returns the current status, or undefined if the error stands
 */
export async function waitsForOperator(
  session: ClusterSession,
  what: string,
  resources: readonly string[],
  error: unknown,
): Promise<ClusterStatus | undefined> {
  const seen = await observeAfter(session, error);
  if (!seen) return undefined;
  const { status, cib } = seen;
  const down = resources.filter((id) => !runs(status, id));
  const managed = down.filter((id) => !findOperatorHold(status, cib, [id]));
  if (managed.length === 0)
    return findOperatorHold(status, cib, resources) && status;
  const held = await holdOnOthers(seen, managed);
  if (held && !findOperatorHold(status, cib, resources))
    warnOfWaiting(session, what, held);
  return held && status;
}

/**
 * Accepts that a check of running resources has failed, such as of their ports, if Pacemaker does not manage one of them: it
 * still runs as it did before the change.
 *
 * @returns the current status, or undefined if the error stands
 */
export async function checkWaitsForOperator(
  session: ClusterSession,
  what: string,
  resources: readonly string[],
  error: unknown,
): Promise<ClusterStatus | undefined> {
  const seen = await observeAfter(session, error);
  if (!seen) return undefined;
  const { status, cib } = seen;
  const known = resources.filter((id) => cib.primitives.has(id));
  const allRun = known.length > 0 && known.every((id) => runs(status, id));
  const held = allRun && findOperatorHold(status, cib, known);
  if (!held) return undefined;
  session.reporter.warn(
    what,
    `is not yet as declared, and ${held.why}. When that has ended, "pulumi refresh" checks this again:\n` +
      indent((error as PacemakerError).message),
  );
  return status;
}

/** Reads the cluster again, if the error is about an outcome and not about reaching the cluster. */
async function observeAfter(
  session: ClusterSession,
  error: unknown,
): Promise<Observation | undefined> {
  const isOutcome =
    error instanceof PacemakerError &&
    ["cluster", "timeout"].includes(error.kind);
  return isOutcome ? observe(session).catch(() => undefined) : undefined;
}

function runs({ resources }: ClusterStatus, id: string): boolean {
  const found = resources.get(id);
  return found !== undefined && found.nodes.length > 0 && !found.failed;
}

/**
 * What keeps managed resources from starting, if they would start once everything is managed again. They may need a node that is
 * in maintenance, or a resource that is unmanaged.
 */
async function holdOnOthers(
  { member, status, cib, whole }: Observation,
  resources: readonly string[],
): Promise<OperatorHold | undefined> {
  // A resource that failed to start is an error, even if a node in maintenance could take it later.
  if (status.failures.some(({ resource }) => resources.includes(resource)))
    return undefined;
  const holds = allHolds({ status, cib });
  if (holds.length === 0) return undefined;
  const actions = await simulateScores(member, withoutHolds(whole))
    .then(parseSimulatedActions)
    .catch(() => []);
  const wouldStart = (id: string): boolean =>
    actions.some(
      ({ resource, action, blocked }) =>
        resource === id && action === "start" && !blocked,
    );
  return resources.every(wouldStart)
    ? {
        why: holds.map(({ why }) => why).join(" and "),
        remedy: holds.map(({ remedy: wayOut }) => wayOut).join(" && "),
      }
    : undefined;
}

/** The nodes that are in maintenance, and the unmanaged resources that are not on these. */
function allHolds({
  status,
  cib,
}: Pick<Observation, "status" | "cib">): OperatorHold[] {
  const nodes = status.nodes.flatMap(({ name, maintenance }) =>
    maintenance ? [name] : [],
  );
  const elsewhere = [...status.resources.values()]
    .filter((one) => !one.nodes.some((node) => nodes.includes(node)))
    .map(({ id }) => id);
  const unmanaged = findOperatorHold(status, cib, elsewhere);
  return [
    ...(nodes.length > 0 ? [nodeMaintenanceHold(nodes)] : []),
    ...(unmanaged ? [unmanaged] : []),
  ];
}

/** The CIB with everything managed. The settings are renamed, not removed, so that references to their ids stay valid. */
function withoutHolds(cib: string): string {
  return cib.replace(
    /(<nvpair\b[^>]*\sname=")(maintenance-mode|maintenance|is-managed)"/g,
    '$1ignored-$2"',
  );
}
