/** Answers of the nodes, which several resources would otherwise ask for again. */
import { PromiseCache } from "../../common/promises";
import type { AgentValidation } from "../model/agent";
import type { AgentMetadata } from "../model/metadata";
import type { NodeAddress } from "../model/network";
import type { NodeNetwork, ReservedAddress } from "../model/reservedAddresses";
import type { FenceAgent } from "../model/fenceAgent";

export interface NetworkState {
  readonly addresses: readonly NodeAddress[];
  /** The contents of /proc/net/tcp and /proc/net/tcp6. */
  readonly socketTables: string;
}

export interface CachedNetworkState {
  /** When the read began, in milliseconds since the epoch. */
  readonly readAt: number;
  /** The result of the read, which is undefined if the node could not be inspected. */
  readonly state: Promise<NetworkState | undefined>;
}

export interface AddressSurvey {
  /** By node, or by host if its Pacemaker does not run. */
  readonly networks: ReadonlyMap<string, NodeNetwork>;
  readonly reserved: readonly ReservedAddress[];
  /** What could not be found out, each with the reason. */
  readonly unknown: readonly string[];
}

export class NodeCache {
  /** By node, agent and options: the result of the agent's `validate-all` action. */
  readonly agentValidations = new PromiseCache<AgentValidation | undefined>();
  /** By node and agent. */
  readonly agentMetadata = new PromiseCache<AgentMetadata | undefined>();
  /** By agent. */
  readonly fenceAgents = new PromiseCache<FenceAgent | undefined>();
  /** By node: the cluster properties that its Pacemaker knows. */
  readonly clusterOptions = new PromiseCache<AgentMetadata>();
  /** By node: its addresses and listening sockets, with the time at which they were read. */
  readonly networkState = new Map<string, CachedNetworkState>();
  /** The addresses that machines need. It has one entry. */
  readonly addressSurvey = new PromiseCache<AddressSurvey>();
  /** By address and interface: the answer that lists, by address, the other machines that have it. */
  readonly addressClaims = new Map<string, Promise<Readonly<Record<string, readonly string[]>>>>();
  /** The floating addresses that the CIB has had in this run, by `placeKey`. A replacement removes one for a while. */
  readonly floatingAddresses = new Set<string>();
}
