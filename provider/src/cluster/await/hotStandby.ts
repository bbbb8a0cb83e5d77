import { hotStandbyCloneId, findHotStandby } from "../../model/hotStandby";
import { isTrue } from "../../model/placement";
import { isDisabled, hasStagedMark } from "../../model/staging";
import type { Cib } from "../../model/cib";
import type { ClusterStatus, NodeStatus } from "../../model/status";
import { PacemakerError } from "../../common/errors";
import { observe, observeRecent } from "../cibReader";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { diagnoseNotStarted } from "../../diagnosis/explain";
import { waitsForOperator, warnIfHeld } from "./operatorHold";
import { memberSettled, runsTogether, startBound, type Started } from "./start";
import { waitFor } from "./wait";
import type { ClusterSession } from "../../session/clusterSession";
import { formatDiagnostics } from "../../diagnosis/diagnostic";

/** A service that stands by hot, and the addresses that follow it; these may be none. */
export interface Standby {
  readonly service: string;
  readonly addresses: readonly string[];
}

/**
 * Waits until the service runs on every node that takes resources, and the addresses are on one of these. A node that the
 * operator's constraints keep free of it is named, and not waited for.
 *
 * @param what what a person knows them by
 * @returns what was found; undefined where an operator has disabled them, or they wait for the end of maintenance
 * @throws PacemakerError when the cluster cannot start them, with its reasons.
 */
export async function standsBy(
  session: ClusterSession,
  what: string,
  { service, addresses }: Standby,
): Promise<Started | undefined> {
  const { cib, status: before } = await observeRecent(session);
  const resources = [...addresses, service];
  warnIfHeld(session, what, { status: before, cib }, resources);
  const disabled = disabledIn(cib, { service, addresses });
  if (disabled !== undefined) {
    session.reporter.warn(
      what,
      `${resources.join(", ")} is not started: ${disabled} is disabled by an operator (target-role=Stopped); left so. ` +
        `"pcs resource enable ${disabled}" ends it.`,
    );
    return undefined;
  }
  const found = (status: ClusterStatus) => {
    const running = runningOn(status, service);
    // Others' addresses may follow the service to other nodes. Those of one group are bound to each other.
    const nodes =
      addresses.length > 0
        ? addresses.map((one) => runsTogether(status, [one]))
        : running.slice(0, 1);
    const [node] = nodes;
    const isServed = nodes.every(
      (one) => one !== undefined && running.includes(one),
    );
    return node !== undefined && isServed ? { node, cib, status } : undefined;
  };
  const explain = async (status: ClusterStatus) =>
    diagnoseNotStarted(status, cib, resources, await collectEvidence(session));
  try {
    return await waitFor(session, {
      what: `${what} to start`,
      resources,
      timeoutSeconds: startBound(cib, resources),
      reached: (status) =>
        nodesWithout(status, service).length === 0 ? found(status) : undefined,
      // Right after a change, what it restarts still looks as before.
      untilSettled: true,
      explain,
    });
  } catch (error) {
    // Where the cluster is busy with something else, the wait ends by its time.
    const isOutcome =
      error instanceof PacemakerError &&
      ["cluster", "timeout"].includes(error.kind);
    if (!isOutcome) throw error;
    const { status } = await observe(session);
    const reached = found(status);
    const missing = nodesWithout(status, service);
    const isBroken = status.failures.some(
      ({ resource, node }) => resource === service && missing.includes(node),
    );
    if (!reached && (await waitsForOperator(session, what, resources, error)))
      return undefined;
    if (!reached || isBroken) throw error;
    session.reporter.warn(
      what,
      `${service} does not run on ${missing.join(", ")}, so the address cannot move there:\n${formatDiagnostics(await explain(status))}`,
    );
    return reached;
  }
}

/** As `memberSettled`, of a member that may stand by hot. */
export async function memberSettles(
  session: ClusterSession,
  id: string,
  group: string,
): Promise<Started | undefined> {
  const { cib } = await observeRecent(session);
  const found = cib.primitives.get(id);
  const standby = findHotStandby(cib, id);
  const service = cib.primitives.get(standby?.service ?? "");
  const clone = cib.clones.get(service?.parent?.id ?? "");
  // What follows a promoted instance, or a group's clone, does not stand by.
  const isHot = clone !== undefined && !isTrue(clone.meta.promotable);
  if (
    !found ||
    !standby ||
    !isHot ||
    found.group !== undefined ||
    hasStagedMark(found)
  )
    return memberSettled(session, id, group);
  return standsBy(session, id, {
    service: standby.service,
    // Those that wait to be started by another change of ours are not waited for.
    addresses: standby.addresses
      .filter((one) => !hasStagedMark(cib.primitives.get(one)!))
      // The first one says the node: others' addresses may be elsewhere.
      .sort((one, other) => Number(other === id) - Number(one === id)),
  });
}

/** The object whose target-role an operator set to Stopped: an address, the service or its clone. */
function disabledIn(
  cib: Cib,
  { service, addresses }: Standby,
): string | undefined {
  const clone = cib.clones.get(hotStandbyCloneId(service));
  const primitives = [service, ...addresses].flatMap(
    (id) => cib.primitives.get(id) ?? [],
  );
  return [...(clone ? [clone] : []), ...primitives].find(isDisabled)?.id;
}

/** The nodes on which an instance runs, and nothing is about to change with it. */
export function runningOn(
  { resources }: ClusterStatus,
  service: string,
): string[] {
  const found = resources.get(service);
  return (found?.instances ?? (found ? [found] : [])).flatMap((one) =>
    one.role === "Started" && !one.failed && one.pending === undefined
      ? one.nodes
      : [],
  );
}

/** The nodes that take resources and do not run it. */
export function nodesWithout(status: ClusterStatus, service: string): string[] {
  const running = runningOn(status, service);
  const isOpen = (node: NodeStatus): boolean =>
    node.online && !node.pending && !node.standby && !node.maintenance;
  return status.nodes
    .filter((node) => isOpen(node) && !running.includes(node.name))
    .map(({ name }) => name);
}
