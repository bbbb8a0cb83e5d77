/** Waits for the instances of a clone to start, and reports where they run. */
import { PacemakerError } from "../../common/errors";
import { clonedPrimitives, type Cib, type Clone } from "../../pacemaker/model/cib";
import { hasStagedMark, isDisabled } from "../../pacemaker/marks/staged";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { hasOperationInProgress, type ClusterStatus } from "../../pacemaker/model/status";
import { observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { tolerateStartIfHeld, warnIfHeld } from "./operatorHold";
import { reportIfKeptStopped } from "./keptStopped";
import { newStartFailures } from "./startFailures";
import { startTimeoutSeconds } from "./start";
import { waitFor, type WaitOptions } from "./wait";
import { formatDiagnostics } from "../../inspect/diagnosis/diagnostic";
import { isFalse, notConfiguredExitCode, parsePlacement } from "../../pacemaker/model/placement";

/** The nodes that run an instance of a clone, and the nodes whose instance is promoted. */
export interface CloneInstances {
  readonly nodes: string[];
  readonly promotedNodes: string[];
}

/**
 * Returns the nodes on which a clone runs and on which it is promoted. A node counts only if all the cloned primitives
 * have the role on that node.
 *
 * @param primitiveIds the primitives that the clone contains
 */
export function findCloneInstances({ resources }: ClusterStatus, primitiveIds: readonly string[]): CloneInstances {
  const nodesWithRole = (id: string, matchesRole: (role: string) => boolean): string[] => {
    const resource = resources.get(id);
    const instances = resource ? (resource.instances ?? [resource]) : [];
    return instances.filter(({ role }) => matchesRole(role)).flatMap(({ nodes }) => nodes);
  };
  const nodesWhereAllHaveRole = (matchesRole: (role: string) => boolean): string[] => {
    const [first = [], ...others] = primitiveIds.map((id) => nodesWithRole(id, matchesRole));
    return [...new Set(first)].filter((node) => others.every((nodes) => nodes.includes(node))).sort();
  };
  return {
    nodes: nodesWhereAllHaveRole((role) => /^(Started|Promoted|Unpromoted|Master|Slave)$/.test(role)),
    promotedNodes: nodesWhereAllHaveRole((role) => /^(Promoted|Master)$/.test(role)),
  };
}

/**
 * Whether the primitive is one of our agents, and its Postfix has yet to be started. Such an agent starts while the run
 * goes on, and its start cannot fail.
 */
export function isEarlyAgent({ primitives }: Cib, id: string): boolean {
  const primitive = primitives.get(id);
  const service = primitives.get(primitive?.options.service ?? "");
  return primitive !== undefined && isPackageAgent(primitive) && (service === undefined || hasStagedMark(service));
}

/** Whether an opt-in cluster has no location constraint on the clone of one of our agents. A stack has agents unasked, and works without them. */
function isUninvitedAgent(cib: Cib, clone: Clone | undefined): boolean {
  const primitive = cib.primitives.get(clone?.content ?? "");
  if (!clone || !primitive || !isPackageAgent(primitive)) return false;
  const mayAllow = ({ kind, element }: Cib["constraints"][number]): boolean =>
    kind === "location" && element.attributes.rsc === clone.id;
  return isFalse(parsePlacement(cib.text).properties["symmetric-cluster"]) && !cib.constraints.some(mayAllow);
}

/**
 * Waits until the cluster has started all the instances of a clone that it can. Only warns if the clone is stopped on
 * purpose, for example because an operator has disabled it.
 *
 * @param statusBefore the status before the change, to tell new start failures from old ones. Defaults to the current
 *   status.
 * @throws PacemakerError with a diagnosis if no instance runs, or if a new start failure leaves a node without its
 *   instance.
 */
export async function waitForClone(
  session: ClusterReader,
  id: string,
  statusBefore?: ClusterStatus,
): Promise<CloneInstances> {
  const { cib, status } = await observeRecent(session);
  const clone = cib.clones.get(id);
  const primitiveIds = clonedPrimitives(cib, clone?.content ?? "");
  warnIfHeld(session, id, { status, cib }, primitiveIds);
  const disabled = [
    clone,
    cib.groups.get(clone?.content ?? ""),
    ...primitiveIds.map((primitiveId) => cib.primitives.get(primitiveId)),
  ].find((resource) => resource !== undefined && isDisabled(resource));
  if (disabled) {
    session.reporter.warn(
      id,
      `${primitiveIds.join(", ")} is not started: ${disabled.id} is disabled by an operator (target-role=Stopped); it was left stopped. ` +
        `Run "pcs resource enable ${disabled.id}" to enable it.`,
    );
    return findCloneInstances(status, primitiveIds);
  }
  if (clone?.meta["clone-max"] === "0" || isEarlyAgent(cib, clone?.content ?? ""))
    return findCloneInstances(status, primitiveIds);
  if (isUninvitedAgent(cib, clone)) {
    session.reporter.warn(
      id,
      `symmetric-cluster is false, and no location constraint names this agent. It runs only on the nodes where one allows it.`,
    );
    return findCloneInstances(status, primitiveIds);
  }
  const explain = async (current: ClusterStatus) =>
    diagnoseNotStarted(current, cib, primitiveIds, await collectEvidence(session));
  const started = await waitAfterEarlyProbes(session, {
    description: `${id} to start`,
    resources: primitiveIds,
    timeoutSeconds: startTimeoutSeconds(session.connection, cib, primitiveIds),
    reached: (current) => {
      const instances = findCloneInstances(current, primitiveIds);
      const noneFailed = primitiveIds.every((primitiveId) => !current.resources.get(primitiveId)?.failed);
      return instances.nodes.length > 0 && noneFailed ? { instances, current } : undefined;
    },
    isResourceReady: (current, primitiveId) => {
      const resource = current.resources.get(primitiveId);
      return (
        findCloneInstances(current, [primitiveId]).nodes.length > 0 &&
        !resource?.failed &&
        !hasOperationInProgress(resource)
      );
    },
    untilSettled: true,
    explain,
  }).catch(async (error: unknown) => {
    const current = await tolerateStartIfHeld(session, id, primitiveIds, error);
    if (current) return { instances: findCloneInstances(current, primitiveIds), current };
    if (await reportIfKeptStopped(session, primitiveIds, error)) return undefined;
    throw error;
  });
  if (!started) return { nodes: [], promotedNodes: [] };
  const { instances, current } = started;
  const failedNodes = new Set(
    newStartFailures(statusBefore ?? status, current)
      .filter(({ resource, node }) => primitiveIds.includes(resource) && !instances.nodes.includes(node))
      .map(({ node }) => node),
  );
  const cloneMax = Number(clone?.meta["clone-max"] ?? Infinity);
  if (failedNodes.size > 0 && instances.nodes.length < cloneMax)
    throw new PacemakerError(
      "cluster",
      `${id} runs on ${instances.nodes.join(", ")}, but failed to start on ${[...failedNodes].join(", ")}:\n${formatDiagnostics(await explain(current))}\n` +
        `Fix the cause and run this again; the next run cleans up the recorded failures.`,
    );
  return instances;
}

/**
 * Returns the primitives whose probe has reported that they are not configured. Pacemaker probes a new primitive before
 * its clone exists, with this result if the agent needs the clone's attributes, as DRBD's does.
 */
export function findMisconfiguredProbes({ failures }: ClusterStatus, primitiveIds: readonly string[]): string[] {
  return primitiveIds.filter((id) =>
    failures.some(
      ({ resource, operationKey, exitCode }) =>
        resource === id && operationKey.endsWith("_monitor_0") && exitCode === notConfiguredExitCode,
    ),
  );
}

/** The result of a probe from before the clone may arrive after it. If the wait fails, such probes are repeated once. */
async function waitAfterEarlyProbes<Result>(session: ClusterReader, wait: WaitOptions<Result>): Promise<Result> {
  let misconfigured: readonly string[] = [];
  const reached = (status: ClusterStatus): Result | undefined => {
    misconfigured = findMisconfiguredProbes(status, wait.resources);
    return wait.reached(status);
  };
  try {
    return await waitFor(session, { ...wait, reached });
  } catch (error) {
    if (!(error instanceof PacemakerError) || error.kind !== "cluster" || misconfigured.length === 0) throw error;
    for (const id of misconfigured) await cleanUpResource(session, id);
    return waitFor(session, wait);
  }
}
