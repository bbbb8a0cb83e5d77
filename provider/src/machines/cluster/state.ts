/** Converts between the state of a Cluster and its declaration and record. Two outputs extend the inputs of the same name. */
import { withHosts } from "../../pacemaker/nodes/reach";
import { pendingMembership, type Connection } from "../../common/connection";
import type { Properties } from "../../engine/manifest/inputs";
import type { ClusterRecord, ClusterSpec, DeclaredNode } from "../formation/plan/spec";

/** What the state has instead of, and in addition to, the inputs. */
interface StoredOutputs extends Omit<ClusterRecord, "membershipId"> {
  /** With the keys pinned, and with `membershipId`. */
  readonly connection: Connection;
  /** The parts of `connection` and `nodes` that the outputs have replaced. */
  readonly declared: {
    readonly hosts: string[];
    readonly hostKeys?: Connection["hostKeys"] | undefined;
    readonly nodes?: DeclaredNode[] | undefined;
  };
}

export function toOutputs({ connection, nodes }: ClusterSpec, { membershipId, ...record }: ClusterRecord): Properties {
  const { hosts, hostKeys } = connection;
  const pinned = withHosts(connection, hosts, (host) => record.trustedKeys[host]?.key);
  return {
    ...record,
    connection: { ...pinned, membershipId: membershipId ?? pendingMembership },
    declared: { hosts, hostKeys, nodes },
  } satisfies StoredOutputs;
}

/** Returns the state with the inputs as they were declared. Stored inputs are returned as they are. */
export function withDeclaredInputs(state: Properties): Properties {
  const { declared, connection } = state as Partial<StoredOutputs>;
  if (!declared || !connection) return state;
  const declaredConnection = { ...connection, hosts: declared.hosts, membershipId: pendingMembership };
  if (declared.hostKeys) declaredConnection.hostKeys = declared.hostKeys;
  else delete declaredConnection.hostKeys;
  return { ...state, connection: declaredConnection, nodes: declared.nodes };
}

/** `check` has validated these inputs, and has filled in `clusterName`. */
export const specOf = (properties: object): ClusterSpec =>
  withDeclaredInputs(properties as Properties) as unknown as ClusterSpec;

/** Returns undefined if the properties are only inputs. */
export function recordOf(state: object | undefined): ClusterRecord | undefined {
  const stored = state as StoredOutputs | undefined;
  if (!stored?.declared) return undefined;
  const { nodes, trustedKeys, isCreated, hasSafeguards, credentials, pendingNodes, attemptedOptions } = stored;
  const { membershipId: id } = stored.connection;
  const membershipId = id === pendingMembership ? undefined : id;
  return { nodes, trustedKeys, isCreated, hasSafeguards, credentials, pendingNodes, attemptedOptions, membershipId };
}
