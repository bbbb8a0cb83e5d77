/** Diagnoses what only corosync and the other hosts know: disagreements, the vote of a quorum device, links and addresses. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { PacemakerError } from "../../common/errors";
import { isGated, type JointView, type Disagreement } from "../../pacemaker/model/jointView";
import { missingVoteRemedy } from "../../pacemaker/model/votes";
import { joinWithAnd } from "./causes/evidence";
import type { Diagnostic } from "./diagnostic";
import { commandRemedy, inlineRemedy } from "../../common/finding";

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

/** Diagnoses the hosts that contradict the joint view of the cluster. */
export function diagnoseDisagreements(view: JointView): Diagnostic[] {
  const { source, isDecided, disagreements } = view;
  const splitOff = disagreements.filter(({ kind }) => kind === "split").map(({ subject }) => subject);
  const hasGate = isGated(source.status);
  const gateNote = hasGate ? ". A side without the address waits while another machine serves there" : "";
  const split: Diagnostic = {
    code: "node-disagrees",
    subject: "",
    nodes: splitOff,
    text: `the cluster is split: Pacemaker also runs on ${joinWithAnd(splitOff)}, which ${source.node} takes for offline${gateNote}. Look at corosync's network`,
    remedy: commandRemedy("corosync-cfgtool -s", ""),
  };
  const undecided: Diagnostic = {
    code: "undecided",
    subject: "",
    text:
      `${hasGate ? "each side of the cluster goes on by itself" : "no side of the cluster is known to have the only quorum"}, so this is only the view of ${source.node}, and ` +
      `nothing should be stopped or removed on its word`,
  };
  // A cluster whose nodes agree that they have no quorum has a diagnostic of its own.
  const isInDoubt = !isDecided && (disagreements.length > 0 || source.status.quorate);
  return [
    ...(isInDoubt ? [undecided] : []),
    ...(splitOff.length > 0 ? [split] : []),
    ...disagreements.flatMap((one) => diagnoseHost(view, one) ?? []),
  ];
}

/** The nodes of a split share one diagnostic. */
function diagnoseHost({ source }: JointView, { kind, subject }: Disagreement): Diagnostic | undefined {
  const ofNode = (text: string, unit: string): Diagnostic => ({
    code: "node-disagrees",
    subject,
    nodes: [subject],
    text,
    remedy: commandRemedy(`journalctl -u ${unit}`, `on ${subject}`),
  });
  switch (kind) {
    case "split":
      return undefined;
    case "frozen":
      return ofNode(`corosync hangs on ${subject}, so what Pacemaker says there is out of date`, "corosync");
    case "stale":
      return ofNode(`${subject} takes itself for a member, but ${source.node} counts it as offline`, "corosync");
    case "unresponsive":
      return ofNode(
        `Pacemaker does not answer on ${subject}, although ${source.node} counts it as online`,
        "pacemaker",
      );
    case "stray":
      return {
        code: "stray-host",
        subject,
        text: `${subject} is among connection.hosts, but runs a cluster of its own, as after a new installation`,
        remedy: inlineRemedy(
          ["pulumi up --refresh"],
          (up) => `: if the program has a Cluster, run ${up} to add it again`,
        ),
      };
    case "foreign":
      return {
        code: "foreign-host",
        subject,
        text: `${subject} is among connection.hosts, but belongs to another cluster than ${source.node}`,
      };
  }
}
