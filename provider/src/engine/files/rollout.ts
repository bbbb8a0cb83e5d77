/**
 * Replaces files on all nodes: stages and checks them everywhere, commits them node by node, and rolls back if that
 * fails.
 */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { asPacemakerError } from "../../pacemaker/nodes/nodeSet";
import { indent } from "../../common/reporter";
import type { FileBuild } from "../../pacemaker/model/files";
import type { FilesNode } from "./inspect";
import type { NodeRollout } from "./nodeRollout";
import {
  commitFiles,
  finishFiles,
  revertFiles,
  stageFiles,
  unstageFiles,
  type FailedCommand,
  type CommandReport,
  type TrialFinding,
  type StagedView,
} from "./script";
import { recoverServices } from "./serviceRecovery";
import { assertServicesKeepRunning, beginWatch, describeBrokenServices, type WatchedNode } from "./serviceWatch";
import { recordServiceBaseline, formatBlockingFindings, warnOfFindings, type Trial } from "./trial";
import { filesForCensoring, sendFiles } from "./transfer";
import { formatArgvForMessage } from "../../ssh/command";

/** The steps that make the service on a node use its new files. */
export interface Activation {
  readonly argv: readonly (readonly string[])[];
  /** A command that holds the service while the files are replaced or restored, so that it never uses a mixture. */
  readonly hold?: readonly string[] | undefined;
  /** Whether the commands restart the service that reads the files. */
  readonly isRestart?: boolean;
  /**
   * Additional commands to run after the old files are restored, because the service may have exited on the new ones.
   */
  readonly onReturn?: readonly (readonly string[])[];
  /**
   * Whether the service is serving clients on the node. If so, the trial compares its responses before and after the
   * change.
   */
  readonly isServing?: boolean;
  /** A step that must go through Pacemaker, such as restarting the resource. It runs after the commands. */
  readonly byCluster?: () => Promise<void>;
}

/** Learns of each step that changes which nodes have the declared files. Its methods do not throw. */
export interface RolloutObserver {
  /** All checks have passed, and no file has been replaced. */
  begin(): Promise<void>;
  /** This node uses the new files, and others are still to come. */
  updated(node: string): Promise<void>;
  /** All nodes of the rollout use the new files. */
  committed(): Promise<void>;
  /** All nodes but these use the old files again. Returns whether the observer has undone its own changes. */
  rolledBack(unrestored: readonly string[]): Promise<boolean>;
}

/** The settings of a rollout that are the same for all nodes. */
export interface Rollout {
  /** The id of the resource. It is part of the names of the staged and backup files. */
  readonly resource: string;
  /** Folders that are created if they are missing. */
  readonly folders?: readonly string[] | undefined;
  /** Commands that must succeed on every node before any file is replaced. */
  readonly checks: readonly (readonly string[])[];
  /** Gets the paths that a node replaces. Without it, a check sees a copy only where it names one in braces. */
  readonly view?: (paths: readonly string[], builds: readonly FileBuild[]) => StagedView | undefined;
  readonly trial?: Trial | undefined;
  readonly observer?: RolloutObserver;
  /**
   * A pattern of the lines that a node adds to the inspected texts for a time, and restores by itself. If they come or go
   * during the rollout, that is no concurrent edit.
   */
  readonly temporaryLines?: string;
  /**
   * Runs when all checks have passed, before any file is replaced.
   *
   * @throws PacemakerError if no file may be replaced.
   */
  readonly beforeCommit?: () => Promise<void>;
  /** Whether nothing in the cluster uses the files yet, so that all nodes get them at once. */
  readonly isUnused?: (nodes: readonly NodeRollout[]) => boolean;
  /**
   * Whether a node replaces only data that the builds, the checks of single files and the trial cover. `checks` is then
   * skipped there, and in an update `reports` too. If that holds for all nodes, they get the files at once, so that none is behind for a while.
   */
  readonly isDataOnly?: (node: NodeRollout) => boolean;
  /** If it is set, the resources of this cluster must keep running after each activation. A rollback recovers them. */
  readonly watchedCluster?: ClusterReader | undefined;
  /** Commands that run on the staged copy, and whose output is passed to `accept` and `activation`. */
  readonly reports?: readonly (readonly string[])[];
  /** Returns further reports for one node. Their output follows that of `reports`. */
  readonly nodeReports?: (node: NodeRollout) => readonly (readonly string[])[];
  /**
   * Validates the reports of a node. It is called for every node before any file is replaced.
   *
   * @throws PacemakerError if the reports show that the new files must not be used.
   */
  readonly accept?: (node: string, reports: readonly CommandReport[]) => void;
  readonly activation: (node: NodeRollout, reports: readonly CommandReport[]) => Activation;
  /**
   * Validates the activation of a node. It is called for every node before any file is replaced.
   *
   * @throws PacemakerError if the activation would cause more disruption than is allowed.
   */
  readonly permit?: (node: FilesNode, activation: Activation) => void;
}

