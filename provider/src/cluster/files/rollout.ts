import { PacemakerError } from "../../common/errors";
import type { FileBuild, DesiredFile } from "../../model/files";
import { asPacemakerError } from "../nodes/nodeSet";
import { indent } from "../../common/reporter";
import { quoteArgv } from "../../ssh";
import type { FilesNode } from "./inspect";
import {
  commitFiles,
  finishFiles,
  revertFiles,
  stageFiles,
  unstageFiles,
  type Failed,
  type Report,
} from "./script";
import {
  recordService,
  refusalsIn,
  warnOfFindings,
  type Finding,
  type Trial,
} from "./trial";

/** What is to be done on one node. */
export interface NodeRollout {
  readonly at: FilesNode;
  /** All files, changed or not: the checks look at them together. */
  readonly files: readonly DesiredFile[];
  /** The paths to replace. */
  readonly paths: readonly string[];
  readonly builds: readonly FileBuild[];
  /** Checks of single files, which run before those of the whole rollout. */
  readonly fileChecks?: readonly (readonly string[])[];
  /** Every path that is ours there: a rollout that was broken off may have left something beside any of them. */
  readonly all: readonly string[];
}

/** How a node comes to use its new files. */
export interface Activation {
  readonly argv: readonly (readonly string[])[];
  /** Whether that stops and starts what reads the files. */
  readonly isRestart?: boolean;
  /** What else is run where the old files are put back: what reads them may have ended over the new ones. */
  readonly onReturn?: readonly (readonly string[])[];
  /** Whether the service runs there and serves clients: the trial then compares its answers before and after. */
  readonly isServing?: boolean;
  /** What only the cluster may do, after that. */
  readonly byCluster?: () => Promise<void>;
}

export interface Rollout {
  /** The id of the resource; the names beside the files hold it. */
  readonly resource: string;
  /** Folders that are created if they are missing. */
  readonly folders?: readonly string[] | undefined;
  /** Commands that have to succeed on each node before anything is replaced on any. */
  readonly checks: readonly (readonly string[])[];
  readonly trial?: Trial | undefined;
  /** Commands that tell of the copy what the activation has to know. */
  readonly reports?: readonly (readonly string[])[];
  /**
   * Is given each node's reports before anything is replaced on any.
   *
   * @throws PacemakerError if they show that the new files must not be used.
   */
  readonly accept?: (node: string, reports: readonly Report[]) => void;
  readonly activation: (
    node: NodeRollout,
    reports: readonly Report[],
  ) => Activation;
  /**
   * Is asked for each node before anything is replaced on any.
   *
   * @throws PacemakerError where the activation would disturb more than it may.
   */
  readonly permit?: (node: FilesNode, activation: Activation) => void;
}

/**
 * Has the nodes check what they are to get. Nothing is left on them.
 *
 * @throws PacemakerError with the words of each check that failed, or with why it could not be put to use.
 */
export async function tryEverywhere(
  rollout: Rollout,
  nodes: readonly NodeRollout[],
): Promise<void> {
  permitAll(rollout, nodes, await stageEverywhere(rollout, nodes, true));
}

/** @throws PacemakerError where the new files could not be put to use, or must not. */
function permitAll(
  { accept, activation, permit }: Rollout,
  nodes: readonly NodeRollout[],
  reports: ReadonlyMap<NodeRollout, readonly Report[]>,
): void {
  for (const node of nodes) {
    accept?.(node.at.node, reports.get(node) ?? []);
    const found = activation(node, reports.get(node) ?? []);
    permit?.(node.at, found);
  }
}

/**
 * Replaces files on the nodes, in the order given: all of them are staged and checked first. What fails on one node puts back
 * the files of all.
 *
 * @param done the nodes that have all of it already
 * @param lost the nodes that were lost at the very end of the last one
 * @returns the nodes that were lost at the very end: they have the files, and still keep what there was before
 * @throws PacemakerError when it could not be done; it says whether everything is as before.
 */
