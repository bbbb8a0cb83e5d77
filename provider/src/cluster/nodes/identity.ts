/** Asks a cluster who it is, and decides whether two connections lead to the same one. Nothing is written. */
import { createHash } from "node:crypto";
import { haveCommonHost, keepsMostAddresses, routeName, type Connection } from "../../common/connection";
import { compareIdentities, type ClusterIdentity, type Likeness, type Sameness } from "../../model/identity";
import type { ClusterSession } from "../../session/clusterSession";
import type { Deployment } from "../../session/deployment";
import { observeShared } from "../cibReader";
import type { ClusterNode } from "./nodeSet";
import { queryNodes } from "./onEach";

/** The part of a resource's inputs or state that says which cluster it is in. */
export interface ClusterRef {
  readonly connection: Connection;
  /** Inputs lack it, and so do states up to format 4. */
  readonly __cluster?: ClusterIdentity | undefined;
}

/** Returns undefined if the cluster does not answer. It is asked once for each session. */
export function identityOf(session: ClusterSession): Promise<ClusterIdentity | undefined> {
  return (session.nodes.identity ??= readIdentity(session).catch(() => undefined));
}

/** Returns the field of the state that records the session's cluster, or no field if that does not answer. */
export async function identityField(session: ClusterSession): Promise<Pick<ClusterRef, "__cluster">> {
  const identity = await identityOf(session);
  if (!identity) return {};
  const { boots = {}, ...lasting } = identity;
  return { __cluster: { ...lasting, recorded: { route: digest(session.nodes.key), boots } } };
}

/** Returns the identity in a state. Its boot ids say nothing about the state's addresses if they were read at others. */
export function storedIdentity({ connection, __cluster: stored }: ClusterRef): ClusterIdentity | undefined {
  if (!stored?.recorded || stored.recorded.route === digest(routeName(connection))) return stored;
  return { ...stored, recorded: undefined };
}

/** Whether `right` now leads to the cluster of `left`. Two connections with the same addresses need no question. */
export async function compareClusters(deployment: Deployment, left: ClusterRef, right: ClusterRef): Promise<Likeness> {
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
export async function identityBehind(deployment: Deployment, ref: ClusterRef): Promise<ClusterIdentity | undefined> {
  const stored = storedIdentity(ref);
  const present = await identityOf(deployment.session(ref.connection));
  return present && compareIdentities(stored, present) !== "different" ? present : stored;
}

/** Splits resources into those of each cluster. Clusters that cannot be matched stay apart. */
export async function groupByCluster<Item>(
  deployment: Deployment,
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

async function readIdentity(session: ClusterSession): Promise<ClusterIdentity | undefined> {
  const status = session.cibCache.lastStatus ?? (await observeShared(session)).status;
  const nodes = status.nodes.filter(({ isRemote }) => !isRemote);
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  const answers = [...(await queryNodes(session, online, readIds))].filter(([, { machine }]) => machine !== "");
  if (answers.length === 0) return undefined;
  return {
    uuid: answers.find(([, { uuid }]) => uuid !== "")?.[1].uuid,
    nodes: nodes.map(({ name }) => name),
    machines: Object.fromEntries(answers.map(([node, { machine }]) => [node, digest(machine)])),
    boots: Object.fromEntries(answers.flatMap(([node, { boot }]) => (boot === "" ? [] : [[node, digest(boot)]]))),
  };
}

/** systemd asks that the machine id itself is not stored elsewhere, and the hosts of a connection may be secret. */
function digest(text: string): string {
  return createHash("sha256").update(`pulumi-pacemaker ${text}`).digest("hex").slice(0, 16);
}

/** Every user can read these files. An id is empty if the node lacks it. */
async function readIds({ host }: ClusterNode): Promise<Record<"machine" | "boot" | "uuid", string>> {
  const files = ["/etc/machine-id", "/proc/sys/kernel/random/boot_id", "/etc/corosync/corosync.conf"];
  const pattern = "^[0-9a-f-]{32,36}$|^[[:space:]]*cluster_uuid:";
  const { stdout } = await host.exec(["/bin/grep", "-sHE", pattern, ...files], { reads: true });
  const [machine = "", boot = "", uuid = ""] = files.map((file) =>
    stdout
      .split("\n")
      .find((line) => line.startsWith(`${file}:`))
      ?.split(":")
      .at(-1)!
      .trim(),
  );
  return { machine, boot, uuid };
}
