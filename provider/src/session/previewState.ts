/** The state that the code in preview/ keeps for one cluster session. */
import type { Observation } from "../cluster/cibReader";
import type { Finding } from "../lint";
import type { PendingChange } from "../preview/changePreview";
import type { GateBatch } from "../preview/disruption/preApplyGate";
import type { SchedulerResult } from "../preview/shadow/cluster";

export class PreviewState {
  /** Whether one dry run of the whole program will follow, so that single changes need no preview of their own. */
  coversWholeProgram = false;

  /** The single changes that wait for the next simulation, and the promise that it has been reported. */
  nextBatch?: { readonly changes: PendingChange[]; readonly done: Promise<void> };
  /** The latest simulation of single changes. Only one runs at a time. */
  lastSimulation?: Promise<void>;
  /** The time that simulations of single changes have taken so far. */
  simulationMs = 0;

  /** The changes that wait for the next `maxDisruption` check, which covers them together. */
  gateBatch?: GateBatch;

  /** Whether the connections to all nodes were opened ahead of time. */
  hasOpenedConnections = false;
  /** Whether the first steps of the dry run were started ahead of time. */
  hasWarmedUpDryRun = false;
  /** By observation: the state that the cluster reaches without any change. Every dry run starts from it. */
  readonly baselines = new WeakMap<Observation, Promise<SchedulerResult>>();

  /** The lint findings of the cluster, which are computed once for all resources. */
  lintFindings?: Promise<readonly Finding[]>;
}
