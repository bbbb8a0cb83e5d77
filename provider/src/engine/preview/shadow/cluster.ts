/**
 * A shadow cluster is a copy of the CIB on which crm_simulate computes each transition, and which then records that
 * transition as done. The handlers that change a real cluster run unmodified against it, so the result shows what they
 * would do. Read-only commands run on the real nodes. All other commands are recorded and skipped.
 */
import { randomBytes } from "node:crypto";
import type { ClusterNode } from "../../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../../common/errors";
import {
  nodesWithoutAgent,
  parseOperationHistory,
  splitStatusSection,
  dropOrphanHistory,
} from "../../../pacemaker/model/history";
import { createMemo } from "../../../pacemaker/model/lookup";
import { parseSimulatedActions, type SimulatedAction } from "../../../pacemaker/model/simulation";
import { parseStatus, type ResourceStatus } from "../../../pacemaker/model/status";
import type { ExecOptions, ExecResult, Host } from "../../../ssh/exec";
import { parseToolOutput, type OpenHost } from "../../../pacemaker/nodes/nodeSet";
import { onEachNode } from "../../../pacemaker/nodes/onEach";
import { observeShared } from "../../../pacemaker/cib/cibReader";
import { extendStagingScript } from "../../../pacemaker/transaction/stage";
import { PreviewState } from "../previewState";
import {
  buildSchedulerScript,
  stagedSchedulerLines,
  parseSchedulerOutput,
  markNodesLost,
  withoutFailures,
  withoutFailuresOn,
} from "./scheduler";
import { withActiveProbe } from "./activeProbe";
import { withAssumedScores } from "./promotion";
import type { ShadowState, SchedulerResult } from "./state";
import { stopCommandsForEndedUnits, rewriteSystemctlShow, type SkippedCommand } from "./systemd";
import type { ClusterSession } from "../../session/clusterSession";
import { crmSimulatePath } from "../../../pacemaker/cib/simulate";
import { quoteOutput } from "../../../common/toolOutput";

export interface ShadowCluster {
  /** Handlers that receive this session change only the copy of the CIB. */
  readonly session: ClusterSession;
  /** The actions that the scheduler had planned before any simulated change. */
  readonly pending: readonly SimulatedAction[];
  /** The state after the pending actions, and before any simulated change. */
  readonly initial: ShadowState;
  /** Returns the current state. */
  readonly now: () => ShadowState;
  /** For each simulated change, in order: the actions that it caused. */
  readonly transitions: readonly (readonly SimulatedAction[])[];
  /** The commands that would have changed a node. They were recorded and not run. */
  readonly skippedCommands: readonly SkippedCommand[];
  /** Simulates that the agents of these resources are installed on each node of the connection that lacks them. */
  readonly installAgents: (ids: readonly string[]) => Promise<void>;
  /** Simulates that a probe finds a new resource running on the node. */
  readonly assumeRunning: (id: string, node: string) => Promise<void>;
  /** The status of those resources, as it was before the dry run. */
  readonly foundRunning: ReadonlyMap<string, ResourceStatus>;
  /** Returns a new shadow cluster in which these nodes are lost. This one is unchanged. */
  readonly withLostNodes: (nodes: readonly string[], isQuorate: boolean) => Promise<ShadowCluster>;
}

/** The time limit for the simulation of one change. */
const simulationTimeoutSeconds = 120;

/**
 * Creates a shadow copy of a cluster. Reuses a recent read of the CIB if there is one.
 *
 * @throws PacemakerError if no node of the quorate partition responds.
 */
export async function createShadowCluster(real: ClusterSession, isMuted: boolean): Promise<ShadowCluster> {
  const { clusterNode, baseline } = await startBaselineSimulation(real);
  return shadowClusterFrom(real, isMuted, clusterNode, await baseline);
}

/** Starts simulating the actions that the cluster has pending. The result is cached for each read of the CIB. */
export async function startBaselineSimulation(
  session: ClusterSession,
): Promise<{ readonly clusterNode: ClusterNode; readonly baseline: Promise<SchedulerResult> }> {
  const observation = await observeShared(session);
  const baseline = session
    .stateOf(PreviewState)
    .baselineFor(observation, () => runScheduler(observation.clusterNode, observation.fullXml));
  return { clusterNode: observation.clusterNode, baseline };
}

