import { deleteEverywhere, type Deletion } from "../../cluster/files/delete";
import {
  lookEverywhere,
  type Everywhere,
  type FilesNode,
} from "../../cluster/files/inspect";
import {
  rollOut,
  tryEverywhere,
  type NodeRollout,
  type Rollout,
} from "../../cluster/files/rollout";
import { refuseProblems, type LookRequest } from "../../cluster/files/script";
import { isBeyond } from "../../preview/effects";
import { beyondGate, mostFor } from "../../preview/disruption/error";
import {
  checkCommandsForPlan,
  isFilesPlanEmpty,
  planFiles,
  type FilesPlan,
  type DesiredFiles,
} from "../../plan/files";
import type { ClusterSession } from "../../session/clusterSession";
import type { CommonInputs, ResourceType } from "../../lifecycle/resourceType";
import { filesTraits } from "../../manifest/traits";
import type { ClusterStatus } from "../../model/status";

/** What a kind of resource says of its files. */
export interface DeclaredFiles extends Rollout {
  readonly session: ClusterSession;
  /** The cluster's resource whose node comes last. */
  readonly active: string | undefined;
  readonly look: LookRequest;
  /**
   * What the nodes must have before there is a word about single files.
   *
   * @throws PacemakerError where they do not.
   */
  readonly requires?: (nodes: readonly FilesNode[]) => void;
  /**
   * What shall be on a node, as it was found.
   *
   * @throws PacemakerError where it cannot be.
   */
  readonly wanted: (node: FilesNode) => DesiredFiles;
}

/**
 * Lets a rollout disturb what reads the files as much as is declared, and no more.
 *
 * @param service what reads them; undefined: something that runs on every node
 */
export function permitUpTo(
  resource: string,
  maxDisruption: unknown,
  service: string | undefined,
): NonNullable<Rollout["permit"]> {
  return ({ node, runs }, { argv, byCluster, isRestart }) => {
    const most = mostFor(maxDisruption);
    const isUsed = service === undefined || runs(service).includes(node);
    const what =
      byCluster || isRestart ? "restarts" : argv.length > 0 && "reloads";
    if (most === undefined || !isUsed || !what || !isBeyond({ what }, most))
      return;
    const on = { from: [node], to: [node] };
    const effects = [{ resource: service ?? resource, what, ...on }] as const;
    throw beyondGate([{ ids: [resource], most, effects }]);
  };
}

/** What the state says of the nodes. */
export interface FilesOutputs {
  /** The nodes that were down, where the files are still to be brought, or were lost before all was done there. */
  pendingNodes?: string[];
  /** By node and path: what is not as declared, in words without any content. */
  drift?: Record<string, Record<string, string>>;
}

interface Planned {
  readonly at: FilesNode;
  readonly wanted: DesiredFiles;
  readonly plan: FilesPlan;
}

interface Seen extends Everywhere {
  readonly planned: readonly Planned[];
}

/** Whether the state says that something is left to do. */
function filesAreUnfinished({ pendingNodes, drift }: FilesOutputs) {
  return (pendingNodes ?? []).length > 0 || Object.keys(drift ?? {}).length > 0;
}

/**
 * Has every node that can be reached check what it is to get, and tells what will be replaced; nothing is touched.
 *
 * @throws PacemakerError when a node refuses it.
 */
async function examineFiles(
  session: ClusterSession,
  declared: DeclaredFiles,
  isNew: boolean,
): Promise<void> {
  const seen = await plan(declared);
  const { open } = rolloutsOf(declared, seen);
  await tryEverywhere(declared, open);
  if (isNew && !session.pulumi.previewWasShown()) tell(declared, seen);
}

/** Tells what a change will replace. */
async function foretellFiles(declared: DeclaredFiles): Promise<void> {
  try {
    tell(declared, await plan(declared));
  } catch {
    // The check, or the change itself, says why.
  }
}

