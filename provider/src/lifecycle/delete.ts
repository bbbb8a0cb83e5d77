/** Pulumi's `delete`, which is also the first half of a replacement. */
import { isSameCluster, userOf, type Connection } from "../common/connection";
import { trackDelete } from "../operations/deleteOrder";
import { withdrawNodeSetup } from "../operations/nodeSetup";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import type { ClusterSession } from "../session/clusterSession";
import type { Deployment } from "../session/deployment";
import { withoutHiddenInputs } from "./boundary";
import { asInputs, setupKey, type HandlerContext } from "./context";
import { holdDependentsOnReplace } from "../marks/operations/replacementHolds";
import { isRenamed } from "./renames";
import { successorOf } from "./replacements";
import { objectKey, type Properties } from "./resourceType";

export async function deleteResource(context: HandlerContext, properties: Properties): Promise<void> {
  const { deployment, type, urn } = context;
  const stored = asInputs(withoutHiddenInputs(properties));
  const session = type.ownsConnection
    ? deployment.session(stored.connection)
    : currentSession(deployment, stored.connection);
  const state = { ...stored, connection: session.connection };
  const id = state.resourceId;
  if (isRenamed(context, state)) return;
  await trackDelete(session, objectKey(type, id), async () => {
    const next = successorOf(session, state);
    await enforceMaxDisruption(
      session,
      type,
      next ? { inputs: asInputs(next), replaced: state } : { inputs: state, isGone: true },
    );
    if (next?.resourceId === id) session.journal.replacements.sameId.add(id);
    if (next) holdDependentsOnReplace(session, state, next);
    session.journal.created.delete(id);
    await session.pulumi.keepAliveDuring(() => type.delete({ session, state, urn, isRollback: false }));
    if (type.traits.setsUpNodes && next?.resourceId !== id) await withdrawNodeSetup(session, setupKey(type, state));
  });
}

/**
 * Prefers the program's current connection to the stored one, if both lead to the same cluster as the same user. The
 * stored SSH key may have been revoked, and only the current session knows the manifest.
 */
function currentSession(deployment: Deployment, stored: Connection): ClusterSession {
  const session = deployment.session(stored);
  if (deployment.checkedSessions.has(session)) return session;
  const current = [...deployment.checkedSessions].find(
    ({ connection }) => userOf(connection) === userOf(stored) && isSameCluster(stored, connection),
  );
  return current ?? session;
}
