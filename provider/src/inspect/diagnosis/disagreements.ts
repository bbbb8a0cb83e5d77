/** Diagnoses the hosts that contradict the joint view of the cluster. */
import { isGated, type Disagreement, type JointView } from "../../pacemaker/model/jointView";
import { joinWithAnd } from "./causes/evidence";
import { commandRemedy, inlineRemedy, type Diagnostic } from "./diagnostic";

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