/**
 * Runs the checks of a rollout on a temporary copy of the files on each node. Leaves nothing on the nodes.
 *
 * @throws PacemakerError with the output of each failed check, or with the reason why the files could not be activated.
 */
export async function checkRollout(rollout: Rollout, nodes: readonly NodeRollout[]): Promise<void> {
  validateActivations(rollout, nodes, await stageOnAllNodes(rollout, nodes, true));
}

/**
 * Calls the rollout's `accept`, `activation` and `permit` hooks for every node.
 *
 * @throws PacemakerError if the new files cannot or must not be activated.
 */
function validateActivations(
  { accept, activation, permit }: Rollout,
  nodes: readonly NodeRollout[],
  reports: ReadonlyMap<NodeRollout, readonly CommandReport[]>,
): void {
  for (const node of nodes) {
    accept?.(node.at.node, reports.get(node) ?? []);
    const nodeActivation = activation(node, reports.get(node) ?? []);
    permit?.(node.at, nodeActivation);
  }
}

/**
 * Replaces files on the nodes, in the given order, after staging and checking them on all nodes. A failure on one node
 * restores the old files on all nodes.
 *
 * @param upToDate the nodes that already have the new files
 * @param lostDuringCleanup the nodes that the previous rollout returned
 * @returns the nodes that were lost during the final cleanup. They have the new files, and still have the backups.
 * @throws PacemakerError if the rollout fails. The message says whether the old files were restored.
 */
export async function rollOut(
  rollout: Rollout,
  nodes: readonly NodeRollout[],
  upToDate: readonly NodeRollout[] = [],
  lostDuringCleanup: readonly string[] = [],
): Promise<readonly string[]> {
  const { resource, trial, watchedCluster, observer, temporaryLines } = rollout;
  const reports = await stageOnAllNodes(rollout, nodes, false);
  try {
    validateActivations(rollout, nodes, reports);
    await rollout.beforeCommit?.();
  } catch (error) {
    await unstage(nodes);
    throw error;
  }
  const completed = findCompletedNodes(nodes, upToDate, lostDuringCleanup);
  const updated: UpdatedNode[] = [];
  const update = async (node: NodeRollout): Promise<void> => {
    const activation = rollout.activation(node, reports.get(node) ?? []);
    const wasInterrupted = hasBackups(node) && !completed.includes(node);
    const watched = watchedCluster && (await beginWatch(node));
    const updatedNode: UpdatedNode = { node, activation, watched, byCluster: wasInterrupted };
    const assertServiceNotWorse =
      trial && activation.isServing ? await recordServiceBaseline(resource, trial, node) : undefined;
    updated.push(updatedNode);
    const failed = await commitFiles(node.at.target, node.at.node, {
      files: filesForCensoring(node.files),
      seen: inspectedDigests(node),
      temporary: temporaryLines ? { lines: temporaryLines, texts: inspectedTexts(node) } : undefined,
      paths: node.paths,
      activate: activation.argv,
      hold: activation.hold,
      all: node.all,
      ended: completed.includes(node) ? node.all : [],
    });
    if (failed.length > 0)
      throw new PacemakerError(
        "cluster",
        [
          `${resource}: the new files could not be activated on ${node.at.node}:`,
          formatFailedCommands(failed),
          ...(watched ? await describeBrokenServices(watched) : []),
        ].join("\n"),
        node.at.target.host.address,
      );
    if (activation.byCluster) {
      updatedNode.byCluster = true;
      await activation.byCluster();
    }
    await assertServiceNotWorse?.();
    if (watched) await assertServicesKeepRunning(watchedCluster, watched);
  };
  await observer?.begin();
  const isAtOnce = rollout.isUnused?.(nodes) || replacesDataOnly(rollout, nodes);
  for (const wave of isAtOnce ? [nodes] : nodes.map((node) => [node])) {
    const failure = (await Promise.allSettled(wave.map(update))).find((outcome) => outcome.status === "rejected");
    if (failure) {
      const remaining = nodes.filter((node) => !updated.some((one) => one.node === node));
      await unstage(remaining);
      const notCompleted = remaining.filter((remainingNode) => !completed.includes(remainingNode));
      throw await rollBack(
        rollout,
        [...updated, ...findInterruptedNodes(rollout, notCompleted, reports)],
        asPacemakerError(failure.reason),
      );
    }
    if (updated.length < nodes.length) for (const { at } of wave) await observer?.updated(at.node);
  }
  await observer?.committed();
  const finished = await Promise.allSettled(nodes.map(({ at, all }) => finishFiles(at.target, all)));
  return nodes.flatMap(({ at }, index) => (finished[index]!.status === "rejected" ? [at.node] : []));
}

