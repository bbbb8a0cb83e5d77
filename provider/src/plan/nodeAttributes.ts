import { PacemakerError } from "../common/errors";
import type { Cib } from "../model/cib";
import { nodeNames } from "../model/nodeNames";
import {
  nodeSettings,
  valuesOf,
  type NodeSettings,
  type SettingSet,
} from "../model/settings";
import { freeId } from "../model/cibEdits";
import {
  addRemoteNode,
  changePair,
  deleteByXPath,
  modifyResource,
  setNodeAttribute,
  setNodeUtilization,
  withSecrets,
  type PcsCommand,
} from "../pcs/commands";
import { assignOwned, nothingOwned, type Owned } from "./values";

type Values = Readonly<Record<string, string>>;

/** What a program declares of a node. */
export interface DeclaredNode {
  /** What a person knows it by, for errors. */
  readonly what: string;
  readonly node: string;
  readonly attributes: Values;
  readonly utilization: Values;
  /** By "standby" and "maintenance", where the program says it. */
  readonly modes: Readonly<Partial<Record<Mode, boolean>>>;
  readonly adopts: boolean;
  /** The attributes whose values no message may show. */
  readonly isSecret?: (name: string) => boolean;
}

export const modes = ["standby", "maintenance"] as const;
export type Mode = (typeof modes)[number];

/** What of it is ours. */
export interface OwnedNode {
  readonly attributes: Owned;
  readonly utilization: Owned;
}

export interface NodePlan {
  readonly commands: readonly PcsCommand[];
  readonly before: {
    readonly attributes: Values;
    readonly utilization: Values;
  };
  /** The names that somebody else has changed since, and that stay. */
  readonly left: readonly string[];
}

/** What a mode that is not said amounts to, as an attribute. */
const off = "off";

export function modeValues(
  given: Readonly<Partial<Record<Mode, boolean>>>,
): Values {
  return Object.fromEntries(
    modes.flatMap((mode) =>
      given[mode] === undefined ? [] : [[mode, given[mode] ? "on" : off]],
    ),
  );
}

/** A remote or guest node has no entry in `<nodes>` until something is set for it. */
function settingsOf(cib: Cib, node: string): NodeSettings | undefined {
  return (
    nodeSettings(cib, node) ??
    (nodeNames(cib).includes(node)
      ? { id: node, attributes: [], utilization: [] }
      : undefined)
  );
}

/** A node's attributes, its modes among them, as they hold at all times. */
export function attributesOf(cib: Cib, node: string): Values | undefined {
  const found = settingsOf(cib, node);
  return found && { ...noModes, ...valuesOf(found.attributes) };
}

const noModes = modeValues({ standby: false, maintenance: false });

export function utilizationOfNode(cib: Cib, node: string): Values | undefined {
  const found = settingsOf(cib, node);
  return found && valuesOf(found.utilization);
}

/**
 * What is to be done so that the node is as declared. What was never declared is not touched.
 *
 * @throws PacemakerError (conflict) where there is no such node, or somebody else has set something otherwise.
 */
export function planNode(
  cib: Cib,
  declared: DeclaredNode,
  owned: OwnedNode = { attributes: nothingOwned, utilization: nothingOwned },
  elsewhere: Partial<Record<keyof OwnedNode, ReadonlySet<string>>> = {},
): NodePlan {
  const { what, node, adopts } = declared;
  const found = settingsOf(cib, node);
  if (!found)
    throw new PacemakerError(
      "conflict",
      `${what}: the cluster has no node ${node}: it has ${nodeNames(cib).join(", ")}. Correct "node". Nothing was changed.`,
    );
  const wanted = { ...declared.attributes, ...modeValues(declared.modes) };
  refuseRuled(what, node, found.attributes, wanted);
  const actual = valuesOf(found.attributes);
  const attributes = assignOwned(
    actual,
    {
      ...{ what: `${what} (${node})`, values: wanted, adopts },
      ...{ unset: noModes, isText: true },
      ...(declared.isSecret ? { isSecret: declared.isSecret } : {}),
    },
    owned.attributes,
    elsewhere.attributes,
  );
  const utilization = assignOwned(
    valuesOf(found.utilization),
    {
      what: `${what} (${node}, utilization)`,
      values: declared.utilization,
      adopts,
      isText: true,
    },
    owned.utilization,
    elsewhere.utilization,
  );
  const isMode = (name: string) => (modes as readonly string[]).includes(name);
  const commands = [
    ...Object.entries(attributes.changes).flatMap(([name, value]) => {
      const holding = found.attributes.filter((set) => name in set.values);
      if (holding.length > 1 && name in actual)
        return [changeAmong(holding, name, value)];
      // "pcs node unstandby" takes it away too.
      const given = isMode(name) && value === off ? "" : value;
      if (given === "" && !(name in actual)) return [];
      return given !== "" && declared.isSecret?.(name)
        ? [setHidden(cib, found, name, given)]
        : [setNodeAttribute(node, name, given)];
    }),
    ...setNodeUtilization(node, utilization.changes),
  ];
  const needsEntry = commands.length > 0 && !cib.nodes.includes(node);
  return {
    commands: needsEntry ? [addRemoteNode(node), ...commands] : commands,
    before: {
      attributes: attributes.before,
      utilization: utilization.before,
    },
    left: [...attributes.left, ...utilization.left],
  };
}

/** pcs would hand the value to another program as an argument, which everybody on the node can read. */
function setHidden(
  cib: Cib,
  { id, attributes }: NodeSettings,
  name: string,
  value: string,
): PcsCommand {
  const plain = attributes.filter(({ isRuled }) => !isRuled);
  const set = plain.find((one) => name in one.values) ?? plain[0];
  const setId = set?.id ?? freeId(cib, `nodes-${id}`);
  const pairId = set?.ids[name] ?? freeId(cib, `${setId}-${name}`);
  const pair = { id: pairId, name, value };
  return withSecrets(
    modifyResource("node", id, "instance_attributes", { id: setId }, [pair]),
    [value],
  );
}

/** Of several sets that hold the name, where pcs does not know which is meant, the one that counts has the value. */
function changeAmong(
  holding: readonly SettingSet[],
  name: string,
  value: string,
): PcsCommand {
  const id = holding.find(({ isRuled }) => !isRuled)!.ids[name]!;
  return value === ""
    ? deleteByXPath(`//nodes/node/instance_attributes/nvpair[@id="${id}"]`)
    : changePair(id, value);
}

/** A value that holds at certain times only would be hidden by ours, or hide it. */
function refuseRuled(
  what: string,
  node: string,
  sets: readonly SettingSet[],
  values: Values,
): void {
  const name = Object.keys(values).find((one) =>
    sets.some((set) => set.isRuled && one in set.values),
  );
  if (name !== undefined)
    throw new PacemakerError(
      "conflict",
      `${what}: ${name} of ${node} is set under a rule by somebody else, and one would hide the other. Do not declare it, or take ` +
        `that set out of the node. Nothing was changed.`,
    );
}
