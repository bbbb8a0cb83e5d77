/** Reads the virtual machines by ssh, without the package's own code. */
import { execOnNode, type Lab } from "../../lab";
import { waitUntil } from "../../lab/wait";

export const clusterNodes: readonly string[] = ["node-01", "node-02"];

export const deviceNode = "node-03";

export const otherNode = (node: string): string => clusterNodes.find((name) => name !== node)!;

/** @throws if the script fails, or does not end in time. */
export async function query(lab: Lab, node: string, script: string, seconds = 300): Promise<string> {
  const { code, stdout, stderr } = await execOnNode(lab, node, ["sh", "-ec", script], { timeoutMs: seconds * 1000 });
  if (code !== 0) throw new Error(`"${script}" ended with code ${code} on ${node}: ${(stderr || stdout).trim()}`);
  return stdout;
}

/** Waits until a script succeeds on a node, which may still be booting. It is repeated there, because a login is costly. */
export function waitOn(lab: Lab, node: string, what: string, script: string): Promise<void> {
  const look = (): Promise<string | undefined> =>
    query(
      lab,
      node,
      `for _ in $(seq 10); do if ${script}; then exit; fi 2>/dev/null; sleep 3; done; cat /proc/drbd; crm_mon -1r; false`,
    ).then(
      () => undefined,
      (error: Error) => error.message,
    );
  return waitUntil(`${what} on ${node}`, look, { timeoutMs: 420_000, intervalMs: 3_000 });
}

/** Waits until the nodes have all three votes, are online, and have nothing left to do. */
export async function waitSettled(lab: Lab, nodes = clusterNodes): Promise<void> {
  const script = [
    "corosync-quorumtool -s | grep -q '^Total votes: *3'",
    "status=$(crm_mon -1 --exclude=all --include=summary,nodes)",
    "! echo \"$status\" | grep -qE 'OFFLINE|UNCLEAN|pending|NONE'",
    `crmadmin --status "$(echo "$status" | sed -n 's/.*Current DC: \\([^ ]*\\).*/\\1/p')" | grep -q S_IDLE`,
  ];
  await waitOn(lab, nodes[0]!, "a complete and idle cluster", script.join(" && "));
}

/**
 * Waits until either node could take over from the other. Returns the active one. A replica that has just caught up
 * gets its promotion score only from the next monitor of DRBD's agent.
 */
export async function waitRedundant(lab: Lab, nodes = clusterNodes): Promise<string> {
  const script =
    "grep -q 'cs:Connected .*Primary.* ds:UpToDate/UpToDate' /proc/drbd && " +
    "! cibadmin --query --scope constraints | grep -q drbd-fence-by-handler- && " +
    `[ "$(cibadmin --query --scope status | grep -c 'name="master-[^"]*" value="10000"')" -ge 2 ]`;
  await waitOn(lab, nodes[0]!, "two replicas that are in sync and can be promoted", script);
  await waitSettled(lab, nodes);
  return nodes[(await query(lab, nodes[0]!, "cat /proc/drbd")).includes("ro:Primary/") ? 0 : 1]!;
}
