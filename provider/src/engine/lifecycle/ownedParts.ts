/** Finds what a resource has in the cluster, and which stack owns each part. See pacemaker/marks/owner.ts. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { Inputs, Properties } from "../manifest/inputs";
import { describeResource } from "../manifest/manifest";
import type { Part } from "../manifest/typeFacts";
import { namedMark, objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { stagedMark } from "../../pacemaker/model/markNames";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "./resourceType";

/** A part that another stack has created. */
export interface ForeignPart extends Part {
  readonly owner: string;
}

export function partsOf(type: ResourceType, cib: Cib, inputs: Inputs): readonly Part[] {
  const name = inputs.resourceId;
  if (type.declaredSettings) return type.declaredSettings(cib, inputs);
  if (type.outsideCib) return [{ name, mark: namedMark(type.name, name), exists: true }];
  const id = type.markedId?.(inputs) ?? name;
  return [{ name, mark: objectMark(id), exists: cib.ids.has(id) }];
}

/** Returns the resources in a group or a clone that the program declares too. It may also list those of other stacks. */
export function declaredContents({ program }: ClusterSession, type: ResourceType, cib: Cib, inputs: Inputs): Part[] {
  return describeResource(type, inputs)
    .contents.filter((id) => program.isDeclared(id) && cib.ids.has(id))
    .map((id) => ({ name: id, mark: objectMark(id), exists: true }));
}

/** Returns the stopped resources that the create or update of this one would start. */
export function waitingResources(cib: Cib, { resourceId }: Inputs): Part[] {
  return [...cib.primitives.values()]
    .filter(({ meta }) => meta[stagedMark] === resourceId)
    .map(({ id }) => ({ name: id, mark: objectMark(id), exists: true }));
}

/**
 * Returns the names under which this stack may have marked a resource: its present one, and the one in the state. They
 * differ after `pulumi stack rename` and `pulumi state move`. The list is empty outside of a stack, and for a `Cluster`,
 * which has marks of its own on the nodes.
 */
export function stackNames({ deployment }: ClusterSession, type: ResourceType, state: Properties = {}): string[] {
  return type.ownsConnection ? [] : [deployment.stack, state.__stack].filter((name) => typeof name === "string");
}

/** Returns the field of the state that records the stack's name. */
export function stackField({ deployment: { stack } }: ClusterSession, type: ResourceType): { __stack?: string } {
  return type.ownsConnection || stack === undefined ? {} : { __stack: stack };
}

/** Returns the parts whose mark has none of the names. */
export function foreignAmong(cib: Cib, parts: readonly Part[], names: readonly string[]): ForeignPart[] {
  return parts.flatMap((part) => {
    const owner = ownerOf(cib, part.mark);
    return owner === undefined || names.includes(owner) ? [] : [{ ...part, owner }];
  });
}

/** Returns the CIB with the marks. Files can be managed while Pacemaker is stopped, and the result is undefined then. */
export async function readMarkedCib(session: ClusterSession, type: ResourceType): Promise<Cib | undefined> {
  const read = observeShared(session).then(({ cib }) => cib);
  return type.outsideCib ? read.catch(() => undefined) : read;
}
