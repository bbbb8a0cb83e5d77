/** The refusals that keep a change of a ReplicatedDisk from giving up data. Each throws a PacemakerError (conflict). */
import type { DiskRecord, DiskSpec } from "../../../pacemaker/model/drbd/config";
import type { ReplicaFacts } from "../../../pacemaker/model/drbd/facts";
import { drbdConfigPath } from "../../../pacemaker/model/drbd/names";
import { acceptReplicaCommand, splitBrainRemedy } from "../../../pacemaker/model/drbd/remedies";
import type { Standing } from "../../../pacemaker/model/drbd/standing";
import { refusal, type Examined } from "./examine";

export function assertNoSplitBrain(spec: DiskSpec, standings: ReadonlyMap<string, Standing>): void {
  if (![...standings.values()].includes("diverged")) return;
  throw refusal(
    spec,
    `the replicas on ${[...standings.keys()].join(" and ")} have a split brain: each has changes that the other one lacks. ` +
      `${splitBrainRemedy(spec.name)}.`,
  );
}

/**
 * Refuses to copy a replica that may lack data. DRBD takes any replica for the current one once it meets a new disk.
 *
 * @param lostNode the node that had the other replica
 */
export function assertIsCurrent(
  spec: DiskSpec,
  { replica: { node }, facts: { state }, disk }: Examined,
  standing: Standing,
  lostNode: string,
  soleWriter: string | undefined,
): void {
  if (standing === "current") return;
  const problem = !disk.metadata?.generation.isConsistent
    ? `is an incomplete copy, so any of its files may be missing or damaged`
    : standing === "behind"
      ? `is out of date: everything that ${lostNode} has written without it, such as accepted mail, would be lost`
      : `may be out of date: anything that ${lostNode} has written without it, such as accepted mail, would be lost`;
  const command = acceptReplicaCommand(spec, state?.disk, soleWriter !== undefined && soleWriter !== node);
  throw refusal(
    spec,
    `only the replica on ${node} would be left, and it ${problem}. If the former disk of ${lostNode} still exists, ` +
      `let it connect first. To accept the loss, run "${command}" on ${node}, and then run this again.`,
  );
}

/** Refuses a new file system on nodes that are set up for an earlier one. */
export function assertNothingIsMissing(spec: DiskSpec, reached: readonly Examined[]): void {
  if (reached.some(({ content }) => content === "unfinished")) return;
  const nodes = reached.filter(({ facts }) => facts.config !== undefined).map(({ replica }) => replica.node);
  if (nodes.length === 0) return;
  throw refusal(
    spec,
    `${spec.disk} is blank on both nodes, so all of its data, such as queued mail, would be lost. If a former disk still exists, ` +
      `put it back. To accept the loss, run "rm ${drbdConfigPath(spec.name)}" on ${nodes.join(" and ")}, and then run this again.`,
  );
}

/** Refuses a change of the disk or of the nodes that keeps no replica, or that takes one away while it is in use. */
export function assertReplicaStays(
  spec: DiskSpec,
  pair: readonly string[],
  sources: readonly Examined[],
  factsByNode: ReadonlyMap<string, ReplicaFacts>,
  record: DiskRecord,
): void {
  const former = record.replicas.map(({ node }) => node);
  const promoted = former.find((node) => !pair.includes(node) && factsByNode.get(node)?.state?.role === "Primary");
  if (promoted !== undefined)
    throw refusal(
      spec,
      `${promoted} would lose its replica while it uses it. Run "pcs node standby ${promoted}", and then run this again.`,
    );
  if (!sources.some(({ facts }) => facts.state))
    throw refusal(
      spec,
      `the data is on ${record.disk} of ${former.join(" and ")}, and no node would keep a replica that runs and is up to date. ` +
        `Replace one node at a time, while "npx pulumi-pacemaker status" shows the other one as up to date.`,
    );
}
