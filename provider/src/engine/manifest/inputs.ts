/** The inputs and the state of a resource, for code that does not know the resource's type. */
import type { Connection } from "../../common/connection";
import type { ClusterRef } from "../../pacemaker/model/identity";

/** A property bag as Pulumi passes it. */
export type Properties = Record<string, unknown>;

/** The inputs that every resource type has. */
export interface CommonInputs {
  connection: Connection;
  resourceId: string;
  /** Whether to undo a change after which the resource does not become ready. */
  rollback?: boolean;
}

/** The inputs, or the state, of a resource of any type. */
export type Inputs = CommonInputs & ClusterRef & Properties;

export const isProperties = (value: unknown): value is Properties =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * Returns the connection, or undefined if a text stands in for it or for its list of hosts. Pulumi puts such a text in
 * the place of an unknown value, and in a printed plan also in that of a secret. Single fields may still be hidden.
 */
export function connectionOf({ connection }: Properties): Connection | undefined {
  const hasHosts = (value: unknown): value is Connection => isProperties(value) && Array.isArray(value.hosts);
  return hasHosts(connection) ? connection : undefined;
}
