import * as pulumi from "@pulumi/pulumi";
import { shareNode, type Connection } from "../common/connection";
import type { ConnectionArgs } from "./connection";

/** What one run of a program has declared: with the Automation API, several run in one process. */
interface Run {
  /** The units or addresses that this program gives its resources. One id may stand in several clusters. */
  readonly declared: Given[];
  /** By the way to a cluster: what is told there of these. */
  readonly written: Map<string, Promise<string>>;
  /** The objects that this program puts on resources from outside, such as constraints. One id may stand in several clusters. */
  readonly awaited: Awaited[];
  /** The resources that this program's tags name: what is put on a tag is put on these. */
  readonly tagged: Awaited[];
  /** What may not be disturbed at will. One id may stand in several clusters. */
  readonly limits: Limit[];
  /** The ids of all that the program declares, where they are known at once, and the type of each. */
  readonly ids: Map<string, string>;
  /** The ids of the resources with the `protect` option. */
  readonly protected: Set<string>;
  /** The ids of the resources that Pulumi never deletes: they have `retainOnDelete`, or are only looked up. */
  readonly retained: Set<string>;
  /** By id: the members of a group, or the resource of a clone. */
  readonly contents: Map<string, readonly string[]>;
  /** By type and name: how many the program has declared. */
  readonly named: Map<string, number>;
  /** The groups that the program declares; undefined where the id of one is not known at once. */
  groups: string[] | undefined;
  /** How many resources of this package the program has declared. */
  count: number;
}

interface Given {
  readonly id: string;
  readonly value: string;
  readonly where: Whereabouts;
}

interface Awaited {
  readonly id: string;
  readonly resource: string;
  readonly where: Whereabouts;
}

interface Limit {
  readonly id: string;
  readonly most: string;
  readonly where: Whereabouts;
}

/** By the run's root resource. */
const runs = new WeakMap<object, Run>();

/** Unit tests have none. */
const noRoot = {};

/** To be called while a resource is declared: what comes later may belong to any run. */
function currentRun(): Run {
  const root = pulumi.runtime.getStackResource() ?? noRoot;
  const found = runs.get(root) ?? {
    ...{ declared: [], written: new Map(), awaited: [], ids: new Map() },
    ...{ named: new Map(), groups: [], count: 0, limits: [], tagged: [] },
    ...{ protected: new Set(), retained: new Set(), contents: new Map() },
  };
  runs.set(root, found);
  return found;
}

/** The cluster that a resource is in: the way to it, as soon as that is known. */
interface Whereabouts {
  readonly known: pulumi.Output<void>;
  /** The same for who must not wait for ever. */
  readonly arrival: Promise<void>;
  way?: Connection;
}

export function whereaboutsOf(
  connection: pulumi.Input<ConnectionArgs>,
): Whereabouts {
  const isLater =
    pulumi.Output.isInstance(connection) || connection instanceof Promise;
  // Asked of the Output itself, nothing fails where there is no connection in it.
  const { hosts, proxy } = isLater ? pulumi.output(connection) : connection;
  let arrived = (): void => undefined;
  const found: Whereabouts = {
    arrival: new Promise((resolve) => (arrived = resolve)),
    known: pulumi.unsecret(pulumi.output({ hosts, proxy })).apply((way) => {
      // What is no list is refused by the provider, in words.
      if (Array.isArray(way.hosts))
        found.way = {
          hosts: way.hosts,
          ...(Array.isArray(way.proxy?.hosts)
            ? { proxy: { hosts: way.proxy.hosts } }
            : {}),
        };
      arrived();
    }),
  };
  return found;
}

/** Where its hosts are not known, it counts as being in the other's cluster; where the other's are not yet, that is elsewhere. */
function isElsewhere({ way }: Whereabouts, other: Whereabouts): boolean {
  return way !== undefined && !(other.way && shareNode(other.way, way));
}

/** Notes that the resources wait for an object, where their ids are known at once. */
export function noteAwaited(
  id: pulumi.Input<string>,
  resources: readonly (string | undefined)[],
  where: Whereabouts,
): void {
  currentRun().awaited.push(...naming(id, resources, where));
}

/** The same of the resources that a tag names. */
export function noteTagged(
  id: pulumi.Input<string>,
  resources: readonly (string | undefined)[],
  where: Whereabouts,
): void {
  currentRun().tagged.push(...naming(id, resources, where));
}

const naming = (
  id: pulumi.Input<string>,
  resources: readonly (string | undefined)[],
  where: Whereabouts,
): Awaited[] =>
  [...new Set(resources)].flatMap((resource) =>
    typeof id === "string" && resource !== undefined
      ? [{ id, resource, where }]
      : [],
  );

/** How long a resource waits to hear in which clusters others are, in milliseconds: where those depend on it, they do not say. */
const longest = 1000;