export async function rollOut(
  rollout: Rollout,
  nodes: readonly NodeRollout[],
  done: readonly NodeRollout[] = [],
  lost: readonly string[] = [],
): Promise<readonly string[]> {
  const { resource, trial } = rollout;
  const reports = await stageEverywhere(rollout, nodes, false);
  try {
    permitAll(rollout, nodes, reports);
  } catch (error) {
    await unstage(nodes);
    throw error;
  }
  const ended = endedBefore(nodes, done, lost);
  const begun: Begun[] = [];
  for (const node of nodes) {
    try {
      const activation = rollout.activation(node, reports.get(node) ?? []);
      const wasBegun = hasRemains(node) && !ended.includes(node);
      const one: Begun = { node, activation, byCluster: wasBegun };
      const refuseWorse =
        trial && activation.isServing
          ? await recordService(resource, trial, node)
          : undefined;
      begun.push(one);
      const failed = await commitFiles(node.at.who, node.at.node, {
        files: node.files,
        seen: digestsSeen(node),
        paths: node.paths,
        activate: activation.argv,
        ended: ended.includes(node) ? node.all : [],
      });
      if (failed.length > 0)
        throw new PacemakerError(
          "cluster",
          `${resource}: the new files could not be put to use on ${node.at.node}:\n${inWords(failed)}`,
          node.at.who.host.address,
        );
      if (activation.byCluster) {
        one.byCluster = true;
        await activation.byCluster();
      }
      await refuseWorse?.();
    } catch (error) {
      const others = nodes.slice(begun.length);
      await unstage(others);
      const broken = others.filter((one) => !ended.includes(one));
      throw await undone(
        resource,
        [...begun, ...begunBefore(rollout, broken, reports)],
        asPacemakerError(error),
      );
    }
  }
  const finished = await Promise.allSettled(
    nodes.map(({ at, all }) => finishFiles(at.who, all)),
  );
  return nodes.flatMap(({ at }, index) =>
    finished[index]!.status === "rejected" ? [at.node] : [],
  );
}

const hasRemains = ({ at }: NodeRollout): boolean =>
  Object.values(at.looked.files).some(({ isUnfinished }) => isUnfinished);

/** Those that were lost at the very end of the last rollout: they have what a node has on which nothing is left of it. */
function endedBefore(
  nodes: readonly NodeRollout[],
  done: readonly NodeRollout[],
  lost: readonly string[],
): NodeRollout[] {
  const digests = ({ at, all }: NodeRollout): string =>
    JSON.stringify(all.map((path) => at.looked.files[path]?.sha256 ?? null));
  const whole = [...nodes.filter((node) => !hasRemains(node)), ...done].map(
    digests,
  );
  return nodes.filter(
    (node) =>
      hasRemains(node) &&
      // Files may have parts that are each node's own: those that the state names are known all the same.
      (lost.includes(node.at.node) || whole.includes(digests(node))),
  );
}

/** Those that have newer files than the others go back to, of a rollout that was broken off before. */
function begunBefore(
  rollout: Rollout,
  nodes: readonly NodeRollout[],
  reports: ReadonlyMap<NodeRollout, readonly Report[]>,
): Begun[] {
  return nodes.filter(hasRemains).map((node) => ({
    node,
    // It may not be possible there: the others go back all the same.
    get activation() {
      return rollout.activation(node, reports.get(node) ?? []);
    },
    byCluster: true,
  }));
}

/** Of what is to be replaced. What is built is made anew from its source, whoever has changed it. */
function digestsSeen({ at, files, paths }: NodeRollout) {
  return Object.fromEntries(
    files
      .filter(({ path }) => paths.includes(path))
      .map(({ path }) => [path, at.looked.files[path]?.sha256 ?? null]),
  );
}

interface Begun {
  readonly node: NodeRollout;
  readonly activation: Activation;
  /** Whether the cluster was asked to do its part, now or by the rollout that was broken off. */
  byCluster: boolean;
}

