/**
 * Checks the node names in the inputs of every kind. Pacemaker ignores a name that it does not know, so a misspelled one would
 * silently take away a ban, a preference or the fencing of a node.
 */
import { whyForbidden } from "../cluster/preflight/preflight";
import { observeShared } from "../cluster/cibReader";
import { PacemakerError } from "../common/errors";
import {
  includesNode,
  isBundleNode,
  nodeNames,
  nodesDefinedBy,
} from "../model/nodeNames";
import { changedInputs, touchesCluster } from "./changedInputs";
import { holdsUnknown } from "./schema";
import type { ClusterSession } from "../session/clusterSession";
import type { Properties, ResourceType } from "./resourceType";
import { primitivesDeclared } from "../manifest/queries";

/** Returns the remote and guest nodes that the program's primitives make, as far as Pulumi has checked these. */
export function declaredNodes({ program }: ClusterSession): string[] {
  return [...primitivesDeclared(program)].flatMap(([id, { agent, meta }]) => {
    const guest = meta["remote-node"];
    return nodesDefinedBy({
      id,
      agent,
      meta:
        typeof guest === "string" && !holdsUnknown(guest)
          ? { "remote-node": guest }
          : {},
    });
  });
}

/**
 * Returns the refusal of a name that is no node of the cluster. A name that the object has already, in the state or in the CIB,
 * gets a warning instead: the node may have been removed since. Inputs that are not known yet do not delay the check of others.
 *
 * @param previous the inputs in the state, empty for a new resource
 */
export async function unknownNodes(
  session: ClusterSession,
  kind: ResourceType,
  inputs: Properties,
  previous: Properties,
): Promise<PacemakerError | undefined> {
  const places = kind.nodeInputs;
  if (!places || holdsUnknown(inputs.resourceId)) return undefined;
  const declared = Object.entries(places.declared(inputs));
  if (declared.every(([, names]) => names.length === 0)) return undefined;
  // An update that changes nothing does not contact the cluster.
  if (
    !touchesCluster(changedInputs(kind, previous, inputs)) &&
    !session.pulumi.isPreviewCommand()
  )
    return undefined;
  const id = String(inputs.resourceId);
  return whyForbidden(session, async () => {
    const { cib, status } = await observeShared(session);
    const nodes = [
      ...new Set([
        ...nodeNames(cib),
        ...status.nodes.map(({ name }) => name),
        ...declaredNodes(session),
      ]),
    ];
    const existing = [
      ...places.configured(cib, inputs),
      ...(previous.resourceId === id
        ? Object.values(places.declared(previous)).flat()
        : []),
    ];
    for (const [input, names] of declared) {
      const unknown = [...new Set(names)].filter(
        (name) => !includesNode(nodes, name) && !isBundleNode(cib, name),
      );
      const added = unknown.filter((name) => !includesNode(existing, name));
      if (added.length > 0)
        throw new PacemakerError(
          "conflict",
          `${id}: the cluster has no node ${added.join(", ")}: it has ${nodes.join(", ")}. Correct ` +
            `${places.labels?.[input] ?? `"${input}"`}. ` +
            `Nothing was changed.`,
        );
      if (unknown.length > 0 && !session.pulumi.previewWasShown())
        session.reporter.warn(
          id,
          `names ${unknown.join(", ")}, but the cluster's nodes are ${nodes.join(", ")}. It stays as it is, and Pacemaker ` +
            `matches no node by that name. Correct the name or remove it.`,
        );
    }
  });
}
