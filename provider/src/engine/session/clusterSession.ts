/** One connection to one cluster, with everything that this run knows about that cluster. */
import { CibCache, type Snapshot } from "../../pacemaker/cib/cibReader";
import { NodeCache } from "../../pacemaker/cib/nodeCache";
import type { NodeSet, OpenHost } from "../../pacemaker/nodes/nodeSet";
import {
  SessionTransactions,
  TransactionQueue,
  type ClusterWriter,
  type PcsRunner,
} from "../../pacemaker/transaction/writer";
import type { Connection } from "../../common/connection";
import { Reporter, type MessageLog } from "../../common/reporter";
import type { SecretSet } from "../../common/secretSet";
import { KnownProgram } from "../manifest/knownProgram";
import type { PulumiHost } from "../pulumi/host";
import type { Transport } from "../../ssh/pool";
import { RunJournal } from "./journal/runJournal";
import type { Service } from "../lifecycle/service";

/** By class: its one instance. */
type States = Map<new () => object, object>;

/** The state that all sessions to the same nodes share, whatever their credentials. */
export interface SharedClusterState {
  readonly queue: TransactionQueue;
  /** The last CIB that each session has read. A write through any session invalidates all of them. */
  readonly snapshots: Map<CibCache, Snapshot>;
  readonly states: States;
}

/** What the sessions of one run share. The `Deployment` of engine/lifecycle/deployment.ts provides it. */
export interface SessionOwner {
  readonly transport: Transport;
  readonly service: Service;
  readonly pulumi: PulumiHost;
  readonly log: MessageLog;
  readonly secrets: SecretSet;
  /** By `changeKey`: the paths of the inputs that the program passes as secrets. */
  readonly secretPaths: ReadonlyMap<string, readonly (readonly string[])[]>;
  readonly pcsRunner: PcsRunner;
  /** The stack of this run, as PROJECT/STACK, once it is known. */
  readonly stack: string | undefined;
  recordStackOf(urn: string | undefined): void;
  session(connection: Connection): ClusterSession;
  isCheckedSession(session: ClusterSession): boolean;
}

/**
 * Most functions that read or change a cluster take a session as their first parameter. Those that need neither the
 * program nor the journal take it as a `NodeClient`, a `ClusterReader` or a `ClusterWriter`.
 */
export class ClusterSession implements ClusterWriter {
  readonly connection: Connection;
  readonly pulumi: PulumiHost;
  readonly secrets: SecretSet;
  readonly cibCache: CibCache;
  readonly nodeCache = new NodeCache();
  readonly queue: TransactionQueue;
  readonly pcsRunner: PcsRunner;
  readonly transactions = new SessionTransactions();
  readonly program: KnownProgram;
  readonly journal = new RunJournal();
  /** Whether the session works on a copy of the CIB, for a dry run. Nothing else changes that copy. */
  readonly isShadow: boolean;
  /** Whether one dry run of the whole program will follow, so that single changes need no preview of their own. */
  previewsWholeProgram = false;
  private readonly states: States = new Map();

  /** @param original for a shadow session, the session of the real cluster */
  constructor(
    readonly deployment: SessionOwner,
    readonly nodes: NodeSet,
    private readonly shared: SharedClusterState,
    readonly reporter: Reporter,
    original?: ClusterSession,
  ) {
    this.connection = nodes.connection;
    this.pulumi = deployment.pulumi;
    this.secrets = deployment.secrets;
    this.cibCache = new CibCache(shared.snapshots);
    this.queue = shared.queue;
    this.pcsRunner = deployment.pcsRunner;
    this.program = new KnownProgram(original?.program);
    this.isShadow = original !== undefined;
  }

  /** Returns this session's one instance of a class in which a higher layer keeps its state. */
  stateOf<State extends object>(kind: new () => State, states = this.states): State {
    if (!states.has(kind)) states.set(kind, new kind());
    return states.get(kind) as State;
  }

  /** Like `stateOf`, for an instance that all sessions to the same nodes share. */
  sharedStateOf<State extends object>(kind: new () => State): State {
    return this.stateOf(kind, this.shared.states);
  }

  get service(): Service {
    return this.deployment.service;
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
      { queue: new TransactionQueue(), snapshots: new Map(), states: new Map() },
      new Reporter(isMuted ? undefined : this.deployment.log),
      this,
    );
  }
}
