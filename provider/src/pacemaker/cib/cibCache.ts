/** What a session remembers of the CIB and the cluster status between reads. The readers beside this file fill it. */
import type { SchedulerSnapshot } from "../model/simulatedActions";
import type { ClusterStatus } from "../model/status";
import type { Observation } from "./observation";
import { SharedRead } from "./sharedRead";
import type { Cib } from "../model/cib";

export interface Snapshot {
  readonly observation: Promise<Observation>;
  /** Set when the read has ended: its time, and the length of the CIB in characters. */
  read?: { readonly at: number; readonly size: number };
}

export class CibCache {
  /** The last status that was read. Unlike the snapshot, it is kept after a write. */
  lastStatus?: ClusterStatus;
  /** The last CIB that was read, which is kept in the same way. */
  lastCib?: Cib;
  /** The last known DC. It rarely changes, so its CIB can be requested before the status confirms it. */
  lastDc?: string;

  /** How often this session has changed the CIB, or may have. */
  pushCount = 0;
  /** Callbacks for the next push. */
  readonly pushWaiters: (() => void)[] = [];

  readonly statusReads = new SharedRead<ClusterStatus>();
  readonly scheduledActionReads = new SharedRead<SchedulerSnapshot>();
  readonly idleReads = new SharedRead<boolean>();
  /** By observation: the actions that the scheduler plans for it. */
  readonly scheduledActions = new WeakMap<Observation, Promise<SchedulerSnapshot>>();

  /** @param snapshots shared with the caches of all other sessions to the same nodes */
  constructor(private readonly snapshots: Map<CibCache, Snapshot>) {}

  get snapshot(): Snapshot | undefined {
    return this.snapshots.get(this);
  }

  set snapshot(snapshot: Snapshot | undefined) {
    if (snapshot) this.snapshots.set(this, snapshot);
    else this.snapshots.delete(this);
  }

  /** Drops the snapshots of all sessions to these nodes, so that the next observation reads the CIB again. */
  invalidate(): void {
    this.snapshots.clear();
  }

  recordPush(): void {
    this.invalidate();
    this.pushCount += 1;
    for (const notify of this.pushWaiters.splice(0)) notify();
  }
}