async function othersKnown(
  others: readonly { readonly where: Whereabouts }[],
): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise((resolve) => (timer = setTimeout(resolve, longest)));
  await Promise.race([
    late,
    Promise.all(others.map((one) => one.where.arrival)),
  ]);
  clearTimeout(timer);
}

/**
 * Tells the provider which of the program's other objects its resources wait for: none starts before the constraints on it are
 * there, though Pulumi makes it before these. The provider keeps none of it.
 */
export function awaitedInput(
  where: Whereabouts,
): pulumi.Output<string | undefined> {
  const { awaited, tagged } = currentRun();
  // Pulumi waits for the connection in any case.
  return where.known.apply(() =>
    atEnd(async () => {
      await othersKnown([...awaited, ...tagged]);
      const isHere = (one: Awaited) => !isElsewhere(where, one.where);
      const here: Record<string, string[]> = {};
      for (const one of awaited.filter(isHere)) {
        const named = tagged.filter(
          (tag) => tag.id === one.resource && isHere(tag),
        );
        for (const { resource } of [one, ...named])
          (here[resource] ??= []).push(one.id);
      }
      return Object.keys(here).length > 0 ? JSON.stringify(here) : undefined;
    }),
  );
}

/**
 * Whether a kind is about files. Its limit is judged with them, and not by what others do; and a resource of the cluster may have the
 * same id.
 */
export const isOfFiles = (type: string): boolean =>
  ["SynchronizedFiles", "PostfixConfiguration"].includes(type);

/** Notes how much a resource lets itself be disturbed, where that and its id are known at once. */
export function noteLimit(
  id: pulumi.Input<string>,
  most: unknown,
  where: Whereabouts,
): void {
  if (typeof id === "string" && typeof most === "string")
    currentRun().limits.push({ id, most, where });
}

/**
 * Tells the provider what the program's other resources let happen to themselves: a change of this one may disturb them, and Pulumi may
 * ask about it before these. The provider keeps none of it.
 */
export function limitsInput(where: Whereabouts): pulumi.Output<string> {
  const { limits } = currentRun();
  return where.known.apply(() =>
    atEnd(async () => {
      await othersKnown(limits);
      const here = limits
        .filter((one) => !isElsewhere(where, one.where))
        .map(({ id, most }) => [id, most] as const);
      return JSON.stringify(Object.fromEntries(here));
    }),
  );
}

export function noteDeclared(id: pulumi.Input<string>, type: string): void {
  if (typeof id === "string") currentRun().ids.set(id, type);
}

/** The ids of resources, by the option that keeps them. */
export interface Kept {
  readonly retained: readonly string[];
  readonly protected: readonly string[];
}

/**
 * Records whether a resource outlives a destroy, if its id is a plain string. If several clusters have the id, an option
 * on one counts for all.
 *
 * @param contents the members of a group, or the resource of a clone
 */
export function noteLifetime(
  id: pulumi.Input<string>,
  contents: readonly (string | undefined)[],
  options: pulumi.CustomResourceOptions = {},
): void {
  if (typeof id !== "string") return;
  const run = currentRun();
  if (options.protect) run.protected.add(id);
  if (options.retainOnDelete || options.id || options.urn) run.retained.add(id);
  const known = contents.filter((one) => one !== undefined);
  if (known.length > 0) run.contents.set(id, known);
}

/**
 * Tells a group or a clone which of its resources Pulumi does not delete with it. The value is computed in the next turn
 * of the event loop, because members may be declared after their group.
 *
 * @param own the options of the group or the clone: if one keeps that too, nothing needs to be recorded for it
 */
export function keptInput(
  contents: readonly (string | undefined)[],
  own: pulumi.CustomResourceOptions = {},
): Promise<Kept> {
  const run = currentRun();
  // A cloned group is kept if one of its members is.
  const among = (kept: ReadonlySet<string>): string[] =>
    contents
      .filter((id) => id !== undefined)
      .filter((id) =>
        [id, ...(run.contents.get(id) ?? [])].some((one) => kept.has(one)),
      );
  return new Promise((resolve) =>
    setImmediate(() =>
      resolve({
        retained: own.retainOnDelete ? [] : among(run.retained),
        protected: own.protect ? [] : among(run.protected),
      }),
    ),
  );
}

/**
 * Tells the provider which resources the program declares, and which of them outlive a destroy. A constraint needs both
 * to decide whether it is deleted together with its resources. The provider does not store this input.
 *
 * @param withAllIds false for a constraint whose resources never change, which keeps the input short
 */
export function inventoryInput(withAllIds: boolean): pulumi.Output<string> {
  const run = currentRun();
  return atEnd(() =>
    JSON.stringify({
      ...(withAllIds ? { all: [...run.ids.keys()] } : {}),
      protected: [...run.protected],
      retained: [...run.retained],
    }),
  );
}