/** Rollouts run one at a time: two resources may edit the same file, and each must see what the other has written. */
const filesLock = "files";

/** Brings the files to the nodes, and what reads them to use them. */
function applyFiles(
  declared: DeclaredFiles,
  last: Last | undefined,
): Promise<FilesOutputs> {
  return declared.session.queue.locks.run(filesLock, () =>
    bringFiles(declared, last),
  );
}

/** Deletes files from the nodes, when no rollout is under way: another resource may be writing into one of the folders. */
export function removeFiles(
  session: ClusterSession,
  resource: string,
  deletion: Deletion,
): Promise<void> {
  return session.queue.locks.run(filesLock, () =>
    deleteEverywhere(session, resource, deletion),
  );
}

/** What the state holds of the last rollout. */
interface Last {
  readonly declared: DeclaredFiles;
  readonly pendingNodes: readonly string[];
}

/** Those that have all of the last rollout, and were lost before they were told that it is over. */
function lostAtEnd(
  nodes: readonly FilesNode[],
  { declared, pendingNodes }: Last,
): string[] {
  const hasAll = (at: FilesNode): boolean => {
    try {
      const { paths } = planFiles(declared.wanted(at), at.looked.files);
      return paths.length === 0;
    } catch {
      return false;
    }
  };
  return nodes
    .filter((at) => pendingNodes.includes(at.node) && hasAll(at))
    .map(({ node }) => node);
}

async function bringFiles(
  declared: DeclaredFiles,
  last: Last | undefined,
): Promise<FilesOutputs> {
  const seen = await plan(declared);
  const { open, done } = rolloutsOf(declared, seen);
  const before = last ? lostAtEnd(seen.nodes, last) : [];
  const lost = await rollOut(declared, open, done, before);
  warnOfPending(declared.session, declared.resource, seen.down);
  const pendingNodes = [...seen.down, ...lost];
  return pendingNodes.length > 0 ? { pendingNodes } : {};
}

/** What the nodes have, against what is declared. */
async function readFiles(
  declared: DeclaredFiles,
  state: FilesOutputs,
): Promise<FilesOutputs> {
  const { planned, down } = await plan(declared, false);
  const wasPending = state.pendingNodes ?? [];
  const late = planned.filter(({ plan }) => !isFilesPlanEmpty(plan));
  const pendingNodes = [
    ...down.filter((node) => wasPending.includes(node)),
    ...late
      .map(({ at }) => at.node)
      .filter((node) => wasPending.includes(node)),
  ];
  const drift = Object.fromEntries(
    late
      .filter(({ at }) => !pendingNodes.includes(at.node))
      .map(({ at, plan }) => [at.node, driftOf(at, plan)]),
  );
  warnOfPending(declared.session, declared.resource, pendingNodes);
  for (const [node, files] of Object.entries(drift))
    declared.session.reporter.warn(
      declared.resource,
      `is not as declared on ${node}: ${inWords(files)}. "pulumi up" brings it back.`,
    );
  return {
    ...(pendingNodes.length > 0 ? { pendingNodes } : {}),
    ...(Object.keys(drift).length > 0 ? { drift } : {}),
  };
}

/** @param refuses whether what cannot be replaced is an error; where it is only looked at, it is a difference */
async function plan(declared: DeclaredFiles, refuses = true): Promise<Seen> {
  const { session, resource, active, look } = declared;
  const seen = await lookEverywhere(session, resource, active, look);
  declared.requires?.(seen.nodes);
  if (refuses)
    refuseProblems(
      resource,
      seen.nodes.map(({ node, looked }) => ({
        node,
        problems: looked.problems,
      })),
    );
  return {
    ...seen,
    planned: seen.nodes.map((at) => {
      const wanted = declared.wanted(at);
      return { at, wanted, plan: planFiles(wanted, at.looked.files) };
    }),
  };
}

