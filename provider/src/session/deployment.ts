/** The owner of all state of one run. There is no module-level state beside it. */
import { randomBytes } from "node:crypto";
import { TransactionQueue } from "../cluster/transaction/queue";
import { clusterKey, NodeSet } from "../cluster/nodes/nodeSet";
import type { Connection } from "../common/connection";
import { KeyedMutex } from "../common/keyedMutex";
import { MessageLog, Reporter, type MessageSink } from "../common/reporter";
import type { ResourceTypes } from "../lifecycle/resourceType";
import type { Owner } from "../lifecycle/renames";
import { ManifestDecoder } from "../manifest/codec";
import type { CheckedResource } from "../preview/programPreview";
import type { Engine } from "../pulumi/engine";
import { PulumiHost } from "../pulumi/host";
import type { Pool } from "../ssh/pool";
import { ClusterSession, type SharedClusterState } from "./clusterSession";

/** How a deployment reaches the nodes: an SSH connection pool, or a fake in tests. */
export type Transport = Pick<Pool, "openHost" | "presentedKey" | "readInSessions">;

export interface DeploymentOptions {
  readonly transport: Transport;
  readonly resourceTypes: ResourceTypes;
  /** Undefined outside of a provider process. */
  readonly engine?: Engine | undefined;
  /** Receives the messages for the user. The default is the engine's log, or else stderr. */
  readonly sink?: MessageSink | undefined;
}

/**
 * One run of Pulumi or of a CLI command. Pulumi starts a provider process for the preview and another one for the
 * update, and each has one deployment. A test creates one for each `pulumi up` that it simulates.
 */
export class Deployment {
  readonly transport: Transport;
  readonly resourceTypes: ResourceTypes;
  readonly pulumi: PulumiHost;
  readonly log: MessageLog;
  readonly manifestDecoder = new ManifestDecoder();

  /** By object key: the resources of the program that own a CIB object, one for each cluster. See lifecycle/renames.ts. */
  readonly owners = new Map<string, readonly Owner[]>();
  /** The sessions for which Pulumi has checked a resource, and which therefore have the program's current connection. */
  readonly checkedSessions = new Set<ClusterSession>();
  /** By type and display name: the resources that Pulumi has checked, for the preview of the whole program. */
  readonly checkedResources = new Map<string, CheckedResource>();
  /** How many resources the program declares. The program sends this only in a preview; otherwise it is 0. */
  expectedResourceCount = 0;

  /**
   * The helper process that runs pcs on a node (cluster/transaction/runner.py). The lock is keyed by host, because two
   * scripts at the same time would start the helper twice.
   */
  readonly pcsRunner = { id: randomBytes(12).toString("hex"), lock: new KeyedMutex() };

  private readonly sessions = new Map<string, ClusterSession>();
  private readonly sharedStates = new Map<string, SharedClusterState>();

  constructor(options: DeploymentOptions) {
    this.transport = options.transport;
    this.resourceTypes = options.resourceTypes;
    this.pulumi = new PulumiHost(options.engine);
    this.log = new MessageLog(options.sink ?? options.engine?.log);
  }

  /** Returns the session for a connection. Equal connections, credentials included, share one. Nothing is contacted yet. */
  session(connection: Connection): ClusterSession {
    // The order of the fields is not the same in every call.
    const identity = JSON.stringify(
      Object.entries(connection ?? {})
        .filter(([, value]) => value !== undefined)
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    );
    const session =
      this.sessions.get(identity) ??
      new ClusterSession(
        this,
        new NodeSet(connection, this.transport.openHost),
        this.sharedState(clusterKey(connection)),
        new Reporter(this.log),
      );
    this.sessions.set(identity, session);
    return session;
  }

  private sharedState(key: string): SharedClusterState {
    const state = this.sharedStates.get(key) ?? { queue: new TransactionQueue(), snapshots: new Map() };
    this.sharedStates.set(key, state);
    return state;
  }
}
