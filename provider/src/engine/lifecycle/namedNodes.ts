/**
 * Checks the node names in the inputs of every resource type. Pacemaker ignores an unknown name, so a misspelled one
 * would silently disable a ban, a preference or the fencing of a node.
 */
import type { Properties } from "../manifest/inputs";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError, refusedChange } from "../../common/errors";
import { includesNode, isBundleNode, nodeNames, nodesDefinedBy } from "../../pacemaker/model/nodeNames";
import { changedInputs, touchesCluster } from "./changedInputs";
import { holdsUnknown } from "./schema";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "./resourceType";
import { primitivesDeclared } from "../manifest/queries";

/**
 * Returns the remote and guest nodes that the program's primitives define. Only primitives that Pulumi has checked so
 * far count.
 */
export function declaredNodes({ program }: ClusterSession): string[] {
  return [...primitivesDeclared(program)].flatMap(([id, { agent, meta }]) => {
    const guest = meta["remote-node"];
    return nodesDefinedBy({
      id,
      agent,
      meta: typeof guest === "string" && !holdsUnknown(guest) ? { "remote-node": guest } : {},
    });
  });
}

/**
 * Returns an error if the inputs name a node that the cluster does not have. A name that is already in the state or in
 * the CIB only gets a warning, because the node may have been removed since. Known inputs are checked even if others
 * are still unknown.
 *
 * @param previous the inputs in the state, empty for a new resource
 */
export async function checkNodeNames(
  session: ClusterSession,
  type: ResourceType,
  inputs: Properties,
  previous: Properties,
): Promise<PacemakerError | undefined> {
  const nodeInputs = type.nodeInputs;
  if (!nodeInputs || holdsUnknown(inputs.resourceId)) return undefined;
  const declared = Object.entries(nodeInputs.declared(inputs));
  if (declared.every(([, names]) => names.length === 0)) return undefined;
  // An update that changes nothing does not contact the cluster.
  if (!touchesCluster(changedInputs(type, previous, inputs)) && !session.pulumi.isPreviewCommand()) return undefined;
  const id = String(inputs.resourceId);
  return findPreflightError(session, async () => {
    const { cib, status } = await observeShared(session);
    const nodes = [...new Set([...nodeNames(cib), ...status.nodes.map(({ name }) => name), ...declaredNodes(session)])];
    const existing = [
      ...nodeInputs.configured(cib, inputs),
      ...(previous.resourceId === id ? Object.values(nodeInputs.declared(previous)).flat() : []),
    ];
    for (const [input, names] of declared) {
      const unknown = [...new Set(names)].filter((name) => !includesNode(nodes, name) && !isBundleNode(cib, name));
      const added = unknown.filter((name) => !includesNode(existing, name));
      if (added.length > 0)
        throw refusedChange(
          `${id}: the cluster has no node ${added.join(", ")}: it has ${nodes.join(", ")}. Correct ` +
            `${nodeInputs.labels?.[input] ?? `"${input}"`}.`,
        );
      if (unknown.length > 0 && !session.pulumi.previewWasShown())
        session.reporter.warn(
          id,
          `names ${unknown.join(", ")}, but the cluster's nodes are ${nodes.join(", ")}. The setting is left unchanged, but the name ` +
            `does not match any node. Correct the name or remove it.`,
        );
    }
  });
}
