/** Asks a cluster who it is. Nothing is written. */
import { createHash } from "node:crypto";
import { routeName } from "../../common/connection";
import type { ClusterIdentity, ClusterRef } from "../model/identity";
import { observeShared, type ClusterReader } from "../cib/cibReader";
import type { ClusterNode } from "./clusterNode";
import { queryNodes } from "./onEach";

/** Returns undefined if the cluster does not answer. It is asked once for each session. */
export function identityOf(session: ClusterReader): Promise<ClusterIdentity | undefined> {
  return (session.nodes.identity ??= readIdentity(session).catch(() => undefined));
}

/** Returns the field of the state that records the session's cluster, or no field if that does not answer. */
export async function identityField(session: ClusterReader): Promise<Pick<ClusterRef, "__cluster">> {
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

async function readIdentity(session: ClusterReader): Promise<ClusterIdentity | undefined> {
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
