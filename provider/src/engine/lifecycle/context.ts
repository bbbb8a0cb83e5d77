/** What every verb receives beside Pulumi's properties. */
import { connectionOf, type Inputs, type Properties } from "../manifest/inputs";
import type { ClusterSession } from "../session/clusterSession";
import type { Deployment } from "./deployment";
import type { ResourceType } from "./resourceType";
import { holdsUnknown } from "./schema";

export interface HandlerContext {
  readonly deployment: Deployment;
  readonly type: ResourceType;
  /** Undefined if neither the gRPC request nor `__resource` reveals it. */
  readonly urn: string | undefined;
}

/**
 * Types a property bag that has passed `check`. In a preview, any value in it may still be unknown. The properties of a
 * printed plan must pass `withHiddenAsUnknown` first.
 */
export const asInputs = (properties: Properties): Inputs => properties as Inputs;

/** Returns the session for the resource's connection, or undefined while that connection is unknown. */
export function sessionIfKnown(deployment: Deployment, properties: Properties): ClusterSession | undefined {
  const connection = connectionOf(properties);
  return connection && !holdsUnknown(connection) ? deployment.session(connection) : undefined;
}

/** Identifies a resource's change to the batch window. */
export const changeKey = ({ name }: ResourceType, inputs: Inputs): string => `${name} ${inputs.resourceId}`;

/** Identifies a resource that sets up nodes, in the marks of a Cluster. It is valid as a part of an id in the CIB. */
export const setupKey = ({ name }: ResourceType, inputs: Inputs): string => `${name}-${inputs.resourceId}`;
