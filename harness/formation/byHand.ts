/** Sets up a cluster on new machines without the provider, and without the 20 s that a first election takes. */
import type { Lab } from "../../lab";
import { eventually, isControllerIdle, onEveryNode, onNode } from "../cluster";

/** Ends Debian's default cluster on each machine. It is killed, because a clean stop waits for the election of a DC. */
export async function removeDefaultClusters(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `systemctl stop --no-block pacemaker corosync
    systemctl kill --signal=KILL pacemaker corosync || true
    systemctl stop pacemaker corosync
    systemctl reset-failed
    rm -rf /dev/shm/qb-* /var/lib/pacemaker/cib/* /etc/corosync/corosync.conf`,
  );
}

const fastElection =
  '<crm_config><cluster_property_set id="cib-bootstrap-options">' +
  '<nvpair id="fast-election" name="dc-deadtime" value="1s"/></cluster_property_set></crm_config>';

/** Starts machines that have a corosync.conf with an empty CIB, and waits until all of them are online. */
export async function startEmptyCluster(lab: Lab): Promise<void> {
  await onEveryNode(
    lab,
    `cib=/var/lib/pacemaker/cib/cib.xml
    cibadmin --empty | sed 's|<crm_config/>|${fastElection}|' >$cib
    chown hacluster:haclient $cib
    systemctl start corosync`,
  );
  await onEveryNode(lab, "systemctl start pacemaker");
  const first = lab.nodes[0]!.name;
  const online = `Online: [ ${lab.nodes.map(({ name }) => name).join(" ")} ]`;
  await eventually(
    "all nodes to be online",
    async () =>
      ((await onNode(lab, first, "crm_mon", "-1")).includes(online) && (await isControllerIdle(lab))) || undefined,
    90,
  );
  await onNode(lab, first, "crm_attribute", "--name", "dc-deadtime", "--delete");
}