export const replacesDataOnly = ({ isDataOnly }: Rollout, nodes: readonly NodeRollout[]): boolean =>
  isDataOnly !== undefined && nodes.every(isDataOnly);

/** Returns the paths that the commit or the rollback may replace on a node. */
export const pathsAtStake = ({ at, paths, all }: NodeRollout): string[] =>
  all.filter((path) => paths.includes(path) || at.inspection.files[path]?.isUnfinished);

/** Whether the node has backup files from a rollout that did not finish there. */
const hasBackups = ({ at }: NodeRollout): boolean =>
  Object.values(at.inspection.files).some(({ isUnfinished }) => isUnfinished);

/**
 * Returns the nodes on which the previous rollout succeeded except for removing the backups. Such a node is listed in
 * `lostDuringCleanup`, or has the same file digests as a node without backups.
 */
function findCompletedNodes(
  nodes: readonly NodeRollout[],
  upToDate: readonly NodeRollout[],
  lostDuringCleanup: readonly string[],
): NodeRollout[] {
  const digestKey = ({ at, all }: NodeRollout): string =>
    JSON.stringify(all.map((path) => at.inspection.files[path]?.sha256 ?? null));
  const completedKeys = [...nodes.filter((node) => !hasBackups(node)), ...upToDate].map(digestKey);
  return nodes.filter(
    (node) =>
      hasBackups(node) &&
      // Digests differ if the files have node-specific parts, so also accept the nodes that the state lists.
      (lostDuringCleanup.includes(node.at.node) || completedKeys.includes(digestKey(node))),
  );
}

/**
 * Returns the nodes that an earlier, interrupted rollout has updated. A rollback must include them, or they would keep
 * newer files than the other nodes.
 */
function findInterruptedNodes(
  rollout: Rollout,
  nodes: readonly NodeRollout[],
  reports: ReadonlyMap<NodeRollout, readonly CommandReport[]>,
): UpdatedNode[] {
  return nodes.filter(hasBackups).map((node) => ({
    node,
    // This is a getter because it may throw for one node, which must not prevent the rollback of the others.
    get activation() {
      return rollout.activation(node, reports.get(node) ?? []);
    },
    byCluster: true,
  }));
}

/**
 * Returns the inspected digest of each declared file that will be replaced, so that the commit can detect a concurrent
 * edit. Built files are left out, because they are always rebuilt from their source.
 */
function inspectedDigests({ at, files, paths }: NodeRollout) {
  return Object.fromEntries(
    files
      .filter(({ path }) => paths.includes(path))
      .map(({ path }) => [path, at.inspection.files[path]?.sha256 ?? null]),
  );
}

const inspectedTexts = ({ at, paths }: NodeRollout): Record<string, string | undefined> =>
  Object.fromEntries(paths.map((path) => [path, at.inspection.files[path]?.text]));

/** A node on which files may have been replaced, and which a rollback must restore. */
interface UpdatedNode {
  readonly node: NodeRollout;
  readonly activation: Activation;
  readonly watched?: WatchedNode | undefined;
  /** Whether the Pacemaker step of the activation was started, by this rollout or by an interrupted one. */
  byCluster: boolean;
}

/**
 * Stages and checks the files on all nodes in parallel, and returns each node's reports. If any node fails, unstages
 * the files everywhere and throws.
 *
 * @param isTrial whether to run only the checks, without leaving staged files
 */
