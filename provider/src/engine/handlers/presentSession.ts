/** Chooses the connection for a refresh or a delete. Pulumi passes the stored one, whose key or addresses may be outdated. */
import { isDeepStrictEqual } from "node:util";
import { withHosts, pinnedKey } from "../../pacemaker/nodes/reach";
import { routeName, userOf, type Connection } from "../../common/connection";
import type { Inputs } from "../manifest/inputs";
import { compareClusters } from "../session/sameCluster";
import { connectionSchema } from "../../ssh/connectionSchema";
import { looksSame } from "../../pacemaker/model/identity";
import type { ClusterSession } from "../session/clusterSession";
import { toJson } from "../lifecycle/boundary";
import type { HandlerContext } from "../lifecycle/context";
import { accessOf } from "../../pacemaker/nodes/access";

/**
 * Returns a session for the cluster of a state. The program's connection comes first, because only its session knows the
 * manifest. Then follows the stored one, and if that is refused, the one in the stack's configuration.
 *
 * Other addresses than the stored ones need proof that they lead to the same cluster, and not to a copy of its disks.
 * Only those that the program has for this very resource are taken if they look the same.
 */
export async function presentSession(
  { deployment, type, urn }: HandlerContext,
  state: Inputs,
): Promise<ClusterSession> {
  const stored = deployment.session(state.connection);
  if (deployment.isCheckedSession(stored)) return stored;
  const hasSameUser = ({ connection }: ClusterSession): boolean => userOf(connection) === userOf(stored.connection);
  const hasSameRoute = ({ connection }: ClusterSession): boolean => routeName(connection) === stored.nodes.key;
  const ownConnection = deployment.owners.declaredConnection(urn);
  const own = ownConnection && deployment.session(ownConnection);
  const isSameCluster = async (session: ClusterSession): Promise<boolean> => {
    const likeness = await compareClusters(deployment, state, session);
    return session === own ? looksSame(likeness) : likeness === "same";
  };

  const declared = type.ownsConnection ? [] : deployment.programSessions();
  const preferred = declared.filter(hasSameUser);
  for (const session of [...preferred.filter(hasSameRoute), ...preferred])
    if (await isSameCluster(session)) return session;

  const access = await accessOf(stored);
  if (access === "granted") return stored;
  const configured = withConfiguredAccess(state.connection, await deployment.pulumi.configuredConnection());
  const others = [
    ...(configured ? [deployment.session(configured)] : []),
    ...declared.filter((one) => !hasSameUser(one)),
  ];
  // Other addresses may cover fewer nodes.
  for (const session of others.filter((one) => hasSameRoute(one) || (access === "none" && !type.ownsConnection)))
    if ((await isSameCluster(session)) && (await accessOf(session)) !== "none") return session;
  return stored;
}

/** Returns the stored connection with the configured addresses and credentials, or undefined if that changes nothing. */
function withConfiguredAccess(stored: Connection, setting: unknown): Connection | undefined {
  // The hosts of a MailRelay are in its program.
  const configured = setting ? connectionSchema.safeParse({ hosts: stored.hosts, ...setting }).data : undefined;
  if (!configured) return undefined;
  const { sudo, timeoutFactor, membershipId, knownHosts } = stored;
  const merged = { sudo, timeoutFactor, membershipId, knownHosts, ...configured };
  // The program, or a Cluster, may have pinned keys that the configuration lacks.
  const pinned = stored.hostKeys
    ? withHosts(merged, merged.hosts, (host) => pinnedKey(configured, host) ?? pinnedKey(stored, host))
    : merged;
  return isDeepStrictEqual(toJson(pinned), stored) ? undefined : pinned;
}