async function stageEverywhere(
  { resource, folders, checks, trial, reports = [] }: Rollout,
  nodes: readonly NodeRollout[],
  isTrial: boolean,
): Promise<ReadonlyMap<NodeRollout, readonly Report[]>> {
  const outcomes = await Promise.allSettled(
    nodes.map(({ at, files, paths, builds, fileChecks = [] }) =>
      stageFiles(at.who, at.node, {
        ...{ files, paths, folders, builds, reports, isTrial },
        checks: [...fileChecks, ...checks],
        trial: trial?.staged,
      }),
    ),
  );
  const found = new Map<NodeRollout, readonly Report[]>();
  const refused: string[] = [];
  const findings = new Map<string, readonly Finding[]>();
  let advice = "Correct the files.";
  let first: unknown;
  outcomes.forEach((outcome, index) => {
    const node = nodes[index]!;
    if (outcome.status === "rejected") {
      first ??= outcome.reason;
      return;
    }
    const { failed, reports, findings: told = [] } = outcome.value;
    const ofNode = trial && isTrial ? told.map(trial.inPreview) : told;
    findings.set(node.at.node, ofNode);
    const refusals = trial ? refusalsIn(trial, ofNode) : [];
    if (trial && refusals.length > 0)
      advice = `Correct the files. ${trial.howToSkip}`;
    if (failed.length > 0) refusals.push(inWords(failed));
    if (refusals.length === 0) found.set(node, reports);
    else refused.push(`On ${node.at.node}:\n${refusals.join("\n")}`);
  });
  if (first === undefined && refused.length === 0) {
    if (trial) warnOfFindings(resource, trial, findings);
    return found;
  }
  if (!isTrial) await unstage(nodes);
  if (first !== undefined) throw first;
  throw new PacemakerError(
    "cluster",
    `${resource}: the check of its files failed. Nothing was changed on any node.\n${refused.join("\n")}\n${advice}`,
  );
}

/** Takes away what was staged. What an earlier rollout has left says that it was broken off, and that is still so. */
async function unstage(nodes: readonly NodeRollout[]): Promise<void> {
  await Promise.allSettled(
    nodes.map(({ at, all }) => unstageFiles(at.who, all)),
  );
}

/** Puts back the files of every node that had any replaced. */
async function undone(
  resource: string,
  nodes: readonly Begun[],
  cause: PacemakerError,
): Promise<PacemakerError> {
  const left = await Promise.all(
    nodes.map(async (one) => {
      const { node } = one;
      try {
        const { activation, byCluster } = one;
        const failed = await revertFiles(node.at.who, node.at.node, {
          files: node.files,
          paths: node.all,
          activate: [...activation.argv, ...(activation.onReturn ?? [])],
        });
        if (byCluster) await activation.byCluster?.();
        return failed.length === 0
          ? []
          : [
              `The old files are back on ${node.at.node}, and could not be put to use there:\n${inWords(failed)}`,
            ];
      } catch (error) {
        return [
          `The old files could not be put back on ${node.at.node}: ${asPacemakerError(error).message}`,
        ];
      }
    }),
  );
  const problems = left.flat();
  const Failure = problems.length > 0 ? HalfAppliedError : PacemakerError;
  return new Failure(
    cause.kind,
    `${cause.message}\n` +
      (problems.length === 0
        ? `The old files are back on every node.`
        : `${problems.join("\n")}\nRun this again: it looks at what is there, and does what is missing.`),
    cause.host,
  );
}

/** A failed rollout that has left new files on a node, because the old ones could not be restored. */
export class HalfAppliedError extends PacemakerError {}

export function inWords(failed: readonly Failed[]): string {
  return failed
    .map(
      ({ argv, code, words }) =>
        `"${nameOf(argv)}" ended with exit code ${code}:\n${indent(words.trim() || "no output")}`,
    )
    .join("\n");
}

/** A script of ours is known by its name, which stands behind it. */
function nameOf(argv: readonly string[]): string {
  const [program, option, , name] = argv;
  return program === "/bin/sh" && option === "-c" && name !== undefined
    ? name
    : quoteArgv(argv);
}
