/** Tries a changed connection before it is stored. A state must never claim a resource in a cluster that lacks it. */
import { isDeepStrictEqual } from "node:util";
import { observeShared } from "../cluster/cibReader";
import { identityBehind, identityOf } from "../cluster/nodes/identity";
import { routeName } from "../common/connection";
import { PacemakerError } from "../common/errors";
import { compareIdentities, type Sameness } from "../model/identity";
import type { ClusterSession } from "../session/clusterSession";
import { toJson } from "./boundary";
import { changedInputs, isUnfinished, touchesCluster } from "./changedInputs";
import { needsReconcile } from "./pendingWork";
import type { Inputs, ResourceType } from "./resourceType";
import { forgetCommand } from "./unreachable";

/** A Cluster surveys its machines in every update, and needs no other trial. */
export function needsConnectionTrial(type: ResourceType, previous: Inputs, inputs: Inputs): boolean {
  return !type.ownsConnection && !isDeepStrictEqual(previous.connection, inputs.connection);
}

/**
 * @param session has the new connection
 * @throws PacemakerError (conflict) if it does not lead to the resource, or the error of the connection.
 */
export async function tryConnection(
  session: ClusterSession,
  type: ResourceType,
  previous: Inputs,
  inputs: Inputs,
): Promise<void> {
  // Files can be managed while Pacemaker is stopped. `read` then tries the connection.
  const cib = type.outsideCib ? undefined : (await observeShared(session)).cib;
  const sameness = await compareWithState(session, previous);
  const refusal = (problem: string): PacemakerError =>
    new PacemakerError(
      "conflict",
      `${previous.resourceId}: the changed connection (${session.connection.hosts.join(", ")}) ${problem}. Nothing was ` +
        `changed. Correct the connection. If it is right, remove the resources of the former connection from the state ` +
        `with the command below. They are not stopped, and the next "pulumi up" creates or adopts them at the new one.\n` +
        `    ${forgetCommand(session.pulumi, previous.connection)}`,
    );
  if (sameness === "different") throw refusal("leads to another cluster than the one that has this resource");

  const state = { ...previous, connection: session.connection };
  const hasElement = cib !== undefined && type.hasCibId !== false;
  if (hasElement && cib.ids.has(state.resourceId)) return;
  // An earlier step of the run may have removed the object, as pcs does with a group that loses its members.
  const isAppliedAnyway =
    touchesCluster(changedInputs(type, previous, inputs)) ||
    isUnfinished(type, state) ||
    needsReconcile(session, type, state);
  if (sameness === "same" && (!hasElement || isAppliedAnyway)) return;
  const found = await type.read({ session, state });
  // Every cluster has properties and a place for files, so only their values show that they are this resource.
  const hasValues = (current: Inputs): boolean =>
    changedInputs(type, state, toJson(current)).length === 0 && !isUnfinished(type, current);
  if (!found || !(hasElement || isAppliedAnyway || hasValues(found)))
    throw refusal("leads to a cluster that does not have this resource");
}

async function compareWithState(session: ClusterSession, state: Inputs): Promise<Sameness> {
  const [former, changed] = [state.connection, session.connection];
  const identity = await identityOf(session);
  if (!identity) return "unknown";
  // The former credentials may be revoked, and a refused login can lock an account. They are the last resort.
  if (routeName(former) === routeName(changed)) {
    const sameness = compareIdentities(state.__cluster, identity);
    if (sameness !== "unknown") return sameness;
    if (isDeepStrictEqual([former.hostKeys, former.knownHosts], [changed.hostKeys, changed.knownHosts])) return "same";
  }
  return compareIdentities(await identityBehind(session.deployment, state), identity);
}
