/** Finds the node whose Postfix serves the clients before the cluster manages it, for a PostfixConfiguration. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { findNodeOfNewGroup, findNodeWithAddressOf } from "../../engine/lifecycle/servingNode";
import { isLeftRunning, servingNodeOf } from "../../pacemaker/marks/serving";
import { isClusterUnreachableError } from "../../inspect/preflight/preflight";
import type { ClusterSession } from "../../engine/session/clusterSession";

interface Configuration {
  readonly resourceId: string;
  readonly service?: string | undefined;
  readonly address?: string | undefined;
}

class ServingRelays {
  /** By the id of the configuration. */
  readonly nodes = new Map<string, string | undefined>();
}

async function findServingRelay(
  session: ClusterSession,
  { service = "", address }: Configuration,
): Promise<string | undefined> {
  const { cib } = await observeShared(session);
  if (cib.primitives.has(service)) return isLeftRunning(cib, service) ? servingNodeOf(cib, service) : undefined;
  if (address !== undefined) return findNodeWithAddressOf(session, [address]);
  const group = session.program.groupOf(service);
  return group === undefined ? undefined : findNodeOfNewGroup(session, group);
}

/** Runs before the files of a `service` are planned. Files can be rolled out while the cluster does not answer. */
export async function lookForServingRelay(session: ClusterSession, configuration: Configuration): Promise<void> {
  const node = await findServingRelay(session, configuration).catch((error: unknown) => {
    if (isClusterUnreachableError(error)) return undefined;
    throw error;
  });
  session.stateOf(ServingRelays).nodes.set(configuration.resourceId, node);
}

export function isServingRelay(session: ClusterSession, { resourceId }: Configuration, node: string): boolean {
  return session.stateOf(ServingRelays).nodes.get(resourceId) === node;
}
