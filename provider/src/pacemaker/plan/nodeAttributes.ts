/** Plans changes to a node's attributes, its utilization, and its standby and maintenance modes. */
import { refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { isSecretOption } from "../model/secrets";
import { nodeNames } from "../model/nodeNames";
import { nodeSettings, unconditionalValues, type NodeSettings, type SettingSet } from "../model/settings";
import { unusedId } from "../model/cibEdits";
import {
  addRemoteNode,
  changeNvpair,
  deleteByXPath,
  modifyResourceSet,
  setNodeAttribute,
  setNodeUtilization,
  withSecrets,
  type PcsCommand,
} from "../pcs/commands";
import { planOwnedValues, noOwnedValues, type OwnedValues, type DeclaredValues } from "./values";
import type { Values } from "../model/values";

/** The settings that a program declares for a node. */
export interface DeclaredNodeSettings extends Pick<DeclaredValues, "what" | "adopts"> {
  readonly node: string;
  readonly attributes: Values;
  readonly utilization: Values;
  /** Whether the node is in standby and in maintenance. A mode that is omitted here is not managed. */
  readonly modes: Readonly<Partial<Record<NodeMode, boolean>>>;
}

export const nodeModes = ["standby", "maintenance"] as const;
export type NodeMode = (typeof nodeModes)[number];

/** The node attributes and utilization values that a Pulumi resource manages, as recorded in its state. */
export interface OwnedNodeSettings {
  readonly attributes: OwnedValues;
  readonly utilization: OwnedValues;
}

export interface NodeSettingsPlan {
  readonly commands: readonly PcsCommand[];
  /** The original values of the declared names, to be restored when they are no longer declared. */
  readonly before: { readonly attributes: Values; readonly utilization: Values };
  /** The names that are no longer declared, but are not restored because their values were changed outside Pulumi. */
  readonly left: readonly string[];
}

/** The effective value of the `standby` or `maintenance` attribute if it is not set. */
const modeOff = "off";

/** Converts the declared modes to node attributes with the value "on" or "off". */
export function nodeModesToAttributes(declaredModes: Readonly<Partial<Record<NodeMode, boolean>>>): Values {
  return Object.fromEntries(
    nodeModes.flatMap((mode) =>
      declaredModes[mode] === undefined ? [] : [[mode, declaredModes[mode] ? "on" : modeOff]],
    ),
  );
}

/**
 * Returns a node's attribute sets, or undefined if there is no such node. A remote or guest node has no entry in
 * `<nodes>` until something is set for it, so it gets empty settings.
 */
function findNodeSettings(cib: Cib, node: string): NodeSettings | undefined {
  return (
    nodeSettings(cib, node) ??
    (nodeNames(cib).includes(node) ? { id: node, attributes: [], utilization: [] } : undefined)
  );
}

/**
 * Returns a node's attributes, including `standby` and `maintenance`, or undefined if there is no such node. Sets with
 * a rule are ignored.
 */
export function readNodeAttributes(cib: Cib, node: string): Values | undefined {
  const settings = findNodeSettings(cib, node);
  return settings && { ...defaultModeAttributes, ...unconditionalValues(settings.attributes) };
}

const defaultModeAttributes = nodeModesToAttributes({ standby: false, maintenance: false });

export function readNodeUtilization(cib: Cib, node: string): Values | undefined {
  const settings = findNodeSettings(cib, node);
  return settings && unconditionalValues(settings.utilization);
}

/**
 * Plans the changes to a node's attributes, modes and utilization. Names that were never declared are not touched.
 *
 * @param declaredElsewhere the names that another resource of the program declares, which are not removed or restored
 * @throws PacemakerError (conflict) if the node does not exist, or a declared name was set outside Pulumi to a
 *   different value or under a rule
 */
export function planNodeSettings(
  cib: Cib,
  declared: DeclaredNodeSettings,
  owned: OwnedNodeSettings = { attributes: noOwnedValues, utilization: noOwnedValues },
  declaredElsewhere: Partial<Record<keyof OwnedNodeSettings, ReadonlySet<string>>> = {},
): NodeSettingsPlan {
  const { what, node, adopts } = declared;
  const settings = findNodeSettings(cib, node);
  if (!settings)
    throw refusedChange(
      `${what}: the cluster has no node ${node}: it has ${nodeNames(cib).join(", ")}. Correct "node".`,
    );
  const desired = { ...declared.attributes, ...nodeModesToAttributes(declared.modes) };
  assertNotSetUnderRule(what, node, settings.attributes, desired);
  const actual = unconditionalValues(settings.attributes);
  const attributes = planOwnedValues(
    actual,
    {
      what: `${what} (${node})`,
      values: desired,
      adopts,
      unset: defaultModeAttributes,
      comparesAsText: true,
    },
    owned.attributes,
    declaredElsewhere.attributes,
  );
  const utilization = planOwnedValues(
    unconditionalValues(settings.utilization),
    { what: `${what} (${node}, utilization)`, values: declared.utilization, adopts, comparesAsText: true },
    owned.utilization,
    declaredElsewhere.utilization,
  );
  const isMode = (name: string) => (nodeModes as readonly string[]).includes(name);
  const commands = [
    ...Object.entries(attributes.changes).flatMap(([name, value]) => {
      const setsWithName = settings.attributes.filter((set) => name in set.values);
      if (setsWithName.length > 1 && name in actual) return [changeInEffectiveSet(setsWithName, name, value)];
      // Turn a mode off by removing its attribute, as `pcs node unstandby` does.
      const valueToWrite = isMode(name) && value === modeOff ? "" : value;
      if (valueToWrite === "" && !(name in actual)) return [];
      return valueToWrite !== "" && isSecretOption(name, valueToWrite)
        ? [setSecretAttribute(cib, settings, name, valueToWrite)]
        : [setNodeAttribute(node, name, valueToWrite)];
    }),
    ...setNodeUtilization(node, utilization.changes),
  ];
  const needsEntry = commands.length > 0 && !cib.nodes.includes(node);
  return {
    commands: needsEntry ? [addRemoteNode(node), ...commands] : commands,
    before: { attributes: attributes.before, utilization: utilization.before },
    left: [...attributes.left, ...utilization.left],
  };
}

/**
 * Returns a command that writes a secret node attribute as XML. pcs would pass the value to another program as an
 * argument, which every user on the node can read.
 */
function setSecretAttribute(cib: Cib, { id, attributes }: NodeSettings, name: string, value: string): PcsCommand {
  const setsWithoutRule = attributes.filter(({ isRuled }) => !isRuled);
  const set = setsWithoutRule.find((candidate) => name in candidate.values) ?? setsWithoutRule[0];
  const setId = set?.id ?? unusedId(cib, `nodes-${id}`);
  const pairId = set?.ids[name] ?? unusedId(cib, `${setId}-${name}`);
  const pair = { id: pairId, name, value };
  return withSecrets(modifyResourceSet("node", id, "instance_attributes", { id: setId }, [pair]), [value]);
}

/**
 * Returns the command that changes or removes an attribute that several sets contain. pcs cannot choose among the sets,
 * so this edits the nvpair in the set that takes precedence.
 */
function changeInEffectiveSet(setsWithName: readonly SettingSet[], name: string, value: string): PcsCommand {
  const id = setsWithName.find(({ isRuled }) => !isRuled)!.ids[name]!;
  return value === "" ? deleteByXPath(`//nodes/node/instance_attributes/nvpair[@id="${id}"]`) : changeNvpair(id, value);
}

/**
 * Throws if a declared attribute is also in a set with a rule, because one of the two values would override the other.
 */
function assertNotSetUnderRule(label: string, node: string, sets: readonly SettingSet[], values: Values): void {
  const name = Object.keys(values).find((candidate) => sets.some((set) => set.isRuled && candidate in set.values));
  if (name !== undefined)
    throw refusedChange(
      `${label}: ${name} of ${node} is set under a rule by someone else, and one value would override the other. Do not declare it, or remove ` +
        `that attribute set from the node.`,
    );
}
