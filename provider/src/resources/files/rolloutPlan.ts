/** Compares the declared files with those on each node, and plans their rollout. */
import { inspectFilesOnAllNodes, type ClusterFileInspection, type FilesNode } from "../../engine/files/inspect";
import type { NodeLocks } from "../../engine/files/lock";
import type { NodeRollout } from "../../engine/files/nodeRollout";
import { pathsAtStake, type Rollout } from "../../engine/files/rollout";
import { assertNoFileProblems, type FileInspectionRequest } from "../../engine/files/script";
import {
  checkCommandsForPlan,
  isFilesPlanEmpty,
  planFiles,
  type FilesPlan,
  type DesiredFiles,
} from "../../pacemaker/plan/files";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { RecordedFiles } from "./outdatedNodes";
import { PacemakerError } from "../../common/errors";
import type { ForeignFiles } from "../../engine/files/copies";
import type { FileChanges } from "../../engine/preview/fileChanges";
import { findForeignFiles } from "./foreignContent";

/** The files that a resource declares, and how to check and activate them. */
export interface DeclaredFiles extends Rollout, RecordedFiles {
  /** The cluster resource whose node is updated last. */
  readonly active: string | undefined;
  /** Whether neither a check nor a restart shows that a service can start with the files. */
  readonly isUnproven?: boolean;
  /** Whether an update has no preflight check, because nothing is touched before the rollout makes the same checks. */
  readonly checksInRollout?: boolean;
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
  /** Returns what the rollout changes, if the checks of a preview have run on the outdated nodes. */
  readonly summarize?: (nodes: readonly string[], outdated: readonly string[]) => FileChanges | undefined;
  /** Runs when every reachable node has the files. It gets the nodes as they were before, and what has changed on them. */
  readonly afterRollout?: (nodes: readonly FilesNode[], updated: readonly NodeRollout[]) => Promise<void>;
}

interface NodePlan {
  readonly target: FilesNode;
  readonly desired: DesiredFiles;
  readonly plan: FilesPlan;
}

export interface RolloutPlan extends ClusterFileInspection {
  readonly nodePlans: readonly NodePlan[];
  /** In a refresh: the offline nodes to which the declaration cannot be applied yet. They have no plan. */
  readonly unprepared: readonly string[];
}

export function findForeignContent(
  declared: DeclaredFiles,
  { nodePlans }: RolloutPlan,
  previous: PreviousRollout | undefined,
): ForeignFiles[] {
  return nodePlans.map((one) =>
    findForeignFiles(one.target, pathsAtStake(nodeRolloutOf(declared, one)), one.desired, previous?.declared),
  );
}

/** The previous rollout, according to the state. */
export interface PreviousRollout {
  readonly declared: DeclaredFiles;
  readonly pendingNodes: readonly string[];
}

/**
 * Inspects every reachable node, and plans the file changes for each.
 * @param failOnProblems whether a file that cannot be replaced is an error. A refresh reports it as drift instead.
 * @param locks those of a rollout, which the plan then holds
 */
export async function planRollout(
  declared: DeclaredFiles,
  failOnProblems = true,
  locks?: NodeLocks,
): Promise<RolloutPlan> {
  const { session, resource, active, look } = declared;
  const inspect = (): Promise<ClusterFileInspection> => inspectFilesOnAllNodes(session, resource, active, look, locks);
  const found = await (locks ? locks.takeWith(inspect) : inspect());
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
export function buildNodeRollouts(declared: DeclaredFiles, { nodePlans }: RolloutPlan) {
  const rolloutOf = (nodePlan: NodePlan): NodeRollout => nodeRolloutOf(declared, nodePlan);
  return {
    open: nodePlans.filter(({ plan }) => !isFilesPlanEmpty(plan)).map(rolloutOf),
    done: nodePlans.filter(({ plan }) => isFilesPlanEmpty(plan)).map(rolloutOf),
  };
}

// Passes the plan of a rollout from Pulumi's `check` to its `diff`, so that a preview looks at the nodes only once.

type CheckedPlan = readonly [DeclaredFiles, RolloutPlan];

class CheckedPlans {
  readonly byFileSet = new Map<string, CheckedPlan>();
}

export function keepCheckedPlan(declared: DeclaredFiles, plan: RolloutPlan): void {
  declared.session.stateOf(CheckedPlans).byFileSet.set(declared.fileSet.key, [declared, plan]);
}

/** Returns the plan, with the declaration that has seen the results of its checks. A second call returns nothing. */
export function takeCheckedPlan({ session, fileSet }: DeclaredFiles): CheckedPlan | undefined {
  const { byFileSet } = session.stateOf(CheckedPlans);
  const checked = byFileSet.get(fileSet.key);
  byFileSet.delete(fileSet.key);
  return checked;
}
