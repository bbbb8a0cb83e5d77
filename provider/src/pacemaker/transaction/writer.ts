/** The state of `transact`: the pending changes and the conditions that they wait for. */
import { KeyedMutex } from "../../common/promises";
import type { ClusterReader, Observation } from "../cib/cibReader";
import type { BatchSlot, Plan, ChangeOptions, PreCommitResult } from "./plan";

/** What it takes to change the CIB. Only changes that are submitted with the same object share a transaction. */
export interface ClusterWriter extends ClusterReader {
  readonly queue: TransactionQueue;
  readonly transactions: SessionTransactions;
  readonly pcsRunner: PcsRunner;
  readonly journal: TransactionJournal;
}

/**
 * The helper process that runs pcs on a node (runner.py). The lock is keyed by host, because two scripts at the same time
 * would start the helper twice.
 */
export interface PcsRunner {
  readonly id: string;
  readonly lock: KeyedMutex;
}

/** The part of the run's journal that transactions use. session/journal describes the methods. */
interface TransactionJournal {
  readonly created: {
    record(change: CreatingChange): void;
    claimLost(missingIds: readonly string[]): CreatingChange[];
  };
  readonly checks: { resourcesStoredOn(nodes: readonly string[]): string[] };
}

/** A submitted change, with the callbacks that settle the promise returned by `transact`. */
export interface Change extends ChangeOptions {
  readonly session: ClusterWriter;
  /** A description of the change for error messages, such as "delete smtp_ip". */
  readonly what: string;
  readonly plan: Plan;
  readonly resolve: (observation: Observation) => void;
  readonly reject: (error: unknown) => void;
  /** The promise of the pre-commit hook, once it has started. `hookResult` is set when it has finished. */
  hookRun?: Promise<PreCommitResult>;
  hookResult?: PreCommitResult;
  /** Set once the change no longer waits for the objects in `needs`. */
  needsAreMet?: true;
  /** The observation that preceded a push of this change whose outcome is unknown. */
  sentAfter?: Observation;
}

/** A change that creates a CIB object. */
export interface CreatingChange extends Change {
  readonly makes: string;
}

/** The changes that wait for one cluster. All sessions to the same nodes share a queue, so their pushes do not collide. */
export class TransactionQueue {
  /** The changes that wait for the running transaction. Undefined while no transaction is running. */
  pending?: Change[];
  /** Callbacks for the next change that joins `pending`. */
  readonly arrivalWaiters: (() => void)[] = [];
  /** Changes that are still being prepared, and for which the next transaction waits briefly. */
  readonly reservedSlots = new Set<BatchSlot>();
  readonly window = new BatchWindow();
  /** Serializes work that spans several transactions, such as file rollouts. */
  readonly locks = new KeyedMutex();
}

/** The pace at which Pulumi sends changes. batchWindow.ts uses it to decide how long a transaction waits for more. */
export class BatchWindow {
  /** By change key: the time at which Pulumi checked a resource whose change has not started yet. */
  readonly expected = new Map<string, number>();
  /** The time of the latest check. */
  lastExpectedAt = 0;
  /** The time at which the latest change started. */
  lastStartedAt = 0;
  /** How many changes have started in quick succession. */
  consecutive = 0;
  /** How many callers are waiting for more changes. */
  waiting = 0;
  /** How many changes have started since the window last closed. */
  inFlight = 0;
  /** The number of changes that Pulumi runs at once (`--parallel`), as far as it has been observed. */
  maxInFlight = Infinity;
}

/** The transaction state of one session. */
export class SessionTransactions {
  /** Whether the session has submitted a change, which proves that this run is not a preview. */
  hasBegun = false;
  /** Changes that wait until another change creates the objects that they need. */
  readonly blocked = new Set<Change>();
  /** By group: the members whose preflight check or change was refused. */
  readonly refusedMembers = new Map<string, Set<string>>();
  /** By group: the preflight checks of its members that are still running. */
  readonly memberChecks = new Map<string, Set<Promise<unknown>>>();
  /** The comma-separated nodes that were offline at the last transaction. A warning is logged when the list changes. */
  offlineNodes?: string;
  private warmUp?: Promise<void>;

  /** Calls `start` the first time, and returns its promise every time. */
  warmUpOnce(start: () => Promise<void>): Promise<void> {
    return (this.warmUp ??= start());
  }
}
