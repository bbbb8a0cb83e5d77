/** Defines the input and the result of the rules of `pulumi-pacemaker lint`, and helpers that the rules share. */
import {
  isFencingDevice,
  parseCib,
  type Cib,
  type ConfiguredOperation,
  type Primitive,
} from "../../pacemaker/model/cib";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/values";
import type { JointView } from "../../pacemaker/model/jointView";
import type { NodeAddress } from "../../pacemaker/model/network";
import { parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { configurationOf, parseSettingSet } from "../../pacemaker/model/settings";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { Unit } from "../../pacemaker/model/unit";
import { child, children } from "../../pacemaker/model/xml";
import type { OutputSource } from "../../common/toolOutput";
import type { DeviceTrial } from "../fencing/trial";
import { fixCommand, type Finding } from "../../common/finding";
import { groupEntries } from "../../common/groups";

/** The input of the lint rules: a snapshot of the cluster, and the data collected from its nodes. */
export interface LintEvidence {
  readonly cib: Cib;
  readonly placement: Placement;
  readonly status: ClusterStatus;
  /** The current time, in milliseconds since the epoch. */
  readonly now: number;
  /** The data from each node, by node name. Nodes that were not queried are missing. */
  readonly nodes: ReadonlyMap<string, NodeSnapshot>;
  /** The votequorum flags that `corosync-quorumtool -s` prints, such as "2Node" and "WaitForAll". */
  readonly quorumFlags?: readonly string[];
  /** The nodes to which the quorum device gives no vote. */
  readonly nodesWithoutDeviceVote?: readonly string[];
  /** What all hosts have said. Only the command `lint` asks them. */
  readonly view?: JointView;
  /** What the agents of the enabled fencing devices have answered. Only the command `lint` asks them. */
  readonly deviceTrials?: readonly DeviceTrial[];
  /** The longest outage that has been promised to the users of the services, in milliseconds. */
  readonly longestOutage?: number | undefined;
  /** The secrets to mask in what the nodes have answered. */
  readonly secrets?: OutputSource["secrets"];
}

/**
 * Parses the duration of a promised outage to milliseconds. Returns undefined if the text is not a duration, or is
 * zero.
 */
export function parsePromisedOutage(text: string): number | undefined {
  return isPcsDuration(text) ? parseDuration(text) || undefined : undefined;
}

/** A systemd unit on a node, with its stop timeout. */
export interface UnitSnapshot extends Unit {
  /** How long systemd waits for the unit to stop before killing it (`TimeoutStopSec=`). */
  readonly stopTimeoutMs: number;
}

/** The data that lint collects from one node. Data that could not be read is omitted, and no rule reports on it. */
export interface NodeSnapshot {
  /** The systemd units that the cluster manages, and the units that start them. */
  readonly units: readonly UnitSnapshot[];
  readonly addresses: readonly NodeAddress[];
  /** The cluster's addresses to which the node has a direct route that does not come from one of its own addresses. */
  readonly routed: ReadonlySet<string>;
  /** The cluster's addresses that answered a ping from this node although their resource is not running anywhere. */
  readonly answering: ReadonlySet<string>;
  /**
   * The items that must be identical on all nodes: Pacemaker's version, and the hash of each resource agent and unit
   * file. The value is undefined if the file does not exist on this node.
   */
  readonly versions: ReadonlyMap<string, string | undefined>;
  /** The daemons and units of the cluster that needrestart may restart. Undefined if there are none. */
  readonly restartableUnits?: readonly string[];
}

/**
 * A finding without its code, which is the name of the rule. Its subject is a CIB id, the name of a node or systemd
 * unit, or "cluster". Its nodes are those on which to run the command. Without them, any cluster node will do.
 */
export type LintProblem = Omit<Finding, "code">;

export type LintRule = (evidence: LintEvidence) => LintProblem | readonly LintProblem[];

/** Rules by their names, in the order of the output. */
export type LintRules = Readonly<Record<string, LintRule>>;

/**
 * Creates the input of the lint rules from a CIB and the cluster status.
 *
 * @param text the output of `cibadmin --query`. If it has no status section, the rules see no fail counts or other
 *   transient node attributes.
 */
export function createLintEvidence(
  text: string,
  status: ClusterStatus,
  overrides: Partial<LintEvidence> = {},
): LintEvidence {
  return {
    cib: parseCib(text),
    placement: parsePlacement(text),
    status,
    now: Date.now(),
    nodes: new Map(),
    ...overrides,
  };
}

/** Returns the names of the nodes that have a quorum vote, which excludes remote, guest and bundle nodes. */
export function votingNodeNames({ placement }: LintEvidence): string[] {
  return placement.nodes.filter(({ kind }) => kind === "cluster").map(({ name }) => name);
}

/** Returns the primitives that run directly on the nodes, which excludes fencing devices and primitives in bundles. */
export function servicePrimitives({ cib }: LintEvidence): Primitive[] {
  return [...cib.primitives.values()].filter(
    (primitive) => !isFencingDevice(primitive) && primitive.parent?.kind !== "bundle",
  );
}

/**
 * Groups the nodes by value: returns each value that `valuesOf` yields for any node, with the sorted names of those
 * nodes.
 */
export function groupNodesByValue<Snapshot>(
  { nodes }: { readonly nodes: ReadonlyMap<string, Snapshot> },
  valuesOf: (snapshot: Snapshot) => readonly string[],
): [value: string, nodes: string[]][] {
  const entries = [...nodes].flatMap(([node, snapshot]) =>
    [...new Set(valuesOf(snapshot))].map((value) => [value, node] as const),
  );
  return [...groupEntries(entries)].map(([value, names]) => [value, names.sort()]);
}

/**
 * Returns the timeout of operations that do not set one: that of `op_defaults`, or Pacemaker's default of 20s. Returns
 * undefined if a rule or several sets make the value uncertain.
 */
export function defaultOperationTimeout({ cib }: Pick<LintEvidence, "cib">): string | undefined {
  const defaults = child(configurationOf(cib), "op_defaults");
  const sets = children(defaults, "meta_attributes")
    .map(parseSettingSet)
    .filter(({ values }) => values.timeout !== undefined);
  if (sets.length > 1 || sets[0]?.isRuled) return undefined;
  return sets[0]?.values.timeout ?? "20s";
}

/**
 * Returns the pcs command that changes an operation. pcs drops the attributes that a command omits, so all existing
 * attributes except the timeout are repeated.
 *
 * No command is returned if the operation has nested elements, which pcs cannot express, or if the primitive uses a
 * template: pcs finds no agent in such a primitive, and would leave the template's operation unchanged.
 *
 * @param pcsArguments the change in pcs syntax, such as "op stop timeout=100s"
 */
export function updateOperationCommand(
  { id, template }: Pick<Primitive, "id" | "template">,
  operation: ConfiguredOperation | undefined,
  pcsArguments: string,
): Pick<LintProblem, "remedy"> {
  const keptAttributes = Object.entries(operation?.attributes ?? {})
    .filter(([name]) => name !== "timeout")
    .map(([name, value]) => ` ${name}=${value}`);
  return operation?.nested || template !== undefined
    ? {}
    : { remedy: fixCommand(`pcs resource update ${id} ${pcsArguments}${keptAttributes.join("")}`) };
}

/** The rule that reports an address which another machine has. Ignoring it also allows the create of such an address. */
export const addressInUseRule = "address-elsewhere";
