/**
 * The part of the manifest that decides whether a program may have a gate, or may give one up. See pacemaker/model/gate.ts.
 * Programs load this file, so it must not import more than the traits.
 */
import type { TraitInputs, Traits } from "./traits";

/** What one resource means for quorum and fencing. An input that is still an Output is left out. */
export interface Outline {
  /** The kind "order" is the order constraint of a gate, whose contents are the members of its stack. */
  readonly kind: "primitive" | "group" | "clone" | "order" | "properties" | "defaults" | "cluster";
  readonly id: string;
  readonly agent?: string | undefined;
  /** The group of a primitive, or true if it has one whose id is not known. */
  readonly group?: string | true | undefined;
  readonly contents?: readonly string[];
  /** Those of its meta attributes, properties or defaults that matter. A value that is not known is null. */
  readonly values: Readonly<Record<string, string | null>>;
  readonly hasWatchdog?: boolean;
  /** Whether it is in another cluster, or in one that is not known yet. */
  readonly isElsewhere?: true;
}

export interface ProgramOutline {
  /** In a program without a gate, these are only the resources that decide about fencing. */
  readonly resources: readonly Outline[];
  /** Whether the program declares a primitive in this cluster. */
  readonly hasPrimitives: boolean;
  /** False if a resource is missing from the outline, because its id is an Output, or if that of a clone's content is. */
  readonly isComplete: boolean;
}

const relevantNames =
  /^(multiple-active|promotable|globally-unique|clone-max|no-quorum-policy|(stonith|fencing)-(enabled|watchdog-timeout))$/;

const isPlainObject = (value: unknown): value is TraitInputs =>
  typeof value === "object" && value !== null && !(value instanceof Promise) && !("__pulumiOutput" in value);

const asText = (value: unknown): string | null =>
  ["string", "number", "boolean"].includes(typeof value) ? String(value) : null;

function relevantValues(values: unknown): Outline["values"] {
  const entries = isPlainObject(values) ? Object.entries(values) : [];
  return Object.fromEntries(
    entries.flatMap(([name, value]) =>
      relevantNames.test(name) && value !== undefined ? [[name, asText(value)]] : [],
    ),
  );
}

function agentOf({ fences, exclusiveInput }: Traits, { agent, unit }: TraitInputs): string | undefined {
  if (fences) return "stonith:";
  if (exclusiveInput === "ip") return "ocf:heartbeat:IPaddr2";
  return typeof unit === "string" ? `systemd:${unit}` : (asText(agent) ?? undefined);
}

/** Returns undefined for a resource that has no bearing on quorum and fencing. */
export function outlineResource(
  traits: Traits,
  inputs: TraitInputs,
  id: string,
  { contents, constrains }: Record<"contents" | "constrains", readonly string[]>,
): Outline | undefined {
  const { meta, group, properties, values, watchdog } = inputs;
  if (traits.container) return { kind: traits.container, id, contents, values: relevantValues(meta) };
  if (traits.constrains)
    return /^order-.+_gate$/.test(id) ? { kind: "order", id, contents: constrains, values: {} } : undefined;
  if (traits.waitsForConstraints)
    return {
      kind: "primitive",
      id,
      agent: agentOf(traits, inputs),
      group: group === undefined ? undefined : (asText(group) ?? true),
      values: relevantValues(meta),
    };
  // An Output may resolve to undefined.
  if (traits.isUnlisted)
    return { kind: "cluster", id, values: {}, ...(!isOutput(watchdog) && { hasWatchdog: watchdog !== undefined }) };
  if (properties !== undefined)
    return {
      kind: "properties",
      id,
      values: isPlainObject(properties) ? relevantValues(properties) : { "stonith-enabled": null },
    };
  return values === undefined ? undefined : { kind: "defaults", id, values: relevantValues(values) };
}

const isOutput = (value: unknown): boolean => value !== undefined && !isPlainObject(value);

/** The options of a gate are an Output, so its id and its agent have to tell. */
export const isGateOutline = ({ id, agent }: Pick<Outline, "id" | "agent">): boolean =>
  id.endsWith("_gate") && agent === `ocf:pulumi-pacemaker:${id}`;

export const isDeviceOutline = ({ agent }: Outline): boolean => agent?.startsWith("stonith:") === true;

interface Outlined {
  readonly id: string | undefined;
  readonly traits: Traits;
  readonly outline?: Outline | undefined;
}

function isKnown({ id, traits, outline }: Outlined): boolean {
  if (traits.container === "clone") return outline?.contents?.length === 1;
  return id !== undefined || traits.managesFiles === true || traits.constrains !== undefined;
}

/** @param local those of all resources that are in the cluster */
export function outlineProgram(local: readonly Outlined[], all: readonly Outlined[]): ProgramOutline {
  const here = new Set(local);
  const outlines = all.flatMap((one): Outline[] =>
    one.outline ? [here.has(one) ? one.outline : { ...one.outline, isElsewhere: true }] : [],
  );
  const decidesFencing = (one: Outline): boolean =>
    ["properties", "cluster"].includes(one.kind) || isDeviceOutline(one);
  return {
    resources: outlines.some(isGateOutline) ? outlines : outlines.filter(decidesFencing),
    hasPrimitives: local.some(({ outline }) => outline?.kind === "primitive"),
    isComplete: all.every(isKnown),
  };
}
