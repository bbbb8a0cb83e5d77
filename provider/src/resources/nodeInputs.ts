/** Where the inputs of each resource type name cluster nodes. lifecycle/namedNodes.ts checks these names. */
import { holdsUnknown } from "../lifecycle/schema";
import type { Properties, NodeInputs } from "../lifecycle/resourceType";
import { type XmlElement, children } from "../model/xml";
import { formatRule } from "../model/ruleText";
import {
  nodesInRule,
  nodesInDelays,
  nodesInFenceOptions,
} from "../model/nodeNames";
import type { DefaultsScope } from "../pcs/commands";
import { findDefaultsSet } from "../plan/defaults";
import { readFencingLevels } from "../plan/stonithLevel";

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
  children(element, "rule").map(formatRule).flatMap(nodesInRule);

export const defaultsNodes = (of: DefaultsScope): NodeInputs => ({
  declared: ({ rule }) => ({ rule: textsOf(rule).flatMap(nodesInRule) }),
  configured: (cib, { resourceId }) =>
    nodesInRulesOf(findDefaultsSet(cib, of, String(resourceId))?.element),
});

/** `prefers` and `avoids` are here as the LocationConstraints that they make. */
export const locationNodes: NodeInputs = {
  labels: { node: `the name in "node", "prefers" or "avoids"` },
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
};

export const attributeNodes: NodeInputs = {
  declared: ({ node }) => ({ node: textsOf(node) }),
  configured: () => [],
};

export const fencingLevelNodes: NodeInputs = {
  declared: ({ node }) => ({ node: textsOf(node) }),
  configured: (cib, inputs) =>
    readFencingLevels(cib).flatMap(({ level, target }) =>
      level === inputs.level && "node" in target ? [target.node] : [],
    ),
};

export const fencingDeviceNodes: NodeInputs = {
  declared: ({ hosts, options }) => ({
    hosts: Array.isArray(hosts) ? textsOf(hosts) : Object.keys(fieldsOf(hosts)),
    "options.pcmk_delay_base": textsOf(
      fieldsOf(options).pcmk_delay_base,
    ).flatMap(nodesInDelays),
  }),
  configured: (cib, { resourceId }) =>
    nodesInFenceOptions(cib.primitives.get(String(resourceId))?.options ?? {}),
};
