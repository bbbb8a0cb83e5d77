/** Diagnoses the losses of redundancy that only corosync knows of: the vote of a quorum device, and a second link. */
import type { NodeClient } from "../cluster/nodes/nodeSet";
import { queryNodes } from "../cluster/nodes/onEach";
import { PacemakerError } from "../common/errors";
import { findNodesWithoutDeviceVote, missingVoteRemedy } from "../model/votes";
import { joinWithAnd } from "./causes/evidence";
import type { Diagnostic } from "./diagnostic";

/** Finds nothing if the login user may not ask corosync. */
export async function inspectMembership(session: NodeClient, node: string): Promise<Diagnostic[]> {
  const found = await queryNodes(session, [node], async ({ host }) => {
    const ask = (tool: string, rights: "cluster" | "none"): Promise<string> =>
      host.exec([`/usr/sbin/${tool}`, "-s"], { rights, reads: true }).then(
        ({ stdout }) => stdout,
        (error: unknown) => {
          if (error instanceof PacemakerError && error.kind === "rights") return "";
          throw error;
        },
      );
    // The documented rules for sudo do not have corosync-cfgtool, and sudo would log each refusal.
    const [votes, links] = await Promise.all([ask("corosync-quorumtool", "cluster"), ask("corosync-cfgtool", "none")]);
    return diagnoseMembership(node, votes, links);
  });
  return found.get(node) ?? [];
}

/**
 * @param votes the output of `corosync-quorumtool -s` on the node
 * @param links that of `corosync-cfgtool -s`
 */
export function diagnoseMembership(node: string, votes: string, links: string): Diagnostic[] {
  const nodes = findNodesWithoutDeviceVote(votes);
  const device: Diagnostic = {
    code: "no-device-vote",
    subject: "",
    nodes,
    text: `the quorum device gives no vote to ${joinWithAnd(nodes)}. ${missingVoteRemedy}`,
  };
  return [
    ...(nodes.length > 0 ? [device] : []),
    ...findBrokenLinks(links).map((link): Diagnostic => ({
      code: "link-down",
      subject: "",
      nodes: [node],
      details: [link],
      text: `corosync's link ${link} does not reach every node that is online. See "corosync-cfgtool -s" on ${node}`,
    })),
  ];
}

/** Returns the numbers of the links that miss a node which another link reaches. */
function findBrokenLinks(output: string): string[] {
  const nodesIn = (text: string, state: string): string[] =>
    [...text.matchAll(new RegExp(`nodeid:?\\s+(\\d+):\\s+${state}`, "g"))].map(([, id]) => id!);
  const reached = nodesIn(output, "connected");
  return output
    .split(/^LINK ID /m)
    .filter((link) => nodesIn(link, "disconnected").some((id) => reached.includes(id)))
    .map((link) => String(parseInt(link)));
}