/** Creates a shadow cluster that starts from `baseline` and runs its simulations on `clusterNode`. */
function shadowClusterFrom(
  real: ClusterSession,
  isMuted: boolean,
  clusterNode: ClusterNode,
  baseline: SchedulerResult,
): ShadowCluster {
  const copy = new ShadowCib(clusterNode, baseline);
  const open: OpenHost = async (connection, address) => {
    const host = await real.nodes.open(connection, address);
    return {
      ...host,
      exec: async (argv, options = {}) =>
        copy.interceptCommand(host, (await real.nodes.names.get(address)) ?? "", argv, options),
    };
  };
  const session = real.fork(open, { isMuted });
  const foundRunning = new Map<string, ResourceStatus>();
  return {
    session,
    foundRunning,
    assumeRunning: async (id, node) => {
      if (foundRunning.has(id)) return;
      await copy.enqueueChange((text) => withActiveProbe(text, id, node));
      const found = copy.now.status.resources.get(id);
      if (found) foundRunning.set(id, found);
    },
    pending: baseline.actions,
    initial: baseline.state,
    now: () => copy.now,
    transitions: copy.transitions,
    skippedCommands: copy.skippedCommands,
    installAgents: async (ids) => {
      const history = parseOperationHistory(copy.now.text);
      const lacking = ids.flatMap((id) => nodesWithoutAgent(history, id));
      if (lacking.length === 0) return;
      const nodes = await onEachNode(real, ({ node }) => Promise.resolve(lacking.includes(node) ? [node] : []));
      if (nodes.length > 0) await copy.enqueueChange((text) => withoutFailuresOn(text, nodes, ids));
    },
    withLostNodes: async (nodes, isQuorate) =>
      shadowClusterFrom(
        real,
        isMuted,
        clusterNode,
        await runScheduler(clusterNode, markNodesLost(copy.now.text, nodes, isQuorate)),
      ),
  };
}

/** The changing copy of the CIB behind a shadow cluster, and what has been done to it. */
class ShadowCib {
  now: ShadowState;
  readonly transitions: (readonly SimulatedAction[])[] = [];
  readonly skippedCommands: SkippedCommand[] = [];
  private queueTail: Promise<unknown> = Promise.resolve();
  private staged: StagedSimulation | undefined;
  /** Consecutive queued cleanups are merged into one change, because each change simulates the whole cluster. */
  private cleanups: { ids: string[]; done: Promise<ExecResult>; after: Promise<unknown> } | undefined;
  private readonly memo = createMemo();

  constructor(
    private readonly clusterNode: ClusterNode,
    private readonly baseline: SchedulerResult,
  ) {
    this.now = baseline.state;
  }

  /** Handles a command for a node: answers it from the shadow state, records it as skipped, or runs it if it is read-only. */
  async interceptCommand(host: Host, node: string, argv: readonly string[], options: ExecOptions): Promise<ExecResult> {
    const [program = "", firstArgument] = argv;
    const tool = program.split("/").at(-1);
    if (tool === "crm_mon") return ok(this.now.crmMonXml);
    if (tool === "cibadmin" && firstArgument === "--query") return ok(this.now.text);
    if (tool === "cibadmin" && firstArgument === "--patch")
      return this.enqueueChange((text) => text, options.stdin ?? "");
    if (tool === "crmadmin") return ok("in state S_IDLE: ok\n");
    if (tool === "crm_resource" && firstArgument === "--cleanup")
      return this.cleanUp(argv[argv.indexOf("--resource") + 1] ?? "");
    if (options.reads !== true && program !== crmSimulatePath) {
      this.skippedCommands.push({ node, argv });
      return ok();
    }
    // Redirect a query of the live cluster to the shadow CIB.
    if (argv.includes("--live-check"))
      return host.exec(
        argv.map((word) => (word === "--live-check" ? "--xml-pipe" : word)),
        { ...options, stdin: this.now.text },
      );
    // Append the simulation to a staging script, so that the patch that follows needs no second round trip.
    const boundary = newBoundary();
    const script =
      program === "/bin/sh" && usesConfigurationOf(options.stdin, this.now)
        ? extendStagingScript(options.stdin ?? "", stagedSchedulerLines(this.now.text, boundary))
        : undefined;
    if (script !== undefined) return this.execWithSimulation(host, argv, { ...options, stdin: script }, boundary);
    const result = await host.exec(argv, options);
    return tool === "systemctl" && firstArgument === "show"
      ? {
          ...result,
          stdout: rewriteSystemctlShow(result.stdout, node, [
            ...this.memo(this.indexEndedUnits, this.now)(node),
            ...this.skippedCommands,
          ]),
        }
      : result;
  }

  /** Runs a staging script that ends with a simulation. It keeps the simulation, and returns the output before it. */
  private async execWithSimulation(
    host: Host,
    argv: readonly string[],
    options: ExecOptions,
    boundary: string,
  ): Promise<ExecResult> {
    const from = this.now;
    const { timeoutSeconds = 0 } = options;
    const result = await host.exec(argv, { ...options, timeoutSeconds: timeoutSeconds + simulationTimeoutSeconds });
    const boundaryIndex = `${result.stdout}${boundary} `.indexOf(`${boundary} `);
    const [stdout, rest] = [result.stdout.slice(0, boundaryIndex), result.stdout.slice(boundaryIndex)];
    const simulation = parseSchedulerResult(this.clusterNode, rest, boundary);
    this.staged = simulation && { from, stagingOutput: stdout, result: simulation };
    return { ...result, stdout };
  }

