/** Decides whether two connections lead to the same cluster. Nothing is written. */
import { identityOf, storedIdentity } from "../../pacemaker/nodes/identity";
import { haveCommonHost, keepsMostAddresses, routeName, type Connection } from "../../common/connection";
import {
  compareIdentities,
  type ClusterIdentity,
  type Likeness,
  type Sameness,
  type ClusterRef,
} from "../../pacemaker/model/identity";
import type { ClusterSession, SessionOwner } from "./clusterSession";

/** Whether `right` now leads to the cluster of `left`. Two connections with the same addresses need no question. */
export async function compareClusters(
  deployment: SessionOwner,
  left: ClusterRef,
  right: ClusterRef,
): Promise<Likeness> {
  if (routeName(left.connection) === routeName(right.connection)) return "same";
  const session = deployment.session(right.connection);
  const identity = await identityBehind(deployment, left);
  const likeness = compareIdentities(identity, identity && ((await identityOf(session)) ?? storedIdentity(right)));
  if (likeness === "same" || likeness === "different") return likeness;
  return (await staysAtAddresses(left.connection, session)) ? "same" : likeness;
}

/** Whether a session keeps most of the former addresses, and does not answer only at its new ones. */
async function staysAtAddresses(former: Connection, { connection, nodes }: ClusterSession): Promise<boolean> {
  if (!keepsMostAddresses(former, connection)) return false;
  const answers = (hosts: string[]): Promise<boolean> =>
    Promise.any(hosts.map((host) => nodes.open(connection, host))).then(
      () => true,
      () => false,
    );
  const kept = connection.hosts.filter((host) => former.hosts.includes(host));
  const added = connection.hosts.filter((host) => !former.hosts.includes(host));
  return added.length === 0 || (await answers(kept)) || !(await answers(added));
}

/**
 * Like `compareClusters`, for a command that only reads. It logs in to another cluster only if the state does not show
 * that it is one, and in doubt a common host is enough.
 */
export async function guessSameness(session: ClusterSession, resource: ClusterRef): Promise<Sameness> {
  if (routeName(resource.connection) === session.nodes.key) return "same";
  if (resource.__cluster && compareIdentities(resource.__cluster, await identityOf(session)) === "different")
    return "different";
  return guessByHosts(await compareClusters(session.deployment, resource, session), resource, session);
}

/** Like `guessSameness`, for two states. Nobody is asked. */
export function guessFromStates(left: ClusterRef, right: ClusterRef): Sameness {
  return guessByHosts(compareIdentities(storedIdentity(left), storedIdentity(right)), left, right);
}

function guessByHosts(likeness: Likeness, left: ClusterRef, right: ClusterRef): Sameness {
  if (likeness === "same" || likeness === "different") return likeness;
  return haveCommonHost(left.connection, right.connection) ? "same" : "unknown";
}

/** Prefers the cluster's present answer to the stored one, unless the addresses now belong to another cluster. */
export async function identityBehind(deployment: SessionOwner, ref: ClusterRef): Promise<ClusterIdentity | undefined> {
  const stored = storedIdentity(ref);
  const present = await identityOf(deployment.session(ref.connection));
  return present && compareIdentities(stored, present) !== "different" ? present : stored;
}

/** Splits resources into those of each cluster. Clusters that cannot be matched stay apart. */
export async function groupByCluster<Item>(
  deployment: SessionOwner,
  items: readonly Item[],
  refOf: (item: Item) => ClusterRef,
): Promise<Item[][]> {
  const groups: Item[][] = [];
  for (const item of items) {
    const answers = await Promise.all(groups.map(([first]) => compareClusters(deployment, refOf(first!), refOf(item))));
    const group = groups[answers.indexOf("same")];
    if (group) group.push(item);
    else groups.push([item]);
  }
  return groups;
}
