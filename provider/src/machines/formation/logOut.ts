/** Ends the control that a removed node has over the cluster through pcsd. */
import { randomUUID } from "node:crypto";
import { allFinished, machineScript, outputOf } from "../setup/scripts";
import { pythonCommand } from "../../common/python";
import type { LiveCluster } from "./daemons";

/**
 * All nodes share one token for each pcsd, and the removed machine may be out of reach. So each node that stays gets a new
 * token, and accepts no other. pcs itself could only do that with the password of hacluster, which an adopted cluster has
 * not revealed. It is safe to repeat.
 *
 * @param removed the names that are no longer those of nodes
 */
export async function logOutRemovedNodes(
  { members }: Pick<LiveCluster, "members">,
  removed: readonly string[],
): Promise<void> {
  const tokens = Object.fromEntries([...members.keys()].map((node) => [node, randomUUID()]));
  const command = pythonCommand("-c", machineScript("renewTokens.py"), "/var/lib/pcsd");
  await allFinished(
    [...members].map(async ([node, { host }]) => {
      const stdin = JSON.stringify({ node, tokens, removed });
      outputOf(host, "renew the tokens of pcs", await host.exec(command, { rights: "root", stdin }));
    }),
  );
}