  /** Queues a change of the shadow CIB and the scheduler run that follows it. Changes are applied one at a time. */
  enqueueChange(change: (text: string) => string, patch?: string): Promise<ExecResult> {
    const result = this.queueTail.then(async () => {
      const { state, actions, refused } =
        reuseStagedSimulation(this.staged, this.now, patch) ??
        (await runScheduler(this.clusterNode, change(this.now.text), patch));
      if (refused) return refused;
      const scored = withAssumedScores(this.baseline.state, state);
      const promoted = scored === undefined ? undefined : await runScheduler(this.clusterNode, scored);
      this.now = promoted?.state ?? state;
      this.transitions.push([...actions, ...(promoted?.actions ?? [])]);
      return ok();
    });
    this.queueTail = result.catch(() => undefined);
    return result;
  }

  private cleanUp(id: string): Promise<ExecResult> {
    if (!this.cleanups || this.cleanups.after !== this.queueTail) {
      const ids: string[] = [];
      const done = this.enqueueChange((text) => {
        if (this.cleanups?.ids === ids) this.cleanups = undefined;
        return withoutFailures(text, ...ids);
      });
      this.cleanups = { ids, done, after: this.queueTail };
    }
    this.cleanups.ids.push(id);
    return this.cleanups.done;
  }

  /** This is a property, because `memo` tells functions apart by their identity. */
  private readonly indexEndedUnits = ({ status }: ShadowState) => {
    const byNode = new Map(
      status.nodes.map(({ name }) => [name, stopCommandsForEndedUnits(this.baseline.state.status, status, name)]),
    );
    return (node: string): SkippedCommand[] => byNode.get(node) ?? [];
  };
}

const ok = (stdout = ""): ExecResult => ({ code: 0, stdout, stderr: "" });

/** The simulation of the most recently staged change, which the staging script computed in advance. */
interface StagedSimulation {
  readonly from: ShadowState;
  /** The output of the staging script, including the CIB diff. */
  readonly stagingOutput: string;
  readonly result: SchedulerResult;
}

/**
 * Returns the simulation that was computed in advance, if `patch` is the staged change and the state has not changed
 * since.
 */
function reuseStagedSimulation(
  staged: StagedSimulation | undefined,
  now: ShadowState,
  patch: string | undefined,
): SchedulerResult | undefined {
  if (!staged || staged.from !== now || patch === undefined) return undefined;
  const changes = /<\/version>([^]*)<\/diff>/.exec(patch)?.[1];
  const stagedChanges = /<diff\b[^>]*>([^]*)<\/diff>/.exec(staged.stagingOutput)?.[1];
  return changes !== undefined && changes === stagedChanges ? staged.result : undefined;
}

/** Whether a staging script contains the configuration of this state. */
const usesConfigurationOf = (script = "", { text }: ShadowState): boolean =>
  script !== "" && script.includes(`${splitStatusSection(text)[0]}<status/>`);

const newBoundary = (): string => `shadow-${randomBytes(12).toString("hex")}`;

/** Applies an optional patch to a copy of the CIB on a node, and simulates transitions until the scheduler is idle. */
async function runScheduler(clusterNode: ClusterNode, text: string, patch?: string): Promise<SchedulerResult> {
  const boundary = newBoundary();
  const { stdout, stderr } = await clusterNode.host.exec(["/bin/sh", "-s"], {
    stdin: buildSchedulerScript(text, patch, boundary),
    timeoutSeconds: simulationTimeoutSeconds,
    reads: true,
  });
  const result = parseSchedulerResult(clusterNode, stdout, boundary);
  if (!result)
    throw new PacemakerError(
      "cluster",
      `the cluster's actions could not be simulated on ${clusterNode.node}: the script ended early and printed\n` +
        `${quoteOutput(clusterNode.host, `${stdout}${stderr}`)}\nNothing was changed.`,
      clusterNode.host.address,
    );
  return result;
}

/** Parses the output of a scheduler script. Returns undefined if the script ended early. */
function parseSchedulerResult(clusterNode: ClusterNode, stdout: string, boundary: string): SchedulerResult | undefined {
  const output = parseSchedulerOutput(stdout, boundary);
  if (!output) return undefined;
  const state: ShadowState = {
    text: dropOrphanHistory(output.cib),
    status: parseToolOutput(clusterNode, "crm_mon", output.mon, parseStatus),
    crmMonXml: output.mon,
  };
  return {
    state,
    actions: output.simulations.flatMap((xml) =>
      parseToolOutput(clusterNode, "crm_simulate", xml, parseSimulatedActions),
    ),
    ...(output.refused ? { refused: output.refused } : {}),
  };
}
