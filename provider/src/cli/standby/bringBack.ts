/** Has a node join the cluster, ends its standby, and waits until it could take over. */
import { runAction } from "../../machines/setup/scripts";
import { connectToAllHosts } from "../../pacemaker/nodes/nodeSet";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError } from "../../common/errors";
import { joinWithAnd, placementSubjectsOf } from "../../inspect/diagnosis/causes/evidence";
import { bannedNodes, nodesNotOptedIn } from "../../inspect/diagnosis/causes/location";
import { diagnoseIdleNode } from "../../inspect/diagnosis/causes/otherNodes";
import { formatDiagnostic } from "../../inspect/diagnosis/diagnostic";
import { inspectCluster, type LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { missingVoteRemedy } from "../../pacemaker/model/votes";
import type { PostfixStack } from "../../mail/model/stacks";
import { stableNodesOf } from "../../mail/intake/intake";
import { findNode } from "../../mail/queues/queues";
import { describeDisagreement } from "../drill/agreement";
import {
  findBrokenNodes,
  findEnabledStacks,
  findUnfitNodes,
  listStackIds,
  testActiveNodes,
  type ServedAddress,
} from "./mail";
import { endStandby, isInLastingStandby, listAvailableNodes, resolveNode, statusOfNode } from "./node";
import { diagnoseExclusions, findUnplaced } from "./placement";
import { findMaintenanceRefusal, listNeededIds, refusalError, withCauses } from "./refusals";
import { readDaemons, stopStrayUnits } from "./units";
import { describeActivity, waitUntil, type Look, type WaitOptions } from "./wait";

export interface UnstandbyResult {
  readonly node: string;
  /** False if the node was not in standby. */
  readonly changed: boolean;
  readonly mail: readonly ServedAddress[];
  /** The daemons of the cluster that were stopped. */
  readonly startedUnits: readonly string[];
  /** The units that ran on the node without Pacemaker. */
  readonly stoppedUnits: readonly string[];
  /** The Postfix resources whose mail the node has, or could take over. A stack that is kept off it is not among them. */
  readonly readyFor: readonly string[];
}

type Joined = Pick<UnstandbyResult, "node" | "startedUnits" | "stoppedUnits"> & { readonly inspection: LiveInspection };

/** @throws PacemakerError (conflict) if the node would not take mail, in which case it stays in standby. */
export async function bringBack(session: ClusterWriter, word: string, options: WaitOptions): Promise<UnstandbyResult> {
  const { inspection, ...joined } = await waitUntilJoined(session, word, options);
  const { node } = joined;
  if (isInLastingStandby(inspection.cib, node)) await assertNotBroken(session, inspection, node);
  const changed = await endStandby(session, node);
  const ready = await waitUntil(session, `${node} to be ready to take over`, options, () => lookIfReady(session, node));
  return { ...joined, changed, ...ready };
}

/** Each round begins anew, because the node may go down for its reboot only after this command has begun. */
function waitUntilJoined(session: ClusterWriter, word: string, options: WaitOptions): Promise<Joined> {
  const [started, stopped] = [new Set<string>(), new Set<string>()];
  let hasInspected = false;
  return waitUntil(session, `${word} to join the cluster`, options, async (): Promise<Look<Joined>> => {
    if (hasInspected) await forgetDeadHosts(session, options);
    // If no host answers from the start, the connection is wrong or the whole cluster is down.
    const inspection = await inspectCluster(session).catch((error: unknown) => {
      throw !hasInspected && error instanceof PacemakerError
        ? refusalError(`bring ${word} back`, error.message)
        : error;
    });
    hasInspected = true;
    const { status, view } = inspection;
    const node = await resolveNode(session, status, word);
    const refusal = findMaintenanceRefusal(inspection, node);
    if (refusal !== undefined) throw refusalError(`bring ${node} back`, refusal);
    const { online, pending, unclean, isRemote } = statusOfNode(status, node)!;
    if (!isRemote) {
      const clusterNode = await findNode(session, node);
      const daemons = await readDaemons(clusterNode);
      if (daemons.isShuttingDown) return { obstacle: `${node} is shutting down` };
      for (const unit of await stopStrayUnits(clusterNode, inspection)) stopped.add(unit);
      if (daemons.stopped.length > 0) {
        options.tell(`Starting ${joinWithAnd(daemons.stopped)} on ${node}.`);
        await runAction(clusterNode, ["start", ...daemons.stopped]);
        for (const unit of daemons.stopped) started.add(unit);
        return { obstacle: "its daemons have just started" };
      }
    }
    if (!online || pending || unclean) return { obstacle: `${node} is not online yet` };
    const obstacle = describeDisagreement(view) ?? (status.quorate ? undefined : "the cluster has no quorum");
    if (obstacle !== undefined) return { obstacle };
    return { result: { node, inspection, startedUnits: [...started], stoppedUnits: [...stopped] } };
  });
}

/**
 * Lets the next command try a host again that was down, as it may have booted since.
 *
 * @throws PacemakerError if a host has refused the login or shown another key, which must not be tried again.
 */
async function forgetDeadHosts(session: ClusterWriter, { disconnect }: WaitOptions): Promise<void> {
  const attempts = await Promise.all(connectToAllHosts(session));
  const errors = attempts.flatMap((attempt) => ("error" in attempt && !attempt.host ? attempt.error : []));
  const refusal = errors.find(({ kind }) => kind === "auth" || kind === "trust");
  if (refusal) throw refusal;
  if (errors.length > 0) await disconnect();
}

/** A stack that prefers the node would move there as soon as the standby ends. */
async function assertNotBroken(session: ClusterWriter, inspection: LiveInspection, node: string): Promise<void> {
  const { cib, evidence } = inspection;
  for (const stack of findEnabledStacks(cib)) {
    const subjects = placementSubjectsOf(evidence, stack.addresses[0]!.id);
    if ([...bannedNodes(evidence, subjects), ...nodesNotOptedIn(evidence, subjects)].includes(node)) continue;
    const faults = await findBrokenNodes(session, inspection, stack, [node]);
    if (faults.length > 0)
      throw new PacemakerError(
        "conflict",
        `cannot bring ${node} back: ${faults.map(({ text }) => text).join("; ")}. It stays in standby. Repair that, for ` +
          `example with "pulumi up --refresh", and run this again.`,
      );
  }
}

async function lookIfReady(
  session: ClusterWriter,
  node: string,
): Promise<Look<Pick<UnstandbyResult, "mail" | "readyFor">>> {
  const inspection = await inspectCluster(session);
  const { cib, status, view, evidence } = inspection;
  if (!listAvailableNodes(inspection).includes(node))
    return { obstacle: withCauses(`${node} is not available`, diagnoseIdleNode(evidence, node).map(formatDiagnostic)) };
  const agents = [...cib.primitives.values()].filter(isPackageAgent).map(({ id }) => id);
  const activity = await describeActivity(session, status, [...listNeededIds(inspection), ...agents]);
  if (activity !== undefined) return { obstacle: activity };
  if (view.nodesWithoutDeviceVote.includes(node))
    return { obstacle: `the quorum device gives no vote to ${node}. ${missingVoteRemedy}` };
  const stacks = findEnabledStacks(cib).filter((stack) => !isKeptOff(inspection, stack, node));
  for (const stack of stacks) {
    const obstacle = await findTakeoverObstacle(session, inspection, stack, node);
    if (obstacle !== undefined) return { obstacle };
  }
  const { served, faults } = await testActiveNodes(session, inspection);
  if (faults.length > 0) return { obstacle: faults.join("; ") };
  return { result: { mail: served, readyFor: stacks.map(({ service }) => service.id) } };
}

/** Whether the configuration means the stack never to run on the node, as on one that only adds a vote. */
function isKeptOff(inspection: LiveInspection, { addresses: [address] }: PostfixStack, node: string): boolean {
  return diagnoseExclusions(inspection, address!.id, [node]).some(
    // The package's own constraints, such as that for outdated files, end with an update.
    ({ remedy, constraint = "" }) => remedy?.overridesPlacement && !constraint.startsWith("pulumi-"),
  );
}

async function findTakeoverObstacle(
  session: ClusterWriter,
  inspection: LiveInspection,
  stack: PostfixStack,
  node: string,
): Promise<string | undefined> {
  const { cib, status } = inspection;
  const unfit = await findUnfitNodes(session, inspection, stack, [node]);
  const outdated = unfit.find(({ needsUpdate }) => needsUpdate);
  if (outdated) throw new PacemakerError("conflict", `${node} is online and not in standby, but ${outdated.text}.`);
  if (unfit.length > 0) return unfit.map(({ text }) => text).join("; ");
  const ids = listStackIds(cib, stack);
  const others = status.nodes.map(({ name }) => name).filter((name) => name !== node);
  const active = stableNodesOf(status, ids[0]!).filter((name) => name !== node);
  const [unplaced] = await findUnplaced(session, ids, active, { ids: ids.slice(0, 1), nodes: others });
  if (unplaced === undefined) return undefined;
  const causes = diagnoseExclusions(inspection, unplaced, [node]).map(formatDiagnostic);
  return withCauses(`Pacemaker would not run ${unplaced} there`, causes);
}
