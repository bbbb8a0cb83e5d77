/**
 * Handles changes to resources that Pacemaker does not manage at the moment, because the cluster, a node or a resource
 * is in maintenance, or a resource is unmanaged. Such a change counts as successful: it is in the CIB, and takes effect
 * when the operator ends the hold.
 */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { observe, type Observation, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { isLeftRunning } from "../../pacemaker/marks/serving";
import type { Cib } from "../../pacemaker/model/cib";
import { parseSimulatedActions } from "../../pacemaker/model/simulation";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { indent } from "../../common/reporter";
import { findOperatorHold, nodeMaintenanceHold, type OperatorHold } from "../../inspect/diagnosis/explain";
import { simulate } from "../../pacemaker/cib/simulate";

/** A resource that is unmanaged for its takeover is not held by an operator, so its failed check stays an error. */
function findHold(status: ClusterStatus, cib: Cib, resources: readonly string[]): OperatorHold | undefined {
  const others = resources.filter((id) => !isLeftRunning(cib, id));
  return findOperatorHold(status, cib, others);
}

/** Warns that the change will not take effect yet, if Pacemaker does not manage one of the resources. */
export function warnIfHeld(
  session: NodeClient,
  label: string,
  { status, cib }: Pick<Observation, "status" | "cib">,
  resources: readonly string[],
): void {
  const hold = findHold(status, cib, resources);
  if (hold) warnChangeDeferred(session, label, hold);
}

function warnChangeDeferred(session: NodeClient, label: string, { why, remedy }: OperatorHold): void {
  session.reporter.warn(
    label,
    `${why}, so Pacemaker neither starts nor stops it. The change is in the CIB, and takes effect after you run "${remedy}".`,
  );
}

/**
 * Checks whether the resources have failed to start only because of maintenance or an unmanaged resource. The caller
 * must have called `warnIfHeld` for them, so this warns only about a hold on other nodes or resources.
 *
 * @param error the error that ended the wait for the resources to start
 * @returns the current cluster status if the error can be ignored, or undefined if the caller must throw it
 */
export async function tolerateStartIfHeld(
  session: ClusterReader,
  label: string,
  resources: readonly string[],
  error: unknown,
): Promise<ClusterStatus | undefined> {
  const observation = await observeAfterFailure(session, error);
  if (!observation) return undefined;
  const { status, cib } = observation;
  const stoppedIds = resources.filter((id) => !isRunning(status, id));
  const managedIds = stoppedIds.filter((id) => !findHold(status, cib, [id]));
  if (managedIds.length === 0) return findHold(status, cib, resources) && status;
  const hold = await findIndirectHold(observation, managedIds);
  if (hold && !findHold(status, cib, resources)) warnChangeDeferred(session, label, hold);
  return hold && status;
}

/**
 * Checks whether a failed check of running resources, such as a port check, can be ignored because Pacemaker does not
 * manage one of them. That resource still runs as it did before the change. If so, logs the error as a warning.
 *
 * @returns the current cluster status if the error can be ignored, or undefined if the caller must throw it
 */
export async function tolerateCheckIfHeld(
  session: ClusterReader,
  label: string,
  resources: readonly string[],
  error: unknown,
): Promise<ClusterStatus | undefined> {
  const observation = await observeAfterFailure(session, error);
  if (!observation) return undefined;
  const { status, cib } = observation;
  const primitiveIds = resources.filter((id) => cib.primitives.has(id));
  const allRunning = primitiveIds.length > 0 && primitiveIds.every((id) => isRunning(status, id));
  const hold = allRunning && findHold(status, cib, primitiveIds);
  if (!hold) return undefined;
  session.reporter.warn(
    label,
    `is not yet in the declared state, and ${hold.why}. Once Pacemaker manages it again, run "pulumi refresh" to recheck:\n` +
      indent((error as PacemakerError).message),
  );
  return status;
}

/**
 * Reads the cluster again after a "cluster" or "timeout" error. Returns undefined for other errors, such as a lost
 * connection, and if the read fails.
 */
async function observeAfterFailure(session: ClusterReader, error: unknown): Promise<Observation | undefined> {
  const isWaitFailure = error instanceof PacemakerError && ["cluster", "timeout"].includes(error.kind);
  return isWaitFailure ? observe(session).catch(() => undefined) : undefined;
}

function isRunning({ resources }: ClusterStatus, id: string): boolean {
  const resource = resources.get(id);
  return resource !== undefined && resource.nodes.length > 0 && !resource.failed;
}

/**
 * Returns the operator hold that indirectly keeps managed resources from starting: they may need a node that is in
 * maintenance, or a resource that is unmanaged. Returns undefined unless a simulation without the holds starts all the
 * resources.
 */
async function findIndirectHold(
  { clusterNode, status, cib, fullXml: whole }: Observation,
  resources: readonly string[],
): Promise<OperatorHold | undefined> {
  // A resource that failed to start is an error, even if a node in maintenance could take it later.
  if (status.failures.some(({ resource }) => resources.includes(resource))) return undefined;
  const holds = findAllOperatorHolds({ status, cib });
  if (holds.length === 0) return undefined;
  const actions = await simulate(clusterNode, withoutHolds(whole), { showScores: true })
    .then(parseSimulatedActions)
    .catch(() => []);
  const wouldStart = (id: string): boolean =>
    actions.some(({ resource, action, blocked }) => resource === id && action === "start" && !blocked);
  return resources.every(wouldStart)
    ? { why: holds.map(({ why }) => why).join(" and "), remedy: holds.map(({ remedy }) => remedy).join(" && ") }
    : undefined;
}

/**
 * Returns one hold for the nodes that are in maintenance, and one for the unmanaged resources that are not on those
 * nodes.
 */
function findAllOperatorHolds({ status, cib }: Pick<Observation, "status" | "cib">): OperatorHold[] {
  const maintenanceNodes = status.nodes.flatMap(({ name, maintenance }) => (maintenance ? [name] : []));
  const idsOnOtherNodes = [...status.resources.values()]
    .filter((resource) => !resource.nodes.some((node) => maintenanceNodes.includes(node)))
    .map(({ id }) => id);
  const unmanaged = findHold(status, cib, idsOnOtherNodes);
  return [
    ...(maintenanceNodes.length > 0 ? [nodeMaintenanceHold(maintenanceNodes)] : []),
    ...(unmanaged ? [unmanaged] : []),
  ];
}

/**
 * Returns the CIB's XML with all maintenance and is-managed settings disabled. The nvpairs are renamed, not removed, so
 * that references to their ids stay valid.
 */
function withoutHolds(cibXml: string): string {
  return cibXml.replace(/(<nvpair\b[^>]*\sname=")(maintenance-mode|maintenance|is-managed)"/g, '$1ignored-$2"');
}
