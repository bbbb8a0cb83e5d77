/** The shared handlers of the resource types that copy files to every node. */
import { deleteFilesOnAllNodes, type FileDeletion } from "../../engine/files/delete";
import type { FilesNode } from "../../engine/files/inspect";
import { NodeLocks } from "../../engine/files/lock";
import { rollOut, checkRollout, replacesDataOnly, type Rollout } from "../../engine/files/rollout";
import type { CommonInputs, Properties } from "../../engine/manifest/inputs";
import type { OutsideCib } from "../../engine/manifest/typeFacts";
import type { Disruption } from "../../pacemaker/model/disruption";
import { exceedsLimit } from "../../engine/preview/effects";
import { disruptionError, effectiveDisruptionLimit } from "../../engine/preview/disruption/violations";
import { isFilesPlanEmpty, planFiles } from "../../pacemaker/plan/files";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Applied, ResourceType } from "../../engine/lifecycle/resourceType";
import { filesTraits } from "../../pacemaker/model/traits";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { RolloutRecord } from "../../engine/files/marks";
import { sameIdReplacementInputs } from "../../engine/lifecycle/replacements";
import { findNodesOnRecord, findUnlistedNodes, forgetFiles, readMarkedNodes, writeRevisions } from "./outdatedNodes";
import {
  keepCheckedPlan,
  takeCheckedPlan,
  planRollout,
  buildNodeRollouts,
  findForeignContent,
  type DeclaredFiles,
  type RolloutPlan,
  type PreviousRollout,
} from "./rolloutPlan";
import { describeRestoration, findRewrittenPaths } from "./foreignContent";
import { keepCopies } from "../../engine/files/copies";
import {
  warnOfDiscardedContent,
  warnOfSecretFiles,
  describeDrift,
  formatDrift,
  reportPlannedChanges,
  warnOfPendingNodes,
  warnOfUnlistedNodes,
} from "./reports";

export type { DeclaredFiles };

/**
 * Returns the `permit` callback of a rollout. It throws if activating the files would reload or restart the service,
 * and `maxDisruption` does not allow that.
 *
 * @param service the cluster resource that reads the files, or undefined if their reader runs on every node
 */
export function limitRolloutDisruption(
  resource: string,
  maxDisruption: unknown,
  service: string | undefined,
): NonNullable<Rollout["permit"]> {
  return ({ node, nodesRunning: runs }, { argv, byCluster, isRestart }) => {
    const limit = effectiveDisruptionLimit(maxDisruption);
    const runsOnNode = service === undefined || runs(service).includes(node);
    const effect = byCluster || isRestart ? "restarts" : argv.length > 0 && "reloads";
    if (limit === undefined || !runsOnNode || !effect || !exceedsLimit({ what: effect }, limit)) return;
    const placement = { from: [node], to: [node] };
    const effects = [{ resource: service ?? resource, what: effect, ...placement }] as const;
    throw disruptionError([{ ids: [resource], limit, effects }]);
  };
}

/** The outputs that record which nodes are out of date. */
export interface FilesOutputs {
  /** The nodes that were down and still need the files, or that became unreachable before the rollout finished. */
  pendingNodes?: string[];
  /** The nodes that may run the reader of the files, and are not among `connection.hosts`. */
  unlistedNodes?: string[];
  /** By node and path: a description of how the file differs from the declaration. It never includes file content. */
  drift?: Record<string, Record<string, string>>;
}

/** Whether the state records pending nodes or drift. */
function hasUnfinishedWork({ pendingNodes, drift }: FilesOutputs) {
  return (pendingNodes ?? []).length > 0 || Object.keys(drift ?? {}).length > 0;
}

/** Whether the rollout comes next, and makes the checks and the reports that would otherwise precede it. */
const rolloutFollows = ({ checksInRollout, session }: DeclaredFiles): boolean =>
  checksInRollout === true && session.pulumi.engine?.isUpdating() === true;

/**
 * Runs the checks on the new files on every reachable node, without replacing anything. For a new resource, it also
 * reports which files will be written.
 *
 * @throws PacemakerError if a check fails on a node.
 */
async function preflightFiles(session: ClusterSession, declared: DeclaredFiles, isNew: boolean): Promise<void> {
  if (rolloutFollows(declared)) return;
  const rolloutPlan = await planRollout(declared);
  const { open: outdated } = buildNodeRollouts(declared, rolloutPlan);
  await checkRollout(declared, outdated);
  if (!isNew) keepCheckedPlan(declared, rolloutPlan);
  else if (!session.pulumi.previewWasShown()) reportPlannedChanges(declared, rolloutPlan, undefined);
}

/** Reports which files a change will write. It never throws. */
async function previewFiles(given: DeclaredFiles, previous: PreviousRollout): Promise<void> {
  if (rolloutFollows(given)) return;
  try {
    const [declared, rolloutPlan] = takeCheckedPlan(given) ?? [given, await planRollout(given)];
    reportPlannedChanges(declared, rolloutPlan, previous);
    warnOfDiscardedContent(declared, rolloutPlan, previous);
  } catch {
    // The preflight check or the update itself reports the error.
  }
}

