/** Ends the control that a removed node has over the cluster through pcsd. */
import { randomUUID } from "node:crypto";
import { allFinished, outputOf } from "../setup/scripts";
import type { LiveCluster } from "./daemons";
import type { NodeProgram } from "../../node/program";
import { execProgram } from "../../pacemaker/nodes/runProgram";

const tokensProgram: NodeProgram<{ node: string; tokens: Record<string, string>; removed: readonly string[] }, null> = {
  name: "the renewal of the tokens",
  entry: "pacemaker.tokens",
  needsRoot: true,
  changes: true,
  timeoutSeconds: 30,
};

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
  await allFinished(
    [...members].map(async ([node, { host }]) => {
      outputOf(host, "renew the tokens of pcs", await execProgram(host, tokensProgram, { node, tokens, removed }));
    }),
  );
}
