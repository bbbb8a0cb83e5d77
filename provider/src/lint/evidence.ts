/** What the rules of `pulumi-pacemaker lint` are given, and what they say. */
import {
  isFencing,
  parseCib,
  type Cib,
  type Operation,
  type Primitive,
} from "../model/cib";
import { isPlainDuration, parseDuration } from "../model/duration";
import type { NodeAddress } from "../model/network";
import { parsePlacement, type Placement } from "../model/placement";
import { configurationOf, readSet } from "../model/settings";
import type { ClusterStatus } from "../model/status";
import type { Unit } from "../model/unit";
import { child, children } from "../model/xml";
import type { PostfixSettings } from "../postfix/hotStandby";
import type { PerNodeValues, Setup } from "../postfix/sync";

/** The cluster at one moment, and its nodes, as far as they were asked. */
export interface Evidence {
  readonly cib: Cib;
  readonly placement: Placement;
  readonly status: ClusterStatus;
  /** In milliseconds. */
  readonly now: number;
  /** By name; only those that were asked. */
  readonly nodes: ReadonlyMap<string, NodeLook>;
  /** How corosync counts votes, as `corosync-quorumtool -s` spells it: "2Node", "WaitForAll", ... */
  readonly quorumFlags?: readonly string[];
  /** The longest outage that is promised to the users of the services, in milliseconds. */
  readonly longestOutage?: number | undefined;
  /** By the folder of a Postfix instance: what the stack declares with `perNode`. */
  readonly perNode?: ReadonlyMap<string, PerNodeValues>;
}

/** The milliseconds of an outage that somebody promises; undefined where the text is no time, or none at all. */
export function outageIn(text: string): number | undefined {
  return isPlainDuration(text) ? parseDuration(text) || undefined : undefined;
}

export interface UnitLook extends Unit {
  /** How long systemd waits for it to stop before it kills it. */
  readonly stopMilliseconds: number;
}

/** What one node says of itself. What it could not say is missing, and no rule speaks of it. */
export interface NodeLook {
  /** The units that the cluster manages, and those that start them. */
  readonly units: readonly UnitLook[];
  readonly addresses: readonly NodeAddress[];
  /** By address of the cluster: whether a network of the node leads there, though no address of its own is in it. */
  readonly routed: ReadonlySet<string>;
  /** The addresses of the cluster that answered it, of those that ran nowhere. */
  readonly answering: ReadonlySet<string>;
  /** What must be the same on every node, by what it is: a version, or the hash of a file; undefined where it is not there. */
  readonly versions: ReadonlyMap<string, string | undefined>;
  /** By instance. */
  readonly postfix: ReadonlyMap<string, PostfixLook>;
}

export interface PostfixLook {
  readonly folder: string;
  readonly settings: PostfixSettings;
  readonly setup: Setup;
}

/** What a rule has found. */
export interface Remark {
  /** What it is about: an id of the configuration, the name of a node or a unit, or "cluster". */
  readonly object: string;
  /** Why it matters. */
  readonly why: string;
  /** The command that ends it, as it can be run. */
  readonly command?: string;
  /** Where to run it; on any node of the cluster, unless told. */
  readonly on?: readonly string[];
  /** What else ends it, such as an input. */
  readonly otherwise?: string;
}

export type Rule = (evidence: Evidence) => readonly Remark[];

/** @param text what `cibadmin --query` prints; without its status, what stands there is not known */
export function evidenceOf(
  text: string,
  status: ClusterStatus,
  others: Partial<Evidence> = {},
): Evidence {
  return {
    cib: parseCib(text),
    placement: parsePlacement(text),
    status,
    now: Date.now(),
    nodes: new Map(),
    ...others,
  };
}

/** The names of the nodes that vote: no remote ones, and no containers. */
export function votersIn({ placement }: Evidence): string[] {
  return placement.nodes
    .filter(({ kind }) => kind === "cluster")
    .map(({ name }) => name);
}

/** The primitives that run on the nodes themselves; fencing devices are none of them. */
export function servicesIn({ cib }: Evidence): Primitive[] {
  return [...cib.primitives.values()].filter(
    (one) => !isFencing(one) && one.parent?.kind !== "bundle",
  );
}

/** The timeout of an operation that has none of its own; undefined where that is not sure. */
export function defaultTimeout({
  cib,
}: Pick<Evidence, "cib">): string | undefined {
  const defaults = child(configurationOf(cib), "op_defaults");
  const sets = children(defaults, "meta_attributes")
    .map(readSet)
    .filter(({ values }) => values.timeout !== undefined);
  if (sets.length > 1 || sets[0]?.isRuled) return undefined;
  return sets[0]?.values.timeout ?? "20s";
}

/**
 * The command that changes an operation. pcs takes away what is not said again; what is nested in one cannot be said, so that there is none.
 * Nor is there one for a primitive from a template: pcs finds no agent in it, and would leave the template's operation as it is.
 *
 * @param words what changes, in pcs's words
 */
export function commandFor(
  { id, template }: Pick<Primitive, "id" | "template">,
  operation: Operation | undefined,
  words: string,
): { command?: string } {
  const kept = Object.entries(operation?.attributes ?? {})
    .filter(([name]) => name !== "timeout")
    .map(([name, value]) => ` ${name}=${value}`);
  return operation?.nested || template !== undefined
    ? {}
    : { command: `pcs resource update ${id} ${words}${kept.join("")}` };
}

/** The same, worked out once for each cluster: rules ask for it of each constraint. */
export function perEvidence<Value>(
  work: (evidence: Evidence) => Value,
): (evidence: Evidence) => Value {
  const known = new WeakMap<Evidence, { readonly value: Value }>();
  return (evidence) => {
    const found = known.get(evidence) ?? { value: work(evidence) };
    known.set(evidence, found);
    return found.value;
  };
}