/**
 * Tells the provider which of the resources that an object names are the program's own: Pulumi may ask about it before these, and
 * nobody has to look for what this very run makes. The provider keeps none of it.
 */
export function ownInput(
  named: readonly (string | undefined)[],
): pulumi.Output<string> {
  const { ids } = currentRun();
  return atEnd(() =>
    JSON.stringify(named.filter((id) => id !== undefined && ids.has(id))),
  );
}

/** The same of all that are of one type: one may take what another gives up, and Pulumi may ask about it before that. */
export function ownOfType(type: string): pulumi.Output<string> {
  const { ids } = currentRun();
  return atEnd(() =>
    JSON.stringify([...ids.keys()].filter((id) => ids.get(id) === type)),
  );
}

/**
 * Tells the provider what the program calls the resource, which asks what two of them both are to be. Those of one name, with
 * other parents, are counted. The provider keeps none of it.
 */
export function ownName(type: string, name: string): string {
  const { named } = currentRun();
  const key = `${type} ${name}`;
  const count = (named.get(key) ?? 0) + 1;
  named.set(key, count);
  return count === 1 ? `"${name}"` : `"${name}" (${count})`;
}

export function noteGroup(id: pulumi.Input<string>): void {
  const run = currentRun();
  if (typeof id === "string") run.groups?.push(id);
  else run.groups = undefined;
}

/** Tells the provider which groups there are, for a member whose group nobody declares. The provider keeps none of it. */
export function groupsInput(): pulumi.Output<string | undefined> {
  const run = currentRun();
  return atEnd(() => run.groups && JSON.stringify(run.groups));
}

/**
 * Tells the provider the members of a resource's group in their order. Pulumi checks the group only after it has created a
 * replaced member, which must not start ahead of a new predecessor. The provider does not store this input.
 */
export function memberOrderInput(
  group: unknown,
): pulumi.Output<string | undefined> {
  const { contents } = currentRun();
  return atEnd(() => {
    const members = typeof group === "string" && contents.get(group);
    return members ? JSON.stringify(members) : undefined;
  });
}

/**
 * In preview, tells the provider how many resources it will be asked about: when it has been asked about the last one, it can say
 * what comes of all of them. The provider keeps none of it.
 */
export function countInput(): pulumi.Output<string | undefined> {
  const run = currentRun();
  run.count += 1;
  return atEnd(() =>
    pulumi.runtime.isDryRun() ? String(run.count) : undefined,
  );
}

/** What holds once all that the program declares in one go is declared. */
function atEnd<Value>(
  value: () => Value | Promise<Value>,
): pulumi.Output<Value> {
  return pulumi.output(
    new Promise<Value>((resolve) => setImmediate(() => resolve(value()))),
  ) as pulumi.Output<Value>;
}

/**
 * Tells the provider what the program's other resources are to be: Pulumi asks it about one after the other, and whoever
 * takes over a unit or an address may be asked about before the one that gives it up. The provider keeps none of it.
 */
export function programInput(
  id: pulumi.Input<string>,
  value: pulumi.Input<string>,
  where: Whereabouts,
): pulumi.Output<string> {
  const { declared, written } = currentRun();
  if (typeof id === "string" && typeof value === "string") {
    declared.push({ id, value, where });
    written.clear();
  }
  const write = async (): Promise<string> => {
    await othersKnown(declared);
    const here: Record<string, string[]> = {};
    for (const one of declared)
      if (!isElsewhere(where, one.where)) (here[one.id] ??= []).push(one.value);
    return JSON.stringify(here);
  };
  return where.known.apply(() =>
    atEnd(() => {
      const way = JSON.stringify(where.way);
      const text = written.get(way) ?? write();
      written.set(way, text);
      return text;
    }),
  );
}

/**
 * Tells the provider which findings the stack silences, by their names in docs/lint.md. The provider keeps none of it.
 *
 * @param text what is configured
 * @throws RunError where the configuration holds no list of names.
 */
export function ignoredInput(
  text = new pulumi.Config("pacemaker").get("ignore"),
): { __ignored?: string } {
  if (text === undefined) return {};
  if (!isListOfTexts(text))
    throw new pulumi.RunError(
      `pacemaker:ignore is ${text}, but must be a list of names: pulumi config rm pacemaker:ignore, then ` +
        `pulumi config set --path 'pacemaker:ignore[0]' NAME`,
    );
  return { __ignored: text };
}

/**
 * Tells the provider the longest outage that the stack promises. The provider keeps none of it.
 *
 * @param text what is configured
 */
export function promiseInput(
  text = new pulumi.Config("pacemaker").get("longestOutage"),
): { __longestOutage?: string } {
  return text === undefined ? {} : { __longestOutage: text };
}

function isListOfTexts(json: string): boolean {
  try {
    const value: unknown = JSON.parse(json);
    return (
      Array.isArray(value) && value.every((one) => typeof one === "string")
    );
  } catch {
    return false;
  }
}