/** Returns the nodes that have missed an earlier rollout, and that this one does not bring up to date. */
async function findNodesLeftBehind(
  declared: DeclaredFiles,
  rolloutPlan: RolloutPlan,
  pendingBefore: readonly string[],
): Promise<string[]> {
  const lacking = rolloutPlan.nodes.filter((target) => declared.lacksOtherFiles?.(target)).map(({ node }) => node);
  if (lacking.length === 0) return [];
  const onRecord = [...pendingBefore, ...(await findNodesOnRecord(declared, rolloutPlan))];
  return lacking.filter((node) => onRecord.includes(node));
}

/** Rollouts run one at a time: two resources may edit the same file, and each must see what the other has written. */
const filesLock = "files";

/** Copies the files to the nodes and activates them, while holding the rollout lock. */
function applyFiles(declared: DeclaredFiles, previous: PreviousRollout | undefined): Promise<Applied<FilesOutputs>> {
  const { session, resource } = declared;
  const locks = new NodeLocks(session, resource, session.deployment.pcsRunner.id);
  return session.queue.locks.run(filesLock, () =>
    rollOutFiles(declared, previous, locks).finally(() => locks.release()),
  );
}

/** Deletes files from the nodes. It waits for running rollouts, because they may write into one of the folders. */
export function removeFiles(session: ClusterSession, resource: string, deletion: FileDeletion): Promise<void> {
  return session.queue.locks.run(filesLock, () => deleteFilesOnAllNodes(session, resource, deletion));
}

/**
 * Returns the pending nodes that already have all files of the previous rollout. They became unreachable just before
 * its final clean-up.
 */
function findNodesLostBeforeCleanup(
  nodes: readonly FilesNode[],
  { declared, pendingNodes }: PreviousRollout,
): string[] {
  const hasAllFiles = (target: FilesNode): boolean => {
    try {
      const { paths } = planFiles(declared.wanted(target), target.inspection.files);
      return paths.length === 0;
    } catch {
      return false;
    }
  };
  return nodes.filter((target) => pendingNodes.includes(target.node) && hasAllFiles(target)).map(({ node }) => node);
}

async function rollOutFiles(
  declared: DeclaredFiles,
  previous: PreviousRollout | undefined,
  locks: NodeLocks,
): Promise<Applied<FilesOutputs>> {
  const rolloutPlan = await planRollout(declared, true, locks);
  const { open: outdated, done: upToDate } = buildNodeRollouts(declared, rolloutPlan);
  if (!declared.session.pulumi.previewWasShown()) {
    if (rolloutFollows(declared)) reportPlannedChanges(declared, rolloutPlan, previous);
    if (previous) warnOfDiscardedContent(declared, rolloutPlan, previous);
  }
  warnOfSecretFiles(declared, rolloutPlan);
  const behind = await findNodesLeftBehind(declared, rolloutPlan, previous?.pendingNodes ?? []);
  const previouslyLost = previous ? findNodesLostBeforeCleanup(rolloutPlan.nodes, previous) : [];
  const { down, status } = rolloutPlan;
  const unlisted = findUnlistedNodes(declared, rolloutPlan);
  const record = new RolloutRecord(declared.session, declared.fileSet, {
    outdated: declared.isFromUser && !replacesDataOnly(declared, outdated) ? outdated.map(({ at }) => at.node) : [],
    down,
    unlisted,
    behind,
    pendingBefore: previous?.pendingNodes ?? [],
    isUpdate: previous !== undefined,
    isQuorate: status?.quorate === true,
  });
  const beforeCommit = () =>
    keepCopies(declared.session.reporter, declared.resource, findForeignContent(declared, rolloutPlan, previous));
  const lost = await rollOut({ ...declared, observer: record, beforeCommit }, outdated, upToDate, previouslyLost);
  await writeRevisions(
    declared,
    rolloutPlan.nodes.filter(({ node }) => ![...lost, ...behind].includes(node)),
  );
  await declared.afterRollout?.(rolloutPlan.nodes, outdated);
  warnOfPendingNodes(declared.session, declared.resource, down);
  // An unlisted node gets no mark if the reader of the files is banned from it.
  const marked = unlisted.length > 0 ? await readMarkedNodes(declared, rolloutPlan) : [];
  const unlistedNodes = unlisted.filter((node) => marked?.includes(node) ?? true);
  warnOfUnlistedNodes(declared, rolloutPlan.unlisted, unlistedNodes);
  const pendingNodes = [...new Set([...down, ...lost, ...behind, ...record.unrecorded])];
  return {
    // A rollout that only some nodes need completes files that were there before.
    existed: upToDate.length > 0,
    outputs: { ...(pendingNodes.length > 0 && { pendingNodes }), ...(unlistedNodes.length > 0 && { unlistedNodes }) },
  };
}

