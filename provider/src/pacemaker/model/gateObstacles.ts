/** Finds what makes a cluster unsuitable for `waitForQuorum: false`, which turns quorum and fencing off for all of it. */
import type { Cib, Primitive } from "./cib";
import { parseDuration, type Values } from "./values";
import { isStorage } from "./earlyTakeover";
import { watchdogId } from "./fencing";
import { gateConstraintIds, gateMetaDefault, gateProperties, gatesOf } from "./gate";
import { isPackageAgent } from "./healthCheck";
import { findHotStandby } from "./hotStandby";
import { withNetworkMembers } from "./networkMembers";
import { isFalse, isTrue } from "./placement";
import { findProperty } from "./propertyNames";
import { configurationOf, parseSettingSet, propertySets } from "./settings";
import { child, children } from "./xml";

export interface GateObstacle {
  /**
   * - `unprotected`: a resource that relies on quorum or fencing to run only once.
   * - `property`, `default`, `meta`: a cluster property, a resource default or a meta attribute that overrides a mark.
   */
  readonly kind: "storage" | "watchdog" | "device" | "unprotected" | "property" | "default" | "meta";
  /** The id of the resource or of the set of defaults, or the name of the property. It is "watchdog" for the watchdog. */
  readonly id: string;
  /** A clause without a full stop, which names the object. */
  readonly reason: string;
}

/** A primitive of a CIB or of a program. */
export interface JudgedResource extends Pick<Primitive, "id" | "agent" | "meta"> {
  /** The meta attributes of its clone, if it is cloned. */
  readonly cloneMeta?: Values | undefined;
}

/** These agents run on every node, and block all their users until a lost node is fenced. */
const lockManagers = /^ocf:[^:]+:(controld|lvmlockd|clvm|o2cb)$|^(systemd|service):(dlm|lvmlockd)(\.service)?$/;

export const watchdogObstacle: GateObstacle = {
  kind: "watchdog",
  id: watchdogId,
  reason: "the cluster has a watchdog, which resets a node that has lost its peers",
};

/**
 * Returns the obstacles in a CIB that has a gate, or is about to get one.
 *
 * @param members the ids of further resources that belong to a stack with a gate. The CIB does not show them while that
 *   stack is incomplete, or has no gate yet.
 */
export function findGateObstacles(cib: Cib, members: readonly string[] = []): GateObstacle[] {
  const gated = new Set([...members, ...gatedMembers(cib)]);
  const sets = propertySets(cib).map(({ values }) => values);
  const defaults = children(child(configurationOf(cib), "rsc_defaults"), "meta_attributes").map(parseSettingSet);
  const obstacles = [
    ...[...cib.primitives.values()].flatMap((primitive) =>
      judgeResource({ ...primitive, cloneMeta: cloneMetaOf(cib, primitive) }, gated.has(primitive.id)),
    ),
    ...[...cib.ids].flatMap(([id, element]) => (element === "bundle" ? [unprotected(id)] : [])),
    ...sets.flatMap(judgeProperties),
    ...defaults.flatMap(({ id, values }) => judgeDefaults(id, values)),
  ];
  return [...new Map(obstacles.map((one) => [`${one.kind} ${one.id}`, one])).values()];
}

/** A clone with fewer instances than nodes relies on quorum like a primitive. One with enough is as good as unlimited. */
function cloneMetaOf(cib: Cib, { parent }: Primitive): Values | undefined {
  const meta = cib.clones.get(parent?.id ?? "")?.meta;
  if (!meta || Number(meta["clone-max"]) < cib.nodes.length) return meta;
  return Object.fromEntries(Object.entries(meta).filter(([name]) => name !== "clone-max"));
}

/** Returns the ids of the services, addresses and network members of the stacks that have a gate. */
export function gatedMembers(cib: Cib): string[] {
  return gatesOf(cib).flatMap(({ options: { service = "" } }) => [
    service,
    ...(findHotStandby(cib, service)?.addresses ?? []).flatMap((address) => withNetworkMembers(cib, address)),
    ...(cib.references.find(({ id }) => id === gateConstraintIds(service).order)?.resources ?? []),
  ]);
}

/** @param isMember whether the resource belongs to a stack with a gate */
export function judgeResource(resource: JudgedResource, isMember: boolean): GateObstacle[] {
  const { id, agent, meta, cloneMeta } = resource;
  if (agent.startsWith("stonith:"))
    return [{ kind: "device", id, reason: `the fencing device ${id} would no longer fence` }];
  if (isStorage(resource) || lockManagers.test(agent))
    return [{ kind: "storage", id, reason: `two nodes could write to the storage of ${id}` }];
  // The package's agents follow an address, which is judged itself, or run on every node.
  if (isPackageAgent(resource) || (cloneMeta && runsOnEveryNode(cloneMeta))) return [];
  if (!isMember) return [unprotected(id)];
  const override = describeOverride(meta);
  return override === undefined ? [] : [{ kind: "meta", id, reason: `${id} has ${override}` }];
}

const runsOnEveryNode = (meta: Values): boolean =>
  !isTrue(meta.promotable) && !isTrue(meta["globally-unique"]) && meta["clone-max"] === undefined;

const unprotected = (id: string): GateObstacle => ({
  kind: "unprotected",
  id,
  reason: `${id} has no gate, so each side of a split would start it`,
});

/** @param values one set of cluster properties, without our marks */
export function judgeProperties(values: Values): GateObstacle[] {
  const timeout = findProperty(values, "stonith-watchdog-timeout").value ?? "0";
  const hasWatchdog = isTrue(values["have-watchdog"]) || parseDuration(timeout) !== 0;
  const overrides = Object.entries(gateProperties).flatMap(([property, wanted]): GateObstacle[] => {
    const { name, value = wanted } = findProperty(values, property);
    if (value.toLowerCase() === wanted || (isFalse(wanted) && isFalse(value))) return [];
    return [{ kind: "property", id: name, reason: `the cluster property ${name}=${value} overrides "${wanted}"` }];
  });
  return [...(hasWatchdog ? [watchdogObstacle] : []), ...overrides];
}

/** @param id that of a set of resource defaults */
export function judgeDefaults(id: string, values: Values): GateObstacle[] {
  const override = describeOverride(values);
  return override === undefined
    ? []
    : [{ kind: "default", id, reason: `the resource defaults ${id} have ${override}` }];
}

function describeOverride(meta: Values): string | undefined {
  const [name, wanted] = gateMetaDefault;
  const value = meta[name] ?? wanted;
  return value.toLowerCase() === wanted ? undefined : `${name}=${value}, which overrides "${wanted}"`;
}
