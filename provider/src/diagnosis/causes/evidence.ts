import { isClone } from "../../model/inherited";
import { indexBy, type Lookup } from "../../model/lookup";
import {
  chainOf,
  primitivesIn,
  resolve,
  type Placement,
  type PlacedObject,
} from "../../model/placement";
import type { Simulated } from "../../model/simulatedStatus";
import type { Diagnostic } from "../diagnostic";

/** What the configuration alone tells. */
export interface Configured {
  readonly placement: Placement;
  /** In milliseconds. */
  readonly now: number;
}

/** What causes are read from, all of one moment. */
export interface Evidence extends Configured {
  readonly simulated: Simulated;
}

/** A cause that keeps a resource off some nodes. */
export interface NodeCause {
  /** Identifies the constraint or setting. Causes with the same key are merged into one diagnostic. */
  readonly key: string;
  readonly nodes: readonly string[];
  /** Whether the nodes lack capacity. The scheduler checks capacity after scoring, so the scores do not show it. */
  readonly lacksCapacity?: boolean;
  /** Builds the diagnostic for the given nodes. */
  readonly diagnose: (nodes: readonly string[]) => Diagnostic;
}

/** The nodes on which something could be started now. */
export function usableNodes({ simulated }: Evidence): string[] {
  return simulated.nodes
    .filter(
      (node) =>
        node.online &&
        !node.pending &&
        !node.standby &&
        !node.standbyOnFail &&
        !node.maintenance &&
        !node.unclean &&
        !node.shutdown,
    )
    .map(({ name }) => name);
}

/** Whether a node is in standby until its next start, as a drill has it: "pcs node unstandby" knows nothing of that. */
export function isInPassingStandby(
  { placement }: Pick<Configured, "placement">,
  name: string,
): boolean {
  return placement.nodes.some(
    (node) =>
      node.name === name &&
      node.attributes.get("standby")?.isTransient === true,
  );
}

/** The command that ends a node's standby. */
export const unstandby = (
  evidence: Pick<Configured, "placement">,
  name: string,
): string =>
  isInPassingStandby(evidence, name)
    ? `crm_attribute --node ${name} --name standby --lifetime reboot --delete`
    : `pcs node unstandby ${name}`;

/** The resource, the members before it in its group, and all that holds it: what forbids these a place forbids it to it. */
export function subjectsOf({ placement }: Evidence, id: string): string[] {
  const chain = chainOf(placement, id);
  return [...membersBefore(placement, id), ...chain.map((one) => one.id)];
}

export function membersBefore(placement: Placement, id: string): string[] {
  const parent = placement.objects.get(placement.objects.get(id)?.parent ?? "");
  return parent?.kind === "group"
    ? parent.children.slice(0, parent.children.indexOf(id))
    : [];
}

/** What a person would call it: the outermost group around a primitive, or itself. */
export function unitOf({ placement }: Evidence, id: string): string {
  return chainOf(placement, id).at(-1)?.id ?? id;
}

/** Those of the subjects that an id in a constraint means: directly, by a tag or by a template. */
export function meant(
  { placement }: Pick<Configured, "placement">,
  reference: string | undefined,
  subjects: readonly string[],
): string[] {
  if (reference === undefined) return [];
  const resolved = placement.memo(cachedResolver, placement)(reference);
  return subjects.filter((id) => resolved.has(id));
}

/** Resolves each id once: a tag or a template may stand for most resources of the cluster. */
function cachedResolver(
  placement: Placement,
): (reference: string) => ReadonlySet<string> {
  const known = new Map<string, ReadonlySet<string>>();
  return (reference) => {
    const resolved =
      known.get(reference) ?? new Set(resolve(placement, reference));
    known.set(reference, resolved);
    return resolved;
  };
}

/**
 * The nodes that a name in a status stands for: the name of a bundle's container, for the node on which its connection runs,
 * which is a resource of that name.
 */
export function hostsOf(
  { simulated }: Pick<Evidence, "simulated">,
  name: string,
): readonly string[] {
  if (simulated.nodes.some((node) => node.name === name)) return [name];
  const connection = simulated.instances.get(name);
  return connection ? connection.flatMap(({ nodes }) => nodes) : [name];
}

