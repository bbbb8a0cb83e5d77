/** The state that the code in preview/ keeps for one cluster session. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { Finding } from "../../common/finding";
import type { PendingChange } from "./pendingChange";
import type { SchedulerResult } from "./shadow/state";

type WarmUp = "connections" | "dry run";

export class PreviewState {
  /** The single changes that wait for the next simulation, and the promise that it has been reported. */
  private nextBatch?: { readonly changes: PendingChange[]; readonly done: Promise<void> };
  private lastSimulation?: Promise<void>;
  private simulationMs = 0;
  private readonly startedWarmUps = new Set<WarmUp>();
  private readonly baselines = new WeakMap<Observation, Promise<SchedulerResult>>();
  private findings?: Promise<readonly Finding[]>;

  /**
   * Adds a single change to the next simulation, and waits for that. Only one simulation runs at a time.
   *
   * @param simulate is called with all changes of the batch, if this change is its first
   */
  simulateInBatch(
    change: PendingChange,
    simulate: (changes: readonly PendingChange[]) => Promise<void>,
  ): Promise<void> {
    if (this.nextBatch) {
      this.nextBatch.changes.push(change);
      return this.nextBatch.done;
    }
    const changes = [change];
    const previousSimulation = this.lastSimulation;
    const done = nextTurn().then(async () => {
      await previousSimulation;
      delete this.nextBatch;
      await simulate(changes);
    });
    this.nextBatch = { changes, done };
    this.lastSimulation = done;
    return done;
  }

  /** Returns the time that simulations of single changes have taken so far. */
  totalSimulationMs(): number {
    return this.simulationMs;
  }

  recordSimulationTime(milliseconds: number): void {
    this.simulationMs += milliseconds;
  }

  /** Returns true only for the first caller, who is then to start that work ahead of time. */
  claimWarmUp(work: WarmUp): boolean {
    if (this.startedWarmUps.has(work)) return false;
    this.startedWarmUps.add(work);
    return true;
  }

  /**
   * Returns the state that the observed cluster reaches without any change. Every dry run starts from it, so it is
   * simulated only once, unless that fails.
   */
  baselineFor(observation: Observation, simulate: () => Promise<SchedulerResult>): Promise<SchedulerResult> {
    const baseline = this.baselines.get(observation) ?? simulate();
    this.baselines.set(observation, baseline);
    baseline.catch(() => this.baselines.delete(observation));
    return baseline;
  }

  /** Returns the lint findings of the cluster, which are computed once for all resources. */
  lintFindings(lint: () => Promise<readonly Finding[]>): Promise<readonly Finding[]> {
    return (this.findings ??= lint());
  }
}