/** Compares the files on the nodes with the declaration. Returns the pending nodes and the drift, and warns of both. */
async function readFiles(declared: DeclaredFiles, state: FilesOutputs): Promise<FilesOutputs> {
  const rolloutPlan = await planRollout(declared, false);
  const { nodePlans, down, unlisted } = rolloutPlan;
  const onRecord = await findNodesOnRecord(declared, rolloutPlan);
  warnOfUnlistedNodes(
    declared,
    unlisted,
    unlisted.filter((node) => onRecord.includes(node)),
  );
  const wasPending = state.pendingNodes ?? [];
  // Only an update clears the record of a node, so the node needs one even if it has the files.
  const outdatedPlans = nodePlans
    .map((one) =>
      isFilesPlanEmpty(one.plan) && onRecord.includes(one.target.node)
        ? { ...one, plan: { ...one.plan, isUnfinished: true } }
        : one,
    )
    .filter(({ plan }) => !isFilesPlanEmpty(plan));
  const pendingNodes = [
    ...rolloutPlan.unprepared,
    ...down.filter((node) => wasPending.includes(node) || onRecord.includes(node)),
    ...outdatedPlans.map(({ target }) => target.node).filter((node) => wasPending.includes(node)),
  ];
  const drifted = outdatedPlans.filter(({ target }) => !pendingNodes.includes(target.node));
  const drift = Object.fromEntries(drifted.map(({ target, plan }) => [target.node, describeDrift(target, plan)]));
  warnOfPendingNodes(declared.session, declared.resource, pendingNodes);
  for (const { target, desired } of drifted)
    declared.session.reporter.warn(
      declared.resource,
      `is not as declared on ${target.node}: ${formatDrift(drift[target.node]!)}. "pulumi up" restores it.` +
        describeRestoration(findRewrittenPaths(desired, target)),
    );
  return { ...(pendingNodes.length > 0 ? { pendingNodes } : {}), ...(Object.keys(drift).length > 0 ? { drift } : {}) };
}

/** Returns the worst effect that a change of the files may have on their service. */
type EstimateDisruption = (status: ClusterStatus, inputs: Properties, previous: Properties | undefined) => Disruption;

function filesOutsideCib(estimateDisruption: EstimateDisruption): OutsideCib {
  return {
    predict({ verb, isUnchanged, isReviewed, status, inputs, previous }) {
      if (isUnchanged) return { outcome: "unchanged" };
      // Deleting the resource leaves its files on the nodes.
      if (verb === "delete") return { outcome: "deleted" };
      const drifted = Object.keys(previous?.drift ?? {});
      if (isReviewed)
        return {
          outcome: verb === "create" ? "created" : "changed",
          ...(drifted.length > 0 && { why: `it discards what was changed in these files on ${drifted.join(", ")}` }),
        };
      return {
        outcome: "not looked at",
        why:
          "it manages files on the nodes, and its effects on the cluster are known only when it is applied" +
          (drifted.length > 0 ? `. It discards what was changed in these files on ${drifted.join(", ")}` : ""),
        unseen: estimateDisruption(status, inputs, previous),
      };
    },
    importRefusal: (className) =>
      `resources of the type ${className} cannot be imported. Their files are on the nodes, and the cluster's configuration does not ` +
      `list them. Declare the files in the program with the content that they have on the nodes, and "pulumi up" adopts them.`,
  };
}

/** Returns the handlers for a resource type that manages files. `declareFiles` converts its inputs. For a change, it also gets the stored ones. */
export function filesLifecycle<Inputs extends CommonInputs>(
  declareFiles: (session: ClusterSession, inputs: Inputs, previous?: Inputs) => DeclaredFiles,
  estimateDisruption: EstimateDisruption = () => "stop",
): Omit<ResourceType<Inputs, FilesOutputs>, "name" | "schema" | "inputNames" | "normalize"> {
  const rolloutOf = (session: ClusterSession, state: Inputs & FilesOutputs): PreviousRollout => ({
    declared: declareFiles(session, state),
    pendingNodes: state.pendingNodes ?? [],
  });
  return {
    traits: filesTraits,
    outsideCib: filesOutsideCib(estimateDisruption),
    preflight: ({ session, inputs, previous }) =>
      preflightFiles(session, declareFiles(session, inputs, previous), !previous),
    previewChange: ({ session, inputs, previous }) =>
      previewFiles(declareFiles(session, inputs, previous), rolloutOf(session, previous)),
    isUnfinished: hasUnfinishedWork,
    apply: ({ session, inputs, previous }) =>
      applyFiles(declareFiles(session, inputs, previous), previous && rolloutOf(session, previous)),
    awaitReady: () => Promise.resolve({}),
    placedResources: () => [],
    async read({ session, state }) {
      const outputs = await readFiles(declareFiles(session, state), state);
      return { ...state, pendingNodes: undefined, drift: undefined, ...outputs };
    },
    // The files stay: a running service may still need them.
    async delete({ session, state }) {
      if (sameIdReplacementInputs(session, state)) return;
      await session.queue.locks.run(filesLock, () => forgetFiles(declareFiles(session, state)));
    },
  };
}

/** Whether the files belong to a cluster resource that runs nowhere, so that changing them disrupts nothing. */
export function isServiceStopped(status: ClusterStatus, service: unknown): boolean {
  return service !== undefined && status.resources.get(String(service))?.active !== true;
}