async function stageOnAllNodes(
  { resource, folders, checks, view, trial, isDataOnly, reports = [], nodeReports }: Rollout,
  nodes: readonly NodeRollout[],
  isTrial: boolean,
): Promise<ReadonlyMap<NodeRollout, readonly CommandReport[]>> {
  const outcomes = await Promise.allSettled(
    nodes.map(async (node) => {
      const { at, paths, all, builds, fileChecks = [] } = node;
      return stageFiles(at.target, at.node, {
        ...(await sendFiles(node)),
        paths,
        all,
        folders,
        builds,
        reports: isDataOnly?.(node) && !isTrial ? [] : [...reports, ...(nodeReports?.(node) ?? [])],
        isTrial,
        checks: [...fileChecks, ...(isDataOnly?.(node) ? [] : checks)],
        view: view?.(paths, builds),
        trial: trial?.staged(at, isTrial),
      });
    }),
  );
  const reportsByNode = new Map<NodeRollout, readonly CommandReport[]>();
  const nodeFailures: string[] = [];
  const findings = new Map<string, readonly TrialFinding[]>();
  let advice = "Correct the files.";
  let firstError: unknown;
  outcomes.forEach((outcome, index) => {
    const node = nodes[index]!;
    if (outcome.status === "rejected") {
      firstError ??= outcome.reason;
      return;
    }
    const { failed, reports, findings: stagedFindings = [] } = outcome.value;
    const nodeFindings = trial && isTrial ? stagedFindings.map(trial.inPreview) : stagedFindings;
    findings.set(node.at.node, nodeFindings);
    const refusals = trial ? formatBlockingFindings(trial, nodeFindings) : [];
    if (trial && refusals.length > 0) advice = `${trial.remedy([...findings.values()].flat())} ${trial.howToSkip}`;
    if (failed.length > 0) refusals.push(formatFailedCommands(failed));
    if (refusals.length === 0) reportsByNode.set(node, reports);
    else nodeFailures.push(`On ${node.at.node}:\n${refusals.join("\n")}`);
  });
  if (firstError === undefined && nodeFailures.length === 0) {
    if (trial) warnOfFindings(resource, trial, findings);
    return reportsByNode;
  }
  if (!isTrial) await unstage(nodes);
  if (firstError !== undefined) throw firstError;
  throw new PacemakerError(
    "cluster",
    `${resource}: the check of its files failed. Nothing was changed on any node.\n${nodeFailures.join("\n")}\n${advice}`,
  );
}

/**
 * Removes the staged files, and ignores errors. The backups of an earlier rollout are kept, because they show that it
 * is still unfinished.
 */
async function unstage(nodes: readonly NodeRollout[]): Promise<void> {
  await Promise.allSettled(nodes.map(({ at, all }) => unstageFiles(at.target, all)));
}

/**
 * Restores and activates the old files on the nodes, and recovers the watched resources. Returns the error to throw,
 * which is a `HalfAppliedError` if the rollback failed on a node.
 */
async function rollBack(
  { watchedCluster, observer }: Rollout,
  nodes: readonly UpdatedNode[],
  cause: PacemakerError,
): Promise<PacemakerError> {
  const restored = new Set<UpdatedNode>();
  const problemsByNode = await Promise.all(
    nodes.map(async (updatedNode) => {
      const { node } = updatedNode;
      try {
        const { activation, byCluster } = updatedNode;
        const failed = await revertFiles(node.at.target, node.at.node, {
          files: filesForCensoring(node.files),
          paths: node.all,
          activate: [...activation.argv, ...(activation.onReturn ?? [])],
          hold: activation.hold,
        });
        restored.add(updatedNode);
        if (byCluster) await activation.byCluster?.();
        return failed.length === 0
          ? []
          : [
              `The old files were restored on ${node.at.node}, but could not be activated there:\n${formatFailedCommands(failed)}`,
            ];
      } catch (error) {
        return [`The old files could not be restored on ${node.at.node}: ${asPacemakerError(error).message}`];
      }
    }),
  );
  const problems = problemsByNode.flat();
  const unrestored = nodes.filter((_, index) => problemsByNode[index]!.length > 0).map(({ node }) => node.at.node);
  if ((await observer?.rolledBack(unrestored)) === false)
    problems.push("The marks of this rollout could not be removed from the CIB.");
  let recovered: readonly string[] = [];
  try {
    const watched = nodes.filter((node) => restored.has(node)).flatMap((node) => node.watched ?? []);
    if (watchedCluster) recovered = await recoverServices(watchedCluster, watched);
  } catch (error) {
    problems.push(`The services did not recover after the old files were restored: ${asPacemakerError(error).message}`);
  }
  const ErrorClass = problems.length > 0 ? HalfAppliedError : PacemakerError;
  return new ErrorClass(
    cause.kind,
    `${cause.message}\n` +
      (problems.length === 0
        ? `The old files were restored on every node.`
        : `${problems.join("\n")}\nRun this again: it checks the files on each node and completes the remaining steps.`) +
      (recovered.length > 0
        ? `\nThese resources run again, and their failures were cleared: ${recovered.join(", ")}.`
        : ""),
    cause.host,
  );
}

/** A failed rollout that has left new files on a node, because the old ones could not be restored. */
export class HalfAppliedError extends PacemakerError {}

/** Formats failed commands for an error message, each with its exit code and output. */
export function formatFailedCommands(failed: readonly FailedCommand[]): string {
  return failed
    .map(
      ({ argv, code, words: output }) =>
        `"${formatCommandName(argv)}" failed with exit code ${code}:\n${indent(output.trim() || "no output")}`,
    )
    .join("\n");
}

/** Returns the name of a command for messages. An inline `sh -c` script is named by its `$0` argument. */
function formatCommandName(argv: readonly string[]): string {
  const [program, option, , name] = argv;
  return program === "/bin/sh" && option === "-c" && name !== undefined ? name : formatArgvForMessage(argv);
}