/** What of it runs: the primitives in it, or the containers of a bundle that holds none. */
export function partsOf(
  { placement, simulated }: Pick<Evidence, "placement" | "simulated">,
  id: string,
): string[] {
  const primitives = primitivesIn(placement, id);
  if (primitives.length > 0 || placement.objects.get(id)?.kind !== "bundle")
    return primitives;
  return madeFor({ placement, simulated }, id).filter((one) =>
    isContainer(id, one),
  );
}

/** The resources that Pacemaker makes for a bundle. */
export function madeFor(
  { placement, simulated }: Pick<Evidence, "placement" | "simulated">,
  bundle: string,
): string[] {
  return placement
    .memo(
      indexByPrefix,
      simulated.instances,
    )([bundle])
    .filter((id) => isMadeFor(bundle, id));
}

function indexByPrefix(instances: Simulated["instances"]): Lookup<string> {
  return indexBy([...instances.keys()], prefixesOf);
}

/** The parts of an id that end before a hyphen. One of them is the id of the bundle, if the resource is made for one. */
function prefixesOf(id: string): string[] {
  return [...id.matchAll(/-/g)].map(({ index }) => id.slice(0, index));
}

function isContainer(bundle: string, id: string): boolean {
  return (
    id.startsWith(`${bundle}-`) &&
    /^(docker|podman|rkt)-\d+$/.test(id.slice(bundle.length + 1))
  );
}

/** Whether Pacemaker makes it for a bundle: a container, its address, or the connection to what is in it. */
export function isMadeFor(bundle: string, id: string): boolean {
  return (
    isContainer(bundle, id) ||
    (id.startsWith(`${bundle}-`) &&
      /^(ip-[\da-f.]+|\d+)$/i.test(id.slice(bundle.length + 1)))
  );
}

/** The object of the configuration that an id of the status belongs to: of a container, its bundle. */
export function declaredAs({ objects }: Placement, id: string): string {
  if (objects.has(id)) return id;
  const bundle = prefixesOf(id).find(
    (prefix) =>
      objects.get(prefix)?.kind === "bundle" && isContainer(prefix, id),
  );
  return bundle ?? id;
}

/** Where it is active: of a group, where all its members are; of a clone, wherever an instance is. */
export function nodesOf(
  evidence: Evidence,
  id: string,
  role?: string,
): string[] {
  const { placement, simulated } = evidence;
  const found = placement.objects.get(id);
  const isPromoted = (one: string) => /^(promoted|master)$/i.test(one);
  const places = partsOf(evidence, id).map((primitive) =>
    (simulated.instances.get(primitive) ?? [])
      .filter((one) =>
        role !== undefined && isPromoted(role)
          ? isPromoted(one.role)
          : one.role !== "Stopped",
      )
      .flatMap(({ nodes }) => nodes)
      .flatMap((node) => hostsOf(evidence, node)),
  );
  const [first = [], ...others] = places;
  return found && isBundle(found)
    ? [...new Set(places.flat())]
    : [...new Set(first)].filter((node) =>
        others.every((nodes) => nodes.includes(node)),
      );
}

function isBundle(found: PlacedObject): boolean {
  return isClone(found) && found.kind === "bundle";
}

/** The primitive of it that is active nowhere, and its role; or itself, where it is a bundle of containers alone. */
export function stoppedPart(
  evidence: Pick<Evidence, "placement" | "simulated">,
  id: string,
): { id: string; role: string } | undefined {
  const { placement, simulated } = evidence;
  const primitives = primitivesIn(placement, id);
  const containers = primitives.length > 0 ? [] : partsOf(evidence, id);
  const parts = [
    ...primitives.map((one) => ({ one, names: [one] })),
    ...(containers.length > 0 ? [{ one: id, names: containers }] : []),
  ];
  for (const { one, names } of parts) {
    const instances = names.flatMap(
      (name) => simulated.instances.get(name) ?? [],
    );
    if (instances.every(({ nodes }) => nodes.length === 0))
      return { id: one, role: instances[0]?.role ?? "Stopped" };
  }
  return undefined;
}

/** What pcs calls it in its commands: from 0.12 on, "pcs resource" refuses a fencing device. */
export function pcsFor(
  { objects }: Pick<Placement, "objects">,
  id: string,
): string {
  const { class: standard } = objects.get(id)?.element.attributes ?? {};
  return standard === "stonith" ? "pcs stonith" : "pcs resource";
}

/** "a", "a and b", "a, b and c". */
export function listed(names: readonly string[]): string {
  return names.length < 2
    ? (names[0] ?? "")
    : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
