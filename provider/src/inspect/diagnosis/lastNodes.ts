/** Says how the last living nodes of a fenced cluster can go on without the votes of the dead ones. */
import { joinWithAnd } from "./causes/evidence";
import type { Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";

/**
 * The confirmations come first. With quorum, Pacemaker would begin to fence the missing nodes, and a confirmation does
 * not end a fencing that has begun.
 */
export function diagnoseLastNodes({ status, view }: Pick<ClusterInspection, "status" | "view">): Diagnostic[] {
  if (!view || status.quorate || status.quorumPolicy === "ignore" || view.disagreements.length > 0) return [];
  if (view.addressFault?.kind === "lacking") return [];
  const { node } = view.source;
  const votes = view.votesByNode.get(node);
  const nodes = status.nodes.filter(({ isRemote }) => !isRemote);
  const missing = nodes.filter(({ online }) => !online).map(({ name }) => name);
  // With enough votes, the node only waits to see the others once, and `diagnoseCluster` has the command for that.
  if (missing.length === 0 || (votes && votes.total >= votes.needed)) return [];
  const finding = { code: "no-quorum", subject: missing.join(", "), nodes: missing } as const;
  const alive = missing.filter((name) => view.addressesByNode.has(name));
  if (alive.length > 0) {
    const text = `the cluster does not run on ${joinWithAnd(alive)}, although ssh answers there. After a crash, a node waits before it rejoins. Otherwise start it there`;
    return [{ ...finding, text, remedy: { commands: ["pcs cluster start"], text: ` with "pcs cluster start"` } }];
  }
  const commands = [
    ...missing.map((name) => `stonith_admin --confirm ${name}`),
    `corosync-quorumtool -e ${votes?.total ?? nodes.length - missing.length}`,
  ];
  const text =
    `the cluster can go on without ${joinWithAnd(missing)}, but only if you have made sure that ` +
    `${missing.length > 1 ? "they have" : "it has"} no power: otherwise two nodes can take the same address, or write ` +
    `to the same data. To go back, switch on one node at a time, and let it join: the expected votes rise ` +
    `with each. To go on, run these commands on ${node}, in this order`;
  return [{ ...finding, text, remedy: { commands, text: `: "${commands.join("; ")}"` } }];
}
