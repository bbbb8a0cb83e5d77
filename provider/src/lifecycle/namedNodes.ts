/**
 * Checks the node names in the inputs of every kind. Pacemaker ignores a name that it does not know, so a misspelled one would
 * silently take away a ban, a preference or the fencing of a node.
 */
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import { whyForbidden } from "../cluster/preflight/preflight";
import { warn } from "../common/reporter";
import { observeShared } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { isPreviewAlone, previewWasSeen } from "../pulumi/engine";
import { PacemakerError } from "../common/errors";
import type { Cib } from "../model/cib";
import {
  includesNode,
  isBundleNode,
  nodeNames,
  nodesInDelays,
  nodesInFenceOptions,
  nodesInRule,
  nodesMadeBy,
} from "../model/nodeNames";
import { spellRule } from "../model/ruleText";
import { children, type XmlElement } from "../model/xml";
import type { DefaultsOf } from "../pcs/commands";
import { defaultsIn } from "../plan/defaults";
import { levelsIn } from "../plan/stonithLevel";
import type { Properties } from "./boundary";
import { changedInputs, touchesCluster } from "./changedInputs";
import { holdsUnknown } from "./schema";
import { declaredAs, primitivesDeclared } from "../manifest/manifest";
import type { ProviderName } from "../sdk/providerText";

/** Where a kind names nodes. */
interface NodeInputs {
  /** Returns the names by input. */
  readonly declared: (inputs: Properties) => Record<string, string[]>;
  /** Returns the names that the same object has in the CIB. */
  readonly configured: (cib: Cib, inputs: Properties) => string[];
}

/** Returns no text for a value that is left out or not known yet. */
const textsOf = (value: unknown): string[] =>
  [value]
    .flat()
    .filter(
      (one): one is string => typeof one === "string" && !holdsUnknown(one),
    );

const fieldsOf = (value: unknown): Properties =>
  typeof value === "object" && value !== null ? (value as Properties) : {};

const nodesInRulesOf = (element: XmlElement | undefined): string[] =>
  children(element, "rule").map(spellRule).flatMap(nodesInRule);

const ofDefaults = (of: DefaultsOf): NodeInputs => ({
  declared: ({ rule }) => ({ rule: textsOf(rule).flatMap(nodesInRule) }),
  configured: (cib, { resourceId }) =>
    nodesInRulesOf(defaultsIn(cib, of, String(resourceId))?.element),
});

/** `prefers` and `avoids` are here as the LocationConstraints that they make. */
const nodeInputs: Partial<Record<ProviderName, NodeInputs>> = {
  locationConstraint: {
    declared: ({ node, rule }) => ({
      node: textsOf(node),
      rule: textsOf(rule).flatMap(nodesInRule),
    }),
    configured(cib, { resourceId }) {
      const found = cib.constraints.find(({ id }) => id === resourceId);
      return [
        ...textsOf(found?.attributes.node),
        ...nodesInRulesOf(found?.element),
      ];
    },
  },
  nodeAttributes: {
    declared: ({ node }) => ({ node: textsOf(node) }),
    configured: () => [],
  },
  stonithLevel: {
    declared: ({ node }) => ({ node: textsOf(node) }),
    configured: (cib, inputs) =>
      levelsIn(cib).flatMap(({ level, target }) =>
        level === inputs.level && "node" in target ? [target.node] : [],
      ),
  },
  stonithDevice: {
    declared: ({ hosts, options }) => ({
      hosts: Array.isArray(hosts)
        ? textsOf(hosts)
        : Object.keys(fieldsOf(hosts)),
      "options.pcmk_delay_base": textsOf(
        fieldsOf(options).pcmk_delay_base,
      ).flatMap(nodesInDelays),
    }),
    configured: (cib, { resourceId }) =>
      nodesInFenceOptions(
        cib.primitives.get(String(resourceId))?.options ?? {},
      ),
  },
  resourceDefaults: ofDefaults("resources"),
  operationDefaults: ofDefaults("operations"),
};

/** Returns the remote and guest nodes that the program's primitives make, as far as Pulumi has checked these. */
export function declaredNodes(cluster: Cluster): string[] {
  return [...primitivesDeclared(cluster)].flatMap(([id, { agent }]) => {
    const { meta } = fieldsOf(declaredAs(cluster, "primitive", id));
    const [guest] = textsOf(fieldsOf(meta)["remote-node"]);
    return nodesMadeBy({
      id,
      agent,
      meta: guest === undefined ? {} : { "remote-node": guest },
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
  kind: { readonly name: ProviderName; readonly inputNames: readonly string[] },
  inputs: Properties,
  previous: Properties,
): Promise<PacemakerError | undefined> {
  const places = nodeInputs[kind.name];
  if (!places || holdsUnknown([inputs.connection, inputs.resourceId]))
    return undefined;
  const declared = Object.entries(places.declared(inputs));
  if (declared.every(([, names]) => names.length === 0)) return undefined;
  // An update that changes nothing does not contact the cluster.
  if (
    !touchesCluster(changedInputs(kind, previous, inputs)) &&
    !isPreviewAlone()
  )
    return undefined;
  const id = String(inputs.resourceId);
  const cluster = clusterOf(inputs.connection as Connection);
  return whyForbidden(cluster, async () => {
    const { cib, status } = await observeShared(cluster);
    const nodes = [
      ...new Set([
        ...nodeNames(cib),
        ...status.nodes.map(({ name }) => name),
        ...declaredNodes(cluster),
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
            `${kind.name === "locationConstraint" && input === "node" ? `the name in "node", "prefers" or "avoids"` : `"${input}"`}. ` +
            `Nothing was changed.`,
        );
      if (unknown.length > 0 && !previewWasSeen())
        warn(
          id,
          `names ${unknown.join(", ")}, but the cluster's nodes are ${nodes.join(", ")}. It stays as it is, and Pacemaker ` +
            `matches no node by that name. Correct the name or remove it.`,
        );
    }
  });
}
