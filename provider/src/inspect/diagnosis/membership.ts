/** Diagnoses what only corosync and the other hosts know: disagreements, the vote of a quorum device, links and addresses. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { PacemakerError } from "../../common/errors";
import type { JointView } from "../../pacemaker/model/jointView";
import { missingVoteRemedy } from "../../pacemaker/model/votes";
import { joinWithAnd } from "./causes/evidence";
import type { Diagnostic } from "./diagnostic";
import { diagnoseDisagreements } from "./disagreements";

/** Finds no broken link if the login user may not ask corosync. */
export async function inspectMembership(session: NodeClient, view: JointView): Promise<Diagnostic[]> {
  const { node, isCorosyncHung } = view.source;
  const links = await queryNodes(session, isCorosyncHung ? [] : [node], ({ host }) =>
    // The documented rules for sudo do not have corosync-cfgtool, and sudo would log each refusal.
    host.exec(["/usr/sbin/corosync-cfgtool", "-s"], { rights: "none", reads: true }).then(
      ({ stdout }) => stdout,
      (error: unknown) => {
        if (error instanceof PacemakerError && error.kind === "rights") return "";
        throw error;
      },
    ),
  );
  return diagnoseMembership(view, links.get(node) ?? "");
}

/** @param links the output of `corosync-cfgtool -s` on the view's source */
export function diagnoseMembership(view: JointView, links: string): Diagnostic[] {
  const { nodesWithoutDeviceVote: nodes, source } = view;
  const device: Diagnostic = {
    code: "no-device-vote",
    subject: "",
    nodes,
    text: `the quorum device gives no vote to ${joinWithAnd(nodes)}. ${missingVoteRemedy}`,
  };
  return [
    ...diagnoseAddressFault(view),
    ...diagnoseDisagreements(view),
    ...(nodes.length > 0 ? [device] : []),
    ...findBrokenLinks(links).map((link): Diagnostic => ({
      code: "link-down",
      subject: "",
      nodes: [source.node],
      details: [link],
      text: `corosync's link ${link} does not reach every node that is online. See "corosync-cfgtool -s" on ${source.node}`,
    })),
  ];
}

function diagnoseAddressFault({ addressFault }: JointView): Diagnostic[] {
  if (!addressFault) return [];
  const { kind, nodes, text } = addressFault;
  return [{ code: `${kind}-address`, subject: "", nodes, text }];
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
