/** Refuses a drill unless all hosts that answer have the same view of the cluster. */
import { readJointView } from "../../pacemaker/nodes/hostReports";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { isUnannounced } from "../../pacemaker/model/addresses";
import type { Disagreement, JointView } from "../../pacemaker/model/jointView";
import { sameAddress } from "../../pacemaker/model/network";
import type { DrillKind } from "./report";
import type { DrillTarget } from "./target";

const predicates: Readonly<Record<Disagreement["kind"], string>> = {
  frozen: "has a corosync that does not answer",
  stale: "takes itself for a member, but the others count it as offline",
  split: "runs in another partition",
  unresponsive: "counts as online, but its Pacemaker does not answer",
  stray: "runs a cluster of its own",
  foreign: "belongs to another cluster",
};

const advice = `"npx pulumi-pacemaker explain" says how to repair that`;

/**
 * Returns the joint view of the hosts.
 *
 * @throws PacemakerError (conflict) if a host contradicts it, or no side has quorum.
 */
export async function readAgreedView(session: NodeClient, kind: DrillKind): Promise<JointView> {
  const { view } = await readJointView(session);
  const reason = describeDisagreement(view);
  if (reason === undefined) return view;
  throw new PacemakerError("conflict", `cannot run the drill "${kind}": ${reason}. Nothing was done.`);
}

/** Says why the hosts are not one cluster, and what to do. Returns undefined if they are. */
export function describeDisagreement({ isDecided, disagreements }: JointView): string | undefined {
  const findings = disagreements.map(({ subject, kind }) => `${subject} ${predicates[kind]}`);
  if (findings.length > 0) return `the hosts disagree about the cluster: ${findings.join("; ")}. ${advice}`;
  return isDecided ? undefined : `the hosts do not form one partition with quorum. ${advice}`;
}

/** Returns the reason to refuse a drill if a node has the address that Pacemaker has not given it to. */
export function findAddressRefusal({ addressesByNode }: JointView, { ip, node }: DrillTarget): string | undefined {
  const others = [...addressesByNode]
    .filter(([name]) => name !== node)
    .filter(([, addresses]) => addresses.some((one) => sameAddress(one.ip, ip) && !isUnannounced(one.nic)))
    .map(([name]) => name);
  if (others.length === 0) return undefined;
  return `Pacemaker runs ${ip} on ${node}, but ${others.join(", ")} has that address. ${advice}`;
}
