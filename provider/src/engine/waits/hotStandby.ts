/** Waits for a service in hot standby, which runs as a clone on every node while its addresses run on one. */
import { hotStandbyCloneId, findHotStandby, findRequiredServices } from "../../pacemaker/model/hotStandby";
import { addressOfNetworkMember, withNetworkMembers } from "../../pacemaker/model/networkMembers";
import { joiningBans } from "../../pacemaker/model/nodeSetup";
import { isTrue } from "../../pacemaker/model/placement";
import { isDisabled, hasStagedMark } from "../../pacemaker/marks/staged";
import type { Cib } from "../../pacemaker/model/cib";
import type { ClusterStatus, NodeStatus } from "../../pacemaker/model/status";
import { PacemakerError } from "../../common/errors";
import { observe, observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { tolerateStartIfHeld, warnIfHeld } from "./operatorHold";
import { waitForGroupMember, findCommonStartedNode, startTimeoutSeconds, type StartedResources } from "./start";
import { waitFor } from "./wait";
import type { ClusterSession } from "../session/clusterSession";
import { formatDiagnostics } from "../../inspect/diagnosis/diagnostic";

/** The resource ids of a service in hot standby, and of the addresses that are colocated with it, if any. */
export interface HotStandbyResources {
  readonly service: string;
  readonly addresses: readonly string[];
}

/**
 * Waits until the service runs on every available node, and each address runs on a node that runs the service. If an
 * operator's constraints keep the service off a node, that node is named in a warning and is not waited for. A new
 * node that other resources have yet to set up is left out, because nothing may start there before they have.
 *
 * @param label the name of the resources in messages
 * @returns the active node with the CIB and the status, or undefined if an operator has disabled the resources or they
 *   are waiting for maintenance to end
 * @throws PacemakerError with a diagnosis if the cluster cannot start the resources.
 */
export async function waitForHotStandby(
  session: ClusterReader,
  label: string,
  { service, addresses }: HotStandbyResources,
): Promise<StartedResources | undefined> {
  const { cib, status: before } = await observeRecent(session);
  const services = [...findRequiredServices(cib, service), service];
  const resources = [...addresses, ...services];
  warnIfHeld(session, label, { status: before, cib }, resources);
  const disabled = findDisabledResource(cib, services, addresses);
  if (disabled !== undefined) {
    session.reporter.warn(
      label,
      `${resources.join(", ")} is not started: ${disabled} is disabled by an operator (target-role=Stopped); it was left stopped. ` +
        `Run "pcs resource enable ${disabled}" to enable it.`,
    );
    return undefined;
  }
  const joining = joiningBans(cib).map(({ node }) => node);
  const nodesLacking = (status: ClusterStatus, id: string): string[] =>
    nodesMissingService(status, id).filter((node) => !joining.includes(node));
  const findStarted = (status: ClusterStatus) => {
    const running = nodesRunningService(status, service);
    // Addresses that belong to different groups may follow the service to different nodes. Only the addresses of one
    // group are colocated with each other.
    const nodes =
      addresses.length > 0 ? addresses.map((address) => findCommonStartedNode(status, [address])) : running.slice(0, 1);
    const [node] = nodes;
    const allOnServiceNodes = nodes.every((addressNode) => addressNode !== undefined && running.includes(addressNode));
    return node !== undefined && allOnServiceNodes ? { node, cib, status } : undefined;
  };
  const explain = async (status: ClusterStatus) =>
    diagnoseNotStarted(status, cib, resources, await collectEvidence(session));
  try {
    return await waitFor(session, {
      description: `${label} to start`,
      resources,
      timeoutSeconds: startTimeoutSeconds(session.connection, cib, resources),
      reached: (status) => (nodesLacking(status, service).length === 0 ? findStarted(status) : undefined),
      isResourceReady: (status, id) =>
        services.includes(id)
          ? nodesLacking(status, id).length === 0
          : findCommonStartedNode(status, [id]) !== undefined,
      // Right after a change, a resource that is about to restart still appears as started.
      untilSettled: true,
      explain,
    });
  } catch (error) {
    // If the cluster stays busy with other resources, the wait ends with a timeout instead of a cluster error.
    const isWaitFailure = error instanceof PacemakerError && ["cluster", "timeout"].includes(error.kind);
    if (!isWaitFailure) throw error;
    const { status } = await observe(session);
    const started = findStarted(status);
    const missingNodes = nodesLacking(status, service);
    const hasServiceFailed = status.failures.some(
      ({ resource, node }) => services.includes(resource) && missingNodes.includes(node),
    );
    if (!started && (await tolerateStartIfHeld(session, label, resources, error))) return undefined;
    if (!started || hasServiceFailed) throw error;
    // The service may have started since. Each member of the group waits for it, and so does the group.
    if (missingNodes.length > 0 && session.reporter.isFirst("missing instances", service, ...missingNodes))
      session.reporter.warn(
        label,
        `${service} does not run on ${missingNodes.join(", ")}, so the address cannot move there:\n${formatDiagnostics(await explain(status))}`,
      );
    return started;
  }
}

/** Waits until a group member runs after a change, whether its group is an ordinary one or is in hot standby. */
export async function waitForMember(
  session: ClusterSession,
  id: string,
  group: string,
): Promise<StartedResources | undefined> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  const standby = findHotStandby(cib, addressOfNetworkMember(cib, id) ?? id);
  const service = cib.primitives.get(standby?.service ?? "");
  const clone = cib.clones.get(service?.parent?.id ?? "");
  // An address that is colocated with a promotable clone, or with a clone of a group, is not in hot standby.
  const isHotStandby = clone !== undefined && !isTrue(clone.meta.promotable);
  if (!primitive || !standby || !isHotStandby || primitive.group !== undefined || hasStagedMark(primitive))
    return waitForGroupMember(session, id, group);
  return waitForHotStandby(session, id, {
    service: standby.service,
    // An address that is staged, or has a staged network member, is started by another handler later.
    addresses: standby.addresses
      .map((address) => withNetworkMembers(cib, address))
      .filter((ids) => !ids.some((one) => hasStagedMark(cib.primitives.get(one)!)))
      .flat()
      // The first address determines the reported node, so this member comes first. The other addresses may run
      // elsewhere.
      .sort((left, right) => Number(right === id) - Number(left === id)),
  });
}

/** Returns the id of the clone, service or address whose target-role an operator has set to Stopped, if any. */
function findDisabledResource(cib: Cib, services: readonly string[], addresses: readonly string[]): string | undefined {
  const clones = services.flatMap((id) => cib.clones.get(hotStandbyCloneId(id)) ?? []);
  const primitives = [...services, ...addresses].flatMap((id) => cib.primitives.get(id) ?? []);
  return [...clones, ...primitives].find(isDisabled)?.id;
}

/** Returns the nodes on which an instance of the service is started, has not failed and has no pending operation. */
export function nodesRunningService({ resources }: ClusterStatus, service: string): string[] {
  const resource = resources.get(service);
  return (resource?.instances ?? (resource ? [resource] : [])).flatMap((instance) =>
    instance.role === "Started" && !instance.failed && instance.pending === undefined ? instance.nodes : [],
  );
}

/**
 * Returns the nodes that could run the service but do not: those that are online, and not pending, in standby or in
 * maintenance.
 */
export function nodesMissingService(status: ClusterStatus, service: string): string[] {
  const running = nodesRunningService(status, service);
  const isAvailable = (node: NodeStatus): boolean => node.online && !node.pending && !node.standby && !node.maintenance;
  return status.nodes.filter((node) => isAvailable(node) && !running.includes(node.name)).map(({ name }) => name);
}
