/** The owner of all state of one run. There is no module-level state beside it. */
import { randomBytes } from "node:crypto";
import { TransactionQueue } from "../../pacemaker/transaction/writer";
import { NodeSet } from "../../pacemaker/nodes/nodeSet";
import { routeName, pendingMembership, type Connection } from "../../common/connection";
import { KeyedMutex } from "../../common/promises";
import { MessageLog, Reporter, type MessageSink } from "../../common/reporter";
import type { ResourceTypes } from "./resourceType";
import type { CheckFailure } from "./schema";
import { ManifestDecoder } from "../manifest/codec";
import type { Engine } from "../pulumi/engine";
import { PulumiHost } from "../pulumi/host";
import type { Transport } from "../../ssh/pool";
import { ChangedResources } from "./changedResources";
import { CheckedResources } from "./checkedResources";
import { ClusterSession, type SharedClusterState, type SessionOwner } from "../session/clusterSession";
import { ObjectOwners } from "./objectOwners";
import { SecretSet } from "../../common/secretSet";
import type { SecretPaths } from "./stateSecrets";
import type { Service } from "./service";

export interface DeploymentOptions {
  readonly transport: Transport;
  readonly resourceTypes: ResourceTypes;
  /** It is read only when it is needed, so that a getter can load it. */
  readonly service: Service;
  /** Undefined outside of a provider process. */
  readonly engine?: Engine | undefined;
  /** Receives the messages for the user. The default is the engine's log, or else stderr. */
  readonly sink?: MessageSink | undefined;
}

/**
 * One run of Pulumi or of a CLI command. Pulumi starts a provider process for the preview and another one for the
 * update, and each has one deployment. A test creates one for each `pulumi up` that it simulates.
 */
export class Deployment implements SessionOwner {
  readonly transport: Transport;
  readonly resourceTypes: ResourceTypes;
  readonly pulumi: PulumiHost;
  readonly log: MessageLog;
  readonly manifestDecoder = new ManifestDecoder();

  /** The secrets of the inputs, the states and the CIBs that this run has seen. See common/toolOutput.ts. */
  readonly secrets = new SecretSet();
  /** By type and id: the secret inputs of each checked resource, which its state will record. */
  readonly secretPaths = new Map<string, SecretPaths>();

  /** The stack of this run, as PROJECT/STACK. Undefined until a URN has revealed it, and in a command without a stack. */
  stack: string | undefined;

  readonly owners = new ObjectOwners();
  readonly checkedResources = new CheckedResources();
  readonly changedResources = new ChangedResources();
  /** By the URN of a component: why its create is refused. See engine/handlers/wholeComponent.ts. */
  readonly componentFailures = new Map<string, Promise<CheckFailure[]>>();

  readonly pcsRunner = { id: randomBytes(12).toString("hex"), lock: new KeyedMutex() };

  private readonly sessions = new Map<string, ClusterSession>();
  /** The sessions for which Pulumi has checked a resource, and which therefore have the program's current connection. */
  private readonly checkedSessions = new Set<ClusterSession>();
  private readonly sharedStates = new Map<string, SharedClusterState>();

  constructor(private readonly options: DeploymentOptions) {
    const { transport } = options;
    this.transport = {
      ...transport,
      openHost: async (connection, address) => ({
        ...(await transport.openHost(connection, address)),
        secrets: this.secrets,
      }),
    };
    this.resourceTypes = options.resourceTypes;
    this.pulumi = new PulumiHost(options.engine);
    this.log = new MessageLog(options.sink ?? options.engine?.log);
  }

  get service(): Service {
    return this.options.service;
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
        this.sharedState(routeName(connection)),
        new Reporter(this.log),
      );
    this.sessions.set(identity, session);
    return session;
  }

  /** Takes the name of the stack from the URN of one of its resources. */
  recordStackOf(urn: string | undefined): void {
    const [, stack, project] = /^urn:pulumi:([^:]+)::([^:]+)::/.exec(urn ?? "") ?? [];
    if (project !== undefined) this.stack = `${project}/${stack}`;
  }

  /** Records that Pulumi has checked a resource with this session's connection. */
  recordCheckedSession(session: ClusterSession): void {
    this.checkedSessions.add(session);
  }

  isCheckedSession(session: ClusterSession): boolean {
    return this.checkedSessions.has(session);
  }

  /** Returns the sessions of the resources that Pulumi has checked so far. */
  programSessions(): ClusterSession[] {
    // The input of a Cluster lacks the host keys that the Cluster has recorded.
    return [...this.checkedSessions].filter(({ connection }) => connection.membershipId !== pendingMembership);
  }

  /** Returns a deployment that acts as a preview of this run. It shares only the transport, and reports nothing. */
  scratchPreview(): Deployment {
    const { engine } = this.pulumi;
    return new Deployment({
      transport: { ...this.transport, readInSessions: () => undefined },
      resourceTypes: this.resourceTypes,
      service: this.service,
      engine: engine && { ...engine, isUpdating: () => false },
      sink: () => Promise.resolve(),
    });
  }

  private sharedState(key: string): SharedClusterState {
    const state = this.sharedStates.get(key) ?? {
      queue: new TransactionQueue(),
      snapshots: new Map(),
      states: new Map(),
    };
    this.sharedStates.set(key, state);
    return state;
  }
}
