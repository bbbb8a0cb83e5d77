/** Tries a changed connection before it is stored. A state must never claim a resource in a cluster that lacks it. */
import { isDeepStrictEqual } from "node:util";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { identityOf } from "../../pacemaker/nodes/identity";
import { routeName } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { quoteArgv } from "../../common/quote";
import type { Inputs } from "../manifest/inputs";
import { compareIdentities, looksSame, type Likeness } from "../../pacemaker/model/identity";
import type { ClusterSession } from "../session/clusterSession";
import { toJson } from "../lifecycle/boundary";
import { changedInputs, isUnfinished, touchesCluster } from "../lifecycle/changedInputs";
import { identityBehind } from "../session/sameCluster";
import { needsReconcile } from "./pendingWork";
import type { ResourceType } from "../lifecycle/resourceType";
import { forgetCommand } from "../lifecycle/unreachable";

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
  const likeness = await compareWithState(session, previous);
  const refusal = (problem: string): PacemakerError => refusalOf(session, previous, problem);
  if (likeness === "different") throw refusal("leads to another cluster than the one that has this resource");

  const state = { ...previous, connection: session.connection };
  const hasElement = cib !== undefined && type.hasCibId !== false;
  if (hasElement && cib.ids.has(state.resourceId)) return;
  // An earlier step of the run may have removed the object, as pcs does with a group that loses its members.
  const isAppliedAnyway =
    touchesCluster(changedInputs(type, previous, inputs)) ||
    isUnfinished(type, state) ||
    needsReconcile(session, type, state);
  // The program names the new addresses for this very resource, so they need no proof that they are not a copy.
  if (looksSame(likeness) && (!hasElement || isAppliedAnyway)) return;
  const found = await type.read({ session, state });
  // Every cluster has properties and a place for files, so only their values show that they are this resource.
  const hasValues = (current: Inputs): boolean =>
    changedInputs(type, state, toJson(current)).length === 0 && !isUnfinished(type, current);
  if (!found || !(hasElement || isAppliedAnyway || hasValues(found)))
    throw refusal("leads to a cluster that does not have this resource");
}

function refusalOf({ connection, pulumi }: ClusterSession, previous: Inputs, problem: string): PacemakerError {
  // A refresh does not follow the connection to other addresses.
  const reinstalled =
    routeName(previous.connection) === routeName(connection)
      ? `If the nodes have been reinstalled, a refresh finds what they lack, and the update creates it again. The refresh ` +
        `takes new keys only from pacemaker:connection in the stack's configuration.\n` +
        `    ${quoteArgv(["pulumi", "up", "--refresh", ...pulumi.stackOptions()])}\nOtherwise, correct`
      : "Correct";
  return new PacemakerError(
    "conflict",
    `${previous.resourceId}: the changed connection (${connection.hosts.join(", ")}) ${problem}. Nothing was changed. ` +
      `${reinstalled} the connection. If it is right, remove the resources of the former connection from the state ` +
      `with the command below. They are not stopped, and the next "pulumi up" creates or adopts them at the new one.\n` +
      `    ${forgetCommand(pulumi, previous.connection)}`,
  );
}

async function compareWithState(session: ClusterSession, state: Inputs): Promise<Likeness> {
  const [former, changed] = [state.connection, session.connection];
  const identity = await identityOf(session);
  if (!identity) return "unknown";
  // The former credentials may be revoked, and a refused login can lock an account. They are the last resort.
  if (routeName(former) === routeName(changed)) {
    const likeness = compareIdentities(state.__cluster, identity);
    if (likeness !== "unknown") return likeness;
    if (isDeepStrictEqual([former.hostKeys, former.knownHosts], [changed.hostKeys, changed.knownHosts])) return "same";
  }
  return compareIdentities(await identityBehind(session.deployment, state), identity);
}
