/** The shared handlers of the resource types that copy files to every node. */
import { deleteFilesOnAllNodes, type FileDeletion } from "../../files/delete";
import { inspectFilesOnAllNodes, type ClusterFileInspection, type FilesNode } from "../../files/inspect";
import type { NodeRollout } from "../../files/nodeRollout";
import { rollOut, checkRollout, pathsAtStake, type Rollout } from "../../files/rollout";
import { assertNoFileProblems, type FileInspectionRequest } from "../../files/script";
import type { CommonInputs, Properties } from "../../manifest/inputs";
import type { OutsideCib } from "../../manifest/typeFacts";
import type { Disruption } from "../../model/disruption";
import { exceedsLimit } from "../../preview/effects";
import { disruptionError, effectiveDisruptionLimit } from "../../preview/disruption/error";
import { checkCommandsForPlan, isFilesPlanEmpty, planFiles, type FilesPlan, type DesiredFiles } from "../../plan/files";
import type { ClusterSession } from "../../session/clusterSession";
import type { Applied, ResourceType } from "../../lifecycle/resourceType";
import { filesTraits } from "../../manifest/traits";
import type { ClusterStatus } from "../../model/status";
import { isPackageFile } from "../../model/files";
import { groupEntries } from "../../common/groups";
import { RolloutRecord } from "../../files/record";
import { sameIdReplacementInputs } from "../../lifecycle/replacements";
import {
  findNodesOnRecord,
  findUnlistedNodes,
  forgetFiles,
  readMarkedNodes,
  writeRevisions,
  type RecordedFiles,
} from "./outdatedNodes";
import { describeDiscardedContent, describeRestoration, findRewrittenPaths } from "./discardedContent";
import { PacemakerError } from "../../common/errors";
import { keepCopies, type ForeignFiles } from "../../files/copies";
import { describeCopies, findForeignFiles } from "./foreignContent";
import { describeSecretFiles } from "./permissions";

/** The files that a resource declares, and how to check and activate them. */
export interface DeclaredFiles extends Rollout, RecordedFiles {
  /** The cluster resource whose node is updated last. */
  readonly active: string | undefined;
  /** Whether neither a check nor a restart shows that a service can start with the files. */
  readonly isUnproven?: boolean;
  /** What to read from each node before planning. */
  readonly look: FileInspectionRequest;
  /**
   * Checks prerequisites on the nodes, before problems with individual files are reported.
   *
   * @throws PacemakerError if a node does not meet them.
   */
  readonly requires?: (nodes: readonly FilesNode[]) => void;
  /**
   * Returns the files that a node should have, given what was read from it and from the others.
   *
   * @throws PacemakerError if the declaration cannot be applied to that node.
   */
  readonly wanted: (node: FilesNode, others?: readonly FilesNode[]) => DesiredFiles;
  /** For a rollout of only some of the declared files: whether a node differs in the others. */
  readonly lacksOtherFiles?: (node: FilesNode) => boolean;
  /** Runs when every reachable node has the files. It gets the nodes as they were before. */
  readonly afterRollout?: (nodes: readonly FilesNode[]) => Promise<void>;
}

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

interface NodePlan {
  readonly target: FilesNode;
  readonly desired: DesiredFiles;
  readonly plan: FilesPlan;
}

interface RolloutPlan extends ClusterFileInspection {
  readonly nodePlans: readonly NodePlan[];
  /** In a refresh: the offline nodes to which the declaration cannot be applied yet. They have no plan. */
  readonly unprepared: readonly string[];
}

/** Whether the state records pending nodes or drift. */
function hasUnfinishedWork({ pendingNodes, drift }: FilesOutputs) {
  return (pendingNodes ?? []).length > 0 || Object.keys(drift ?? {}).length > 0;
}

/**
 * Runs the checks on the new files on every reachable node, without replacing anything. For a new resource, it also
 * reports which files will be written.
 *
 * @throws PacemakerError if a check fails on a node.
 */
async function preflightFiles(session: ClusterSession, declared: DeclaredFiles, isNew: boolean): Promise<void> {
  const rolloutPlan = await planRollout(declared);
  const { open: outdated } = buildNodeRollouts(declared, rolloutPlan);
  await checkRollout(declared, outdated);
  if (isNew && !session.pulumi.previewWasShown()) reportPlannedChanges(declared, rolloutPlan, undefined);
}

/** Reports which files a change will write. It never throws. */
async function previewFiles(declared: DeclaredFiles, previous: PreviousRollout): Promise<void> {
  try {
    const rolloutPlan = await planRollout(declared);
    reportPlannedChanges(declared, rolloutPlan, previous);
    warnOfDiscardedContent(declared, rolloutPlan, previous);
  } catch {
    // The preflight check or the update itself reports the error.
  }
}

