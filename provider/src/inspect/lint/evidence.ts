/** Defines the input and the result of the rules of `pulumi-pacemaker lint`, and helpers that the rules share. */
import {
  isFencingDevice,
  parseCib,
  type Cib,
  type ConfiguredOperation,
  type Primitive,
} from "../../pacemaker/model/cib";
import { isPcsDuration, parseDuration } from "../../pacemaker/model/duration";
import type { JointView } from "../../pacemaker/model/jointView";
import type { NodeAddress } from "../../pacemaker/model/network";
import { parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { configurationOf, parseSettingSet } from "../../pacemaker/model/settings";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { Unit } from "../../pacemaker/model/unit";
import { child, children } from "../../pacemaker/model/xml";
import type { PostfixSettings } from "../../mail/model/listening";
import type { OutputSource } from "../../common/toolOutput";
import type { PerNodeValues, PostfixSetup } from "../../mail/comparison/model/sync";
import type { StackPolicy } from "../../mail/configuration/policy";
import type { Listener } from "../../mail/lint/listeners";
import type { ServerUse } from "../../mail/lint/uses";
import type { DeviceTrial } from "../fencing/trial";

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
  /** For whom each Postfix relays although it must not. Only the command `lint` asks that. */
  readonly relaying?: readonly StackPolicy[];
  /** The longest outage that has been promised to the users of the services, in milliseconds. */
  readonly longestOutage?: number | undefined;
  /** The values that the stack declares with `perNode`, by the configuration directory of the Postfix instance. */
  readonly perNode?: ReadonlyMap<string, PerNodeValues>;
  /** The ids of the services for which the stack declares `verifySync: false`. */
  readonly acceptingServices?: readonly string[];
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
  /** The Postfix configuration on the node, by instance name. */
  readonly postfix: ReadonlyMap<string, PostfixSnapshot>;
}

/** The configuration of one Postfix instance on one node. */
export interface PostfixSnapshot {
  readonly folder: string;
  readonly settings: PostfixSettings;
  readonly setup: PostfixSetup;
  /** The sockets of the node's services, to which Postfix may connect. */
  readonly listeners?: readonly Listener[];
  readonly uses?: readonly ServerUse[];
}

/** A problem that a lint rule reports. The property names are part of the JSON output of `lint`. */
export interface LintProblem {
  /** The subject of the problem: a CIB id, the name of a node or systemd unit, or "cluster". */
  readonly object: string;
  /** Explains the problem and its consequences. */
  readonly why: string;
  /** A command that fixes the problem, ready to run. */
  readonly command?: string;
  /** The nodes on which to run the command. If omitted, it can be run on any cluster node. */
  readonly on?: readonly string[];
  /** Another way to fix the problem, such as an input to declare. */
  readonly otherwise?: string;
}

export type LintRule = (evidence: LintEvidence) => readonly LintProblem[];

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
): { command?: string } {
  const keptAttributes = Object.entries(operation?.attributes ?? {})
    .filter(([name]) => name !== "timeout")
    .map(([name, value]) => ` ${name}=${value}`);
  return operation?.nested || template !== undefined
    ? {}
    : { command: `pcs resource update ${id} ${pcsArguments}${keptAttributes.join("")}` };
}

/**
 * Wraps a function so that its result is computed only once for each `LintEvidence` object. Rules call such functions
 * for every constraint.
 */
export function memoizePerEvidence<Value>(
  compute: (evidence: LintEvidence) => Value,
): (evidence: LintEvidence) => Value {
  const cache = new WeakMap<LintEvidence, { readonly value: Value }>();
  return (evidence) => {
    const entry = cache.get(evidence) ?? { value: compute(evidence) };
    cache.set(evidence, entry);
    return entry.value;
  };
}

/** The rule that reports an address which another machine has. Ignoring it also allows the create of such an address. */
export const addressInUseRule = "address-elsewhere";
