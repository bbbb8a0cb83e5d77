/** One connection to one cluster, with everything that this run knows about that cluster. */
import { CibCache, type Snapshot } from "../cluster/cibCache";
import type { NodeSet, OpenHost } from "../cluster/nodes/nodeSet";
import type { AddressSurvey } from "../cluster/preflight/reservedAddresses";
import { SessionTransactions, TransactionQueue } from "../cluster/transaction/queue";
import type { Connection } from "../common/connection";
import { PromiseCache } from "../common/promiseCache";
import { Reporter } from "../common/reporter";
import { KnownProgram } from "../manifest/knownProgram";
import type { AgentValidation } from "../model/agent";
import type { AgentMetadata } from "../model/metadata";
import type { CachedNetworkState } from "../cluster/await/serviceCheck";
import type { PulumiHost } from "../pulumi/host";
import type { Deployment } from "./deployment";
import { EarlierIntake } from "./earlierIntake";
import { RunJournal } from "./journal/runJournal";
import { PreviewState } from "./previewState";

/** The state that all sessions to the same nodes share, whatever their credentials. */
export interface SharedClusterState {
  readonly queue: TransactionQueue;
  /** The last CIB that each session has read. A write through any session invalidates all of them. */
  readonly snapshots: Map<CibCache, Snapshot>;
  readonly earlierIntake: EarlierIntake;
}

/** Most functions that read or change a cluster take a session as their first parameter. */
export class ClusterSession {
  readonly connection: Connection;
  readonly pulumi: PulumiHost;
  readonly cibCache: CibCache;
  readonly queue: TransactionQueue;
  readonly earlierIntake: EarlierIntake;
  readonly transactions = new SessionTransactions();
  readonly program: KnownProgram;
  readonly journal = new RunJournal();
  readonly preview = new PreviewState();
  /** Whether the session works on a copy of the CIB, for a dry run. Nothing else changes that copy. */
  readonly isShadow: boolean;

  /** Answers of the nodes, which several resources would otherwise ask for again. */
  readonly nodeCache = {
    /** By node, agent and options: the result of the agent's `validate-all` action. */
    agentValidations: new PromiseCache<AgentValidation | undefined>(),
    /** By node and agent. */
    agentMetadata: new PromiseCache<AgentMetadata | undefined>(),
    /** By node: the cluster properties that its Pacemaker knows. */
    clusterOptions: new PromiseCache<AgentMetadata>(),
    /** By node: its addresses and listening sockets, with the time at which they were read. */
    networkState: new Map<string, CachedNetworkState>(),
    /** The addresses that machines need. It has one entry. */
    addressSurvey: new PromiseCache<AddressSurvey>(),
    /** The floating addresses that the CIB has had in this run, by `placeKey`. A replacement removes one for a while. */
    floatingAddresses: new Set<string>(),
  };

  /** @param original for a shadow session, the session of the real cluster */
  constructor(
    readonly deployment: Deployment,
    readonly nodes: NodeSet,
    shared: SharedClusterState,
    readonly reporter: Reporter,
    original?: ClusterSession,
  ) {
    this.connection = nodes.connection;
    this.pulumi = deployment.pulumi;
    this.cibCache = new CibCache(shared.snapshots);
    this.queue = shared.queue;
    this.earlierIntake = shared.earlierIntake;
    this.program = new KnownProgram(original?.program);
    this.isShadow = original !== undefined;
  }

  /** Returns this session with a muted reporter, for a query whose warnings would mislead. */
  withoutMessages(): ClusterSession {
    return Object.assign(Object.create(this) as ClusterSession, { reporter: new Reporter() });
  }

  /**
   * Creates a shadow session for a dry run. It has its own journal, queue and caches.
   *
   * @param open opens hosts whose commands are redirected to the copy of the CIB
   */
  fork(open: OpenHost, { isMuted }: { isMuted: boolean }): ClusterSession {
    return new ClusterSession(
      this.deployment,
      this.nodes.withTransport(open),
      { queue: new TransactionQueue(), snapshots: new Map(), earlierIntake: new EarlierIntake() },
      new Reporter(isMuted ? undefined : this.deployment.log),
      this,
    );
  }
}