/** A node that has missed the previous rollout has older files, which nobody has changed. */
function warnOfDiscardedContent(
  { session, resource }: DeclaredFiles,
  { nodePlans }: RolloutPlan,
  { declared, pendingNodes }: PreviousRollout,
): void {
  const reached = nodePlans.filter(({ target }) => !pendingNodes.includes(target.node));
  const warning = describeDiscardedContent(reached, declared.wanted);
  if (warning !== undefined) session.reporter.warnOnce(resource, warning);
}

function findForeignContent(
  declared: DeclaredFiles,
  { nodePlans }: RolloutPlan,
  previous: PreviousRollout | undefined,
): ForeignFiles[] {
  return nodePlans.map((one) =>
    findForeignFiles(one.target, pathsAtStake(nodeRolloutOf(declared, one)), one.desired, previous?.declared),
  );
}

function warnOfSecretFiles({ session, resource }: DeclaredFiles, { nodePlans }: RolloutPlan): void {
  const written = nodePlans.flatMap(({ target, desired, plan }) =>
    desired.files.filter(({ path }) => plan.paths.includes(path)).map((file) => [target, file] as const),
  );
  for (const text of describeSecretFiles(written)) session.reporter.warnOnce(resource, text);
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
  return declared.session.queue.locks.run(filesLock, () => rollOutFiles(declared, previous));
}

/** Deletes files from the nodes. It waits for running rollouts, because they may write into one of the folders. */
export function removeFiles(session: ClusterSession, resource: string, deletion: FileDeletion): Promise<void> {
  return session.queue.locks.run(filesLock, () => deleteFilesOnAllNodes(session, resource, deletion));
}