/** By node: where there is something to do, and where all is done. */
function rolloutsOf({ look }: DeclaredFiles, { planned }: Seen) {
  const rolloutOf = ({ at, wanted, plan }: Planned): NodeRollout => ({
    at,
    files: wanted.files,
    paths: plan.paths,
    builds: plan.builds,
    fileChecks: checkCommandsForPlan(wanted, plan),
    all: [
      ...new Set([
        // Also of a table that had another type.
        ...look.paths,
        ...wanted.files.map(({ path }) => path),
        ...wanted.builds.map(({ makes }) => makes),
      ]),
    ],
  });
  return {
    open: planned.filter(({ plan }) => !isFilesPlanEmpty(plan)).map(rolloutOf),
    done: planned.filter(({ plan }) => isFilesPlanEmpty(plan)).map(rolloutOf),
  };
}

function driftOf(at: FilesNode, plan: FilesPlan): Record<string, string> {
  return {
    ...plan.differences,
    ...Object.fromEntries(
      at.looked.problems.map(({ path, kind }) => [
        path,
        `cannot be read (${kind})`,
      ]),
    ),
    ...(plan.isUnfinished
      ? { "": "a rollout was broken off before the files were put to use" }
      : {}),
  };
}

function inWords(files: Record<string, string>): string {
  return Object.entries(files)
    .map(([path, words]) => [path, words].filter(Boolean).join(" "))
    .join("; ");
}

function tell(
  { session, resource }: DeclaredFiles,
  { planned, down }: Seen,
): void {
  const parts = planned
    .filter(({ plan }) => !isFilesPlanEmpty(plan))
    .map(({ at, plan }) => {
      const active = at.isActive ? ", the active node" : "";
      return `${plan.paths.join(", ") || "no file, but what reads them is told"} on ${at.node}${active}`;
    });
  session.reporter.preview(
    resource,
    parts.length === 0
      ? "this change will not replace any file."
      : `this change will replace ${parts.join("; then ")}.`,
  );
  warnOfPending(session, resource, down);
}

function warnOfPending(
  session: ClusterSession,
  resource: string,
  nodes: readonly string[],
): void {
  if (nodes.length === 0) return;
  session.reporter.warn(
    resource,
    `${nodes.join(", ")} has not got these files: it was down. A failover to it would run an old configuration. ` +
      `Run "pulumi up" once it is back.`,
  );
}

/** The life of a kind of files, given what its inputs declare. */
export function filesLife<Inputs extends CommonInputs>(
  declared: (session: ClusterSession, inputs: Inputs) => DeclaredFiles,
): Omit<
  ResourceType<Inputs, FilesOutputs>,
  "name" | "schema" | "inputNames" | "normalize"
> {
  return {
    traits: filesTraits,
    preflight: ({ session, inputs, previous }) =>
      examineFiles(session, declared(session, inputs), !previous),
    previewChange: ({ session, inputs }) =>
      foretellFiles(declared(session, inputs)),
    isUnfinished: filesAreUnfinished,
    apply: async ({ session, inputs, previous }) => ({
      existed: true,
      outputs: await applyFiles(
        declared(session, inputs),
        previous && {
          declared: declared(session, previous),
          pendingNodes: previous.pendingNodes ?? [],
        },
      ),
    }),
    awaitReady: () => Promise.resolve({}),
    placedResources: () => [],
    async read({ session, state }) {
      const found = await readFiles(declared(session, state), state);
      return { ...state, pendingNodes: undefined, drift: undefined, ...found };
    },
    // What reads them may go on and needs them; and what was there before is not known any more.
    delete: () => Promise.resolve(),
  };
}

/** Whether the files belong to a cluster resource that runs nowhere, so that changing them disrupts nothing. */
export function isServiceStopped(
  status: ClusterStatus,
  service: unknown,
): boolean {
  return (
    service !== undefined &&
    status.resources.get(String(service))?.active !== true
  );
}
