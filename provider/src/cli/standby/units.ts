/** Starts the cluster's daemons on a node, and stops the mail services that something else has started there. */
import { runAction } from "../../machines/setup/scripts";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { filterActiveUnits } from "../../pacemaker/systemd/inspect";
import { PacemakerError } from "../../common/errors";
import { quoteOutput } from "../../common/toolOutput";
import type { LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { isUnannounced, managedIpAddress } from "../../pacemaker/model/addresses";
import { sameAddress } from "../../pacemaker/model/network";
import { fullUnitName, systemdUnitOf } from "../../pacemaker/model/unit";
import { findPostfixStacks, findPrerequisites } from "../../mail/model/stacks";
import { isInLastingStandby, listResourcesOn } from "./node";

/** Prints systemd's state, and then each daemon of the cluster that neither runs nor has a job to start it. */
const daemonScript = `systemctl is-system-running
conf=/etc/corosync/corosync.conf
[ -f $conf ] || exit 0
for unit in corosync $(grep -Eq '^[[:space:]]*model:[[:space:]]*net' $conf && echo corosync-qdevice) pacemaker; do
  systemctl is-active --quiet $unit || [ -n "$(systemctl show --property=Job --value $unit)" ] || echo $unit
done`;

export async function readDaemons({
  host,
  node,
}: ClusterNode): Promise<{ isShuttingDown: boolean; stopped: string[] }> {
  const { code, stdout, stderr } = await host.exec(["/bin/sh", "-s"], {
    stdin: daemonScript,
    rights: "root",
    reads: true,
  });
  if (code !== 0)
    throw new PacemakerError(
      "cluster",
      `the cluster's daemons on ${node} could not be listed, exit code ${code}:\n${quoteOutput(host, stderr)}`,
      host.address,
    );
  const [state, ...stopped] = stdout.trim().split("\n");
  return { isShuttingDown: state === "stopping", stopped };
}

/**
 * Stops Postfix and the units that it requires on a node in standby, where an upgrade may have started them. Pacemaker
 * would take such a unit for a second copy of the service, and restart both. Returns the stopped units.
 */
export async function stopStrayUnits(
  clusterNode: ClusterNode,
  { cib, status, view }: LiveInspection,
): Promise<string[]> {
  const { node } = clusterNode;
  const stacks = findPostfixStacks(cib);
  const held = (view.addressesByNode.get(node) ?? []).filter(({ nic }) => !isUnannounced(nic));
  // A node that has lost contact may serve, and know nothing of its standby.
  const hasAddress = stacks
    .flatMap(({ addresses }) => addresses)
    .some((address) => held.some(({ ip }) => sameAddress(ip, managedIpAddress(address)!)));
  if (!isInLastingStandby(cib, node) || hasAddress || listResourcesOn(status, node).length > 0) return [];
  const units = stacks
    .flatMap(({ service }) => [service, ...findPrerequisites(cib, service.id)])
    .filter(({ id }) => status.resources.get(id)?.managed)
    .flatMap((primitive) => systemdUnitOf(primitive) ?? [])
    .map(fullUnitName);
  const active = await filterActiveUnits(clusterNode, [...new Set(units)]);
  if (active.length > 0) await runAction(clusterNode, ["stop", "--", ...active]);
  return active;
}