/** The previous rollout, according to the state. */
interface PreviousRollout {
  readonly declared: DeclaredFiles;
  readonly pendingNodes: readonly string[];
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
): Promise<Applied<FilesOutputs>> {
  const rolloutPlan = await planRollout(declared);
  const { open: outdated, done: upToDate } = buildNodeRollouts(declared, rolloutPlan);
  if (previous && !declared.session.pulumi.previewWasShown()) warnOfDiscardedContent(declared, rolloutPlan, previous);
  warnOfSecretFiles(declared, rolloutPlan);
  const behind = await findNodesLeftBehind(declared, rolloutPlan, previous?.pendingNodes ?? []);
  const previouslyLost = previous ? findNodesLostBeforeCleanup(rolloutPlan.nodes, previous) : [];
  const { down, status } = rolloutPlan;
  const unlisted = findUnlistedNodes(declared, rolloutPlan);
  const record = new RolloutRecord(declared.session, declared.fileSet, {
    outdated: declared.isFromUser ? outdated.map(({ at }) => at.node) : [],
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
  await declared.afterRollout?.(rolloutPlan.nodes);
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

/**
 * Inspects every reachable node, and plans the file changes for each.
 * @param failOnProblems whether a file that cannot be replaced is an error. A refresh reports it as drift instead.
 */
async function planRollout(declared: DeclaredFiles, failOnProblems = true): Promise<RolloutPlan> {
  const { session, resource, active, look } = declared;
  const found = await inspectFilesOnAllNodes(session, resource, active, look);
  const unprepared = failOnProblems ? [] : found.nodes.filter((target) => isUnprepared(declared, target, found.status));
  const inspection = { ...found, nodes: found.nodes.filter((target) => !unprepared.includes(target)) };
  declared.requires?.(inspection.nodes);
  if (failOnProblems)
    assertNoFileProblems(
      resource,
      inspection.nodes.map(({ node, inspection: looked }) => ({ node, problems: looked.problems })),
    );
  return {
    ...inspection,
    unprepared: unprepared.map(({ node }) => node),
    nodePlans: inspection.nodes.map((target) => {
      const desired = declared.wanted(target, inspection.nodes);
      return { target, desired, plan: planFiles(desired, target.inspection.files) };
    }),
  };
}

/** A rebuilt machine has no Postfix yet. A refresh that fails for it would block the update that installs it. */
function isUnprepared(declared: DeclaredFiles, target: FilesNode, status: ClusterStatus | undefined): boolean {
  if (!status || status.nodes.some(({ name, online }) => name === target.node && online)) return false;
  try {
    declared.requires?.([target]);
    declared.wanted(target);
    return false;
  } catch (error) {
    if (error instanceof PacemakerError) return true;
    throw error;
  }
}

function nodeRolloutOf({ look }: DeclaredFiles, { target, desired, plan }: NodePlan): NodeRollout {
  return {
    at: target,
    files: desired.files,
    paths: plan.paths,
    builds: plan.builds,
    fileChecks: checkCommandsForPlan(desired, plan),
    all: [
      ...new Set([
        // These paths include the files of a lookup table that had another type before.
        ...look.paths,
        ...desired.files.map(({ path }) => path),
        ...desired.builds.map(({ makes }) => makes),
      ]),
    ],
  };
}

/** Returns the rollout of each node, split into nodes that need changes and nodes that are up to date. */
function buildNodeRollouts(declared: DeclaredFiles, { nodePlans }: RolloutPlan) {
  const rolloutOf = (nodePlan: NodePlan): NodeRollout => nodeRolloutOf(declared, nodePlan);
  return {
    open: nodePlans.filter(({ plan }) => !isFilesPlanEmpty(plan)).map(rolloutOf),
    done: nodePlans.filter(({ plan }) => isFilesPlanEmpty(plan)).map(rolloutOf),
  };
}

/** Returns a node's differences by path. The empty path stands for an interrupted rollout. */
function describeDrift(target: FilesNode, plan: FilesPlan): Record<string, string> {
  return {
    ...plan.differences,
    ...Object.fromEntries(target.inspection.problems.map(({ path, kind }) => [path, `cannot be read (${kind})`])),
    ...(plan.isUnfinished ? { "": "a rollout was broken off before the files were put to use" } : {}),
  };
}

function formatDrift(files: Record<string, string>): string {
  return Object.entries(files)
    .map(([path, description]) =>
      path === "" ? "a rollout was interrupted before the files took effect" : `${path} ${description}`,
    )
    .join("; ");
}

/** Names each of the user's files. Many files of the package itself are only counted. */
function formatPaths(paths: readonly string[]): string {
  const count = paths.filter(isPackageFile).length;
  if (count <= 2) return paths.join(", ");
  return [...paths.filter((path) => !isPackageFile(path)), `${count} files of this package`].join(", ");
}

function describeWork({ inspection }: FilesNode, { paths }: FilesPlan): string {
  const verbFor = (path: string): string => (inspection.files[path]?.sha256 === undefined ? "install" : "replace");
  const pathsByVerb = groupEntries(paths.map((path) => [verbFor(path), path]));
  const phrases = [...pathsByVerb].map(([verb, files]) => `${verb} ${formatPaths(files)}`);
  return phrases.join(" and ") || "only notify the service that reads the files";
}

function reportPlannedChanges(
  declared: DeclaredFiles,
  rolloutPlan: RolloutPlan,
  previous: PreviousRollout | undefined,
): void {
  const { session, resource, isUnproven } = declared;
  const { nodePlans, down, status } = rolloutPlan;
  const nodesByWork = groupEntries(
    nodePlans
      .filter(({ plan }) => !isFilesPlanEmpty(plan))
      .map(({ target, plan }) => [
        describeWork(target, plan),
        target.node + (target.isActive ? " (active, last)" : ""),
      ]),
  );
  const parts = [...nodesByWork].map(([work, nodes]) => `${work} on ${nodes.join(", ")}`);
  session.reporter.preview(resource, `this change will ${parts.join("; ") || "not replace any file"}.`);
  const additions = nodePlans.flatMap(({ target, desired }) =>
    (desired.additions ?? []).map((text): [string, string] => [text, target.node]),
  );
  for (const [text, nodes] of groupEntries(additions))
    session.reporter.preview(resource, `on ${nodes.sort().join(", ")}, it adds ${text}. A value of your own wins.`);
  const copies = describeCopies(findForeignContent(declared, rolloutPlan, previous));
  if (copies) session.reporter.preview(resource, copies);
  warnOfSecretFiles(declared, rolloutPlan);
  const hasServices = [...(status?.resources.values() ?? [])].some(
    ({ active, agent }) => active && !agent.startsWith("stonith:"),
  );
  if (isUnproven && parts.length > 0 && hasServices)
    session.reporter.preview(
      resource,
      `these files cannot be proven without a restart, so a mistake in them may show only at the next failover. ` +
        `Set "check" to the service's own configuration test, or use "systemctl try-restart" in "activate".`,
    );
  warnOfPendingNodes(session, resource, down);
}

function warnOfPendingNodes(session: ClusterSession, resource: string, nodes: readonly string[]): void {
  if (nodes.length === 0) return;
  session.reporter.warn(
    resource,
    `${nodes.join(", ")} did not receive these files, because it was down. A failover to it would run an old configuration. ` +
      `Run "pulumi up" once it is back.`,
  );
}

/** The cluster runs the package's agents on every node. For a user's files, only the marked nodes count. */
function warnOfUnlistedNodes(
  { session, resource, isFromUser }: DeclaredFiles,
  online: readonly string[],
  marked: readonly string[],
): void {
  const nodes = isFromUser ? marked : online;
  if (nodes.length === 0) return;
  session.reporter.warnOnce(
    resource,
    `its files cannot be installed on ${nodes.join(", ")}: not among connection.hosts. Add its address, and run "pulumi up".`,
  );
}

/** Returns the worst effect that a change of the files may have on their service. */
type EstimateDisruption = (status: ClusterStatus, inputs: Properties, previous: Properties | undefined) => Disruption;

function filesOutsideCib(estimateDisruption: EstimateDisruption): OutsideCib {
  return {
    predict({ verb, isUnchanged, status, inputs, previous }) {
      if (isUnchanged) return { outcome: "unchanged" };
      // Deleting the resource leaves its files on the nodes.
      if (verb === "delete") return { outcome: "deleted" };
      const drifted = Object.keys(previous?.drift ?? {});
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
