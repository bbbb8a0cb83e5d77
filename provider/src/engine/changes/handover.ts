/**
 * Hands a systemd unit or an IP address over from one resource of a program to another, in whichever order Pulumi
 * updates them.
 */
import { observeRecent, observeShared, type Observation, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { indexBy, type Lookup } from "../../pacemaker/model/lookup";
import { canonicalAddress, sameAddress } from "../../pacemaker/model/network";
import { shortUnitName } from "../../pacemaker/model/unit";
import { waitTimeoutSeconds } from "../waits/timeout";
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import { waitFor } from "../waits/wait";
import { stopTimeoutSeconds } from "./stop";
import type { ClusterSession } from "../session/clusterSession";
import { poll, pollNeverEnds } from "../../common/poll";
import { timeoutAdvice } from "../../common/timeoutFactor";

/** The base timeout for another resource to release a unit or address. Long stop timeouts extend it. */
const handoverTimeoutSeconds = 120;

/** The unit or IP address that a resource is about to take. */
export interface HandoverRequest {
  readonly resourceId: string;
  readonly unit?: string;
  readonly ip?: string;
}

/** Returns the CIB without the resources that currently have the unit or address, but will release it in this run. */
export function withoutReleasingResources(session: ClusterSession, cib: Cib, request: HandoverRequest): Cib {
  const releasing = findReleasingHolders(session, cib, request);
  return releasing.length === 0
    ? cib
    : { ...cib, primitives: new Map([...cib.primitives].filter(([id]) => !releasing.includes(id))) };
}

/**
 * Waits until the resources that release the unit or address in this run have done so, and returns a recent
 * observation.
 *
 * @throws PacemakerError (conflict) if a resource still has the unit or address after the timeout.
 */
export async function awaitHandover(session: ClusterSession, request: HandoverRequest): Promise<Observation> {
  const awaited = new Set<string>();
  // Without a unit or address there is nothing to wait for, so the shared read from before our first change is recent
  // enough.
  const takesNothing = request.unit === undefined && request.ip === undefined;
  for await (const round of poll({ intervalMs: 200 })) {
    const observation = await (takesNothing ? observeShared : observeRecent)(session);
    const releasing = findReleasingHolders(session, observation.cib, request);
    const elapsedMs = round.elapsedMs();
    if (releasing.length === 0 && awaited.size > 0) {
      await waitUntilReleased(session, observation.cib, [...awaited]);
      return observeRecent(session);
    }
    if (releasing.length === 0) return observation;
    for (const id of releasing) awaited.add(id);
    const { resourceId, unit, ip } = request;
    // A resource must stop to release its unit, so allow for its stop timeout.
    const timeoutSeconds = waitTimeoutSeconds(session.connection, observation.cib, releasing, handoverTimeoutSeconds, [
      "stop",
    ]);
    if (elapsedMs > timeoutSeconds * 1000)
      throw new PacemakerError(
        "conflict",
        `${resourceId}: ${releasing.join(", ")} did not release ${unit ?? ip} within ${timeoutSeconds} s. If it depends on ` +
          `${resourceId} (dependsOn, with, after), or Pulumi runs with --parallel=1, each waits for the other: change ` +
          `${releasing.join(", ")} first, in a separate run. Nothing was changed. ${timeoutAdvice}`,
      );
    if (round.isProgressDue()) {
      session.reporter.progress(
        `${releasing.join(", ")} to release ${unit ?? ip}`,
        elapsedMs / 1000,
        timeoutSeconds,
        `${resourceId} will then use it`,
      );
    }
  }
  return pollNeverEnds();
}

/**
 * Waits until the cluster has settled. A reconfigured resource keeps its old unit or address until Pacemaker has
 * stopped it.
 */
async function waitUntilReleased(session: ClusterReader, cib: Cib, resources: readonly string[]): Promise<void> {
  await waitFor(session, {
    description: `${resources.join(" and ")} to release the previous unit or address`,
    resources,
    timeoutSeconds: waitTimeoutSeconds(session.connection, cib, resources, stopTimeoutSeconds, ["stop"]),
    reached: () => true,
    untilSettled: true,
    explain: (status) => diagnoseNotStopped(status, cib, resources),
  });
}

/**
 * Returns the ids of the other resources that have the unit or address in the CIB, but that the program changes to a
 * different one. Resources that in turn wait for the taking resource are left out.
 */
function findReleasingHolders(session: ClusterSession, cib: Cib, request: HandoverRequest): string[] {
  const { resourceId, unit, ip } = request;
  /**
   * Whether the resource needs, directly or indirectly, a value that the taking resource has. Waiting for it would
   * deadlock.
   */
  const formsCycle = (id: string, visited: readonly string[]): boolean =>
    (session.program.exclusiveValuesOf(id) ?? []).some((value) =>
      findHolders(cib, value).some(
        (holder) =>
          !visited.includes(holder.id) && (holder.id === resourceId || formsCycle(holder.id, [...visited, holder.id])),
      ),
    );
  return findHolders(cib, unit ?? ip ?? "")
    .filter((other) => {
      const declaredValues = session.program.exclusiveValuesOf(other.id);
      return (
        other.id !== resourceId &&
        declaredValues !== undefined &&
        !session.program.isUnchanged(other.id) &&
        declaredValues.every((value) => !hasUnitOrAddress(other, value)) &&
        !formsCycle(other.id, [other.id])
      );
    })
    .map(({ id }) => id);
}

/** Returns the primitives that have the address or manage the unit, in CIB order. */
function findHolders(cib: Cib, value: string): Primitive[] {
  const unit = shortUnitName(value);
  const template = templateOf(unit);
  const keys = [canonicalAddress(value), unit, unit.includes("@") ? template : `${template}@*`];
  return cib
    .memo(
      indexHolders,
      cib.primitives,
    )(keys)
    .filter((primitive) => hasUnitOrAddress(primitive, value));
}

/** Indexes primitives by their IP address, or by their unit and its template. */
function indexHolders(primitives: Cib["primitives"]): Lookup<Primitive> {
  return indexBy([...primitives.values()], ({ agent, options }) => {
    if (!agent.startsWith("systemd:")) return options.ip === undefined ? [] : [canonicalAddress(options.ip)];
    const unit = shortUnitName(agent.slice("systemd:".length));
    return [unit, `${templateOf(unit)}@*`];
  });
}

/**
 * Whether a primitive has the address or manages the unit. A wrapper unit, such as `postfix`, matches each of its
 * instances.
 */
function hasUnitOrAddress({ agent, options }: Primitive, value: string): boolean {
  if (agent === "ocf:heartbeat:IPaddr2") return options.ip !== undefined && sameAddress(options.ip, value);
  if (!agent.startsWith("systemd:")) return false;
  const [unit, other] = [agent.slice("systemd:".length), value].map(shortUnitName);
  return unit!.includes("@") && other!.includes("@") ? unit === other : templateOf(unit!) === templateOf(other!);
}

/** Returns the part of a unit name before "@". */
function templateOf(unit: string): string {
  return unit.split("@")[0]!;
}
