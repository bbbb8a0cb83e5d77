/** Where the inputs of each resource type name cluster nodes. engine/lifecycle/namedNodes.ts checks these names. */
import { holdsUnknown } from "../engine/lifecycle/schema";
import type { Properties } from "../engine/manifest/inputs";
import type { NodeInputs } from "../engine/manifest/typeFacts";
import { type XmlElement, children } from "../pacemaker/model/xml";
import { formatRule } from "../pacemaker/model/ruleLanguage";
import { nodesInRule, nodesInDelays, nodesInFenceOptions } from "../pacemaker/model/nodeNames";
import type { DefaultsScope } from "../pacemaker/pcs/commands";
import { findDefaultsSet } from "../pacemaker/plan/defaults";
import { readFencingLevels } from "../pacemaker/plan/stonithLevel";

/** Returns the strings in a value or a list. Values that are absent or still unknown are omitted. */
const knownStrings = (value: unknown): string[] =>
  [value].flat().filter((item): item is string => typeof item === "string" && !holdsUnknown(item));

const asObject = (value: unknown): Properties =>
  typeof value === "object" && value !== null ? (value as Properties) : {};

const nodesInRulesOf = (element: XmlElement | undefined): string[] =>
  children(element, "rule").map(formatRule).flatMap(nodesInRule);

export const defaultsNodes = (scope: DefaultsScope): NodeInputs => ({
  declared: ({ rule }) => ({ rule: knownStrings(rule).flatMap(nodesInRule) }),
  configured: (cib, { resourceId }) => nodesInRulesOf(findDefaultsSet(cib, scope, String(resourceId))?.element),
});

/** Also covers the `prefers` and `avoids` inputs, because they create LocationConstraints. */
export const locationNodes: NodeInputs = {
  labels: { node: `the name in "node", "prefers" or "avoids"` },
  declared: ({ node, rule }) => ({ node: knownStrings(node), rule: knownStrings(rule).flatMap(nodesInRule) }),
  configured(cib, { resourceId }) {
    const constraint = cib.constraints.find(({ id }) => id === resourceId);
    return [...knownStrings(constraint?.attributes.node), ...nodesInRulesOf(constraint?.element)];
  },
};

export const attributeNodes: NodeInputs = {
  declared: ({ node }) => ({ node: knownStrings(node) }),
  configured: () => [],
};

export const fencingLevelNodes: NodeInputs = {
  declared: ({ node }) => ({ node: knownStrings(node) }),
  configured: (cib, inputs) =>
    readFencingLevels(cib).flatMap(({ level, target }) =>
      level === inputs.level && "node" in target ? [target.node] : [],
    ),
};

export const fencingDeviceNodes: NodeInputs = {
  declared: ({ hosts, options }) => ({
    hosts: Array.isArray(hosts) ? knownStrings(hosts) : Object.keys(asObject(hosts)),
    "options.pcmk_delay_base": knownStrings(asObject(options).pcmk_delay_base).flatMap(nodesInDelays),
  }),
  configured: (cib, { resourceId }) => nodesInFenceOptions(cib.primitives.get(String(resourceId))?.options ?? {}),
};
