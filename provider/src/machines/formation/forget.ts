/** Removes a node that is no longer in corosync.conf from Pacemaker. */
import { observe } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { runClusterCommand, crmNode } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { joiningBans, removeBans } from "../../pacemaker/model/nodeSetup";
import { liveSession, type LiveCluster } from "./daemons";
import { planOutdatedNodes } from "../../engine/files/placement";
import { readOutdatedMarks } from "../../pacemaker/marks/outdated";

const timeoutSeconds = 60;

/**
 * Removes the node from the CIB and from the cache of every controller. It is safe to repeat.
 *
 * Before Pacemaker 2.1.7, `crm_node --remove` does not wait for the controller, which can then miss the request. A controller
 * that still has the node takes the next node with that id for it, and never lets it join. So the result is checked.
 */
export async function forgetNode(cluster: LiveCluster, node: string): Promise<void> {
  const session = liveSession(cluster);
  await transact(session, `remove ${node}`, (observation) => [
    ...removeBans(joiningBans(observation.cib).filter((ban) => ban.node === node)),
    ...planOutdatedNodes(
      session.service.stacks,
      observation,
      readOutdatedMarks(observation.cib).filter((mark) => mark.node !== node),
    ),
  ]);
  const controllers = [...cluster.running].map((name) => ({ host: cluster.members.get(name)!.host, node: name }));
  const limitSeconds = scaleLimit(session.connection, timeoutSeconds);
  for await (const round of poll({ intervalMs: 300 })) {
    const { clusterNode, status } = await observe(session);
    const listed = status.nodes.find(({ name }) => name === node);
    const isCached = await Promise.all(controllers.map((one) => hasCached(one, node)));
    const keeper = controllers[isCached.indexOf(true)] ?? (listed && clusterNode);
    if (!keeper) return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${cluster.survey.spec.clusterName}: Pacemaker still lists the removed node ${node} after ${limitSeconds} s. ` +
          `Run "crm_node --force --remove ${node}" on ${keeper.node}, and run this again. ${timeoutAdvice}`,
      );
    if (!listed?.online) await runClusterCommand(keeper, [crmNode, "--force", "--remove", node], { reads: false });
  }
}

/** Each line of the list has the id, the name and the state of a node. */
async function hasCached(controller: ClusterNode, node: string): Promise<boolean> {
  const list = await runClusterCommand(controller, [crmNode, "--list"]);
  return list.split("\n").some((line) => line.split(" ")[1] === node);
}
