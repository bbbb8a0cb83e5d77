/** The data from which causes are derived, and basic queries about resources, groups, bundles and nodes. */
import { isPromoted, type ConfigurationEvidence } from "../../../pacemaker/model/locations";
import { indexBy, type Lookup } from "../../../pacemaker/model/lookup";
import { resourceAndAncestors, primitivesIn, type Placement } from "../../../pacemaker/model/placement";
import type { SimulatedStatus } from "../../../pacemaker/model/simulation";
import type { Diagnostic } from "../diagnostic";

/** The parsed CIB and the scheduler's output for it, both from the same moment. */
export interface Evidence extends ConfigurationEvidence {
  readonly simulated: SimulatedStatus;
}

/** A cause that keeps a resource off some nodes. */
export interface NodeCause {
  /** The resource that the subject must run with, if the cause is that it does not run on these nodes. */
  readonly requiredId?: string;
  /** Identifies the constraint or setting. Causes with the same key are merged into one diagnostic. */
  readonly key: string;
  readonly nodes: readonly string[];
  /** Whether the nodes lack capacity. The scheduler checks capacity after scoring, so the scores do not show it. */
  readonly lacksCapacity?: boolean;
  /** Builds the diagnostic for the given nodes. */
  readonly diagnose: (nodes: readonly string[]) => Diagnostic;
}

/** Returns the nodes on which Pacemaker could start a resource now. */
export function usableNodes({ simulated }: Evidence): string[] {
  return simulated.nodes
    .filter(
      (node) =>
        node.online &&
        !node.pending &&
        !node.standby &&
        !node.isStandbyOnFail &&
        !node.maintenance &&
        !node.unclean &&
        !node.shutdown,
    )
    .map(({ name }) => name);
}

/**
 * Whether a node's standby attribute is transient, as a drill sets it. It lasts until the node restarts, and "pcs node
 * unstandby" does not remove it.
 */
export function isInTransientStandby({ placement }: Pick<ConfigurationEvidence, "placement">, name: string): boolean {
  return placement.nodes.some((node) => node.name === name && node.attributes.get("standby")?.isTransient === true);
}

/** Returns the command that takes a node out of standby. */
export const unstandbyCommand = (evidence: Pick<ConfigurationEvidence, "placement">, name: string): string =>
  isInTransientStandby(evidence, name)
    ? `crm_attribute --node ${name} --name standby --lifetime reboot --delete`
    : `pcs node unstandby ${name}`;

/**
 * Returns the "subjects" of a resource: its earlier group members, itself and its ancestors. A constraint that excludes
 * any of them from a node also excludes the resource.
 */
export function placementSubjectsOf({ placement }: Evidence, id: string): string[] {
  const chain = resourceAndAncestors(placement, id);
  return [...earlierGroupMembers(placement, id), ...chain.map((resource) => resource.id)];
}

/** Returns the members that precede the resource in its group. Empty if it is not in a group. */
export function earlierGroupMembers(placement: Placement, id: string): string[] {
  const parent = placement.objects.get(placement.objects.get(id)?.parent ?? "");
  return parent?.kind === "group" ? parent.children.slice(0, parent.children.indexOf(id)) : [];
}

/** Returns the ID of the outermost group, clone or bundle around a resource, or its own ID if it has no parent. */
export function outermostResourceOf({ placement }: Evidence, id: string): string {
  return resourceAndAncestors(placement, id).at(-1)?.id ?? id;
}

/**
 * Maps a node name from the status to cluster nodes. A bundle's container appears in the status as a node; it maps to
 * the node that runs the connection resource of the same name.
 */
export function hostNodesOf({ simulated }: Pick<Evidence, "simulated">, name: string): readonly string[] {
  if (simulated.nodes.some((node) => node.name === name)) return [name];
  const connection = simulated.instances.get(name);
  return connection ? connection.flatMap(({ nodes }) => nodes) : [name];
}

/** Returns the primitives in a resource, or the containers of a bundle that has no primitive. */
export function runnablePartsOf(
  { placement, simulated }: Pick<Evidence, "placement" | "simulated">,
  id: string,
): string[] {
  const primitives = primitivesIn(placement, id);
  if (primitives.length > 0 || placement.objects.get(id)?.kind !== "bundle") return primitives;
  return implicitResourcesOf({ placement, simulated }, id).filter((resource) => isContainer(id, resource));
}

/** Returns the resources that Pacemaker creates implicitly for a bundle. */
export function implicitResourcesOf(
  { placement, simulated }: Pick<Evidence, "placement" | "simulated">,
  bundle: string,
): string[] {
  return placement
    .memo(
      indexByPrefix,
      simulated.instances,
    )([bundle])
    .filter((id) => isImplicitResourceOf(bundle, id));
}

function indexByPrefix(instances: SimulatedStatus["instances"]): Lookup<string> {
  return indexBy([...instances.keys()], prefixesOf);
}

/** Returns each prefix of an ID that ends before a hyphen. For an implicit resource, one of them is the bundle's ID. */
function prefixesOf(id: string): string[] {
  return [...id.matchAll(/-/g)].map(({ index }) => id.slice(0, index));
}

function isContainer(bundle: string, id: string): boolean {
  return id.startsWith(`${bundle}-`) && /^(docker|podman|rkt)-\d+$/.test(id.slice(bundle.length + 1));
}

/**
 * Whether the ID is that of an implicit resource of the bundle: a container, its IP address or its remote connection.
 */
function isImplicitResourceOf(bundle: string, id: string): boolean {
  return (
    isContainer(bundle, id) ||
    (id.startsWith(`${bundle}-`) && /^(ip-[\da-f.]+|\d+)$/i.test(id.slice(bundle.length + 1)))
  );
}

/** Maps an ID from the status to the configured resource. A container maps to its bundle, any other ID to itself. */
export function configuredIdOf({ objects }: Placement, id: string): string {
  if (objects.has(id)) return id;
  const bundle = prefixesOf(id).find((prefix) => objects.get(prefix)?.kind === "bundle" && isContainer(prefix, id));
  return bundle ?? id;
}

/**
 * Returns the nodes on which a resource is active: for a group, those that run all its members; for a clone or a
 * bundle, those that run an instance.
 *
 * @param role If it is the promoted role, only promoted instances count.
 */
export function activeNodesOf(evidence: Evidence, id: string, role?: string): string[] {
  const { placement, simulated } = evidence;
  const resource = placement.objects.get(id);
  const nodesByPart = runnablePartsOf(evidence, id).map((primitive) =>
    (simulated.instances.get(primitive) ?? [])
      .filter((instance) => (isPromoted(role) ? isPromoted(instance.role) : instance.role !== "Stopped"))
      .flatMap(({ nodes }) => nodes)
      .flatMap((node) => hostNodesOf(evidence, node)),
  );
  const [first = [], ...others] = nodesByPart;
  return resource?.kind === "bundle"
    ? [...new Set(nodesByPart.flat())]
    : [...new Set(first)].filter((node) => others.every((nodes) => nodes.includes(node)));
}

/**
 * Returns the first primitive in a resource that is active on no node, with its role. A bundle without a primitive is
 * returned itself if none of its containers is active.
 */
export function findStoppedPart(
  evidence: Pick<Evidence, "placement" | "simulated">,
  id: string,
): { id: string; role: string } | undefined {
  const { placement, simulated } = evidence;
  const primitives = primitivesIn(placement, id);
  const containers = primitives.length > 0 ? [] : runnablePartsOf(evidence, id);
  const parts = [
    ...primitives.map((primitive) => ({ one: primitive, names: [primitive] })),
    ...(containers.length > 0 ? [{ one: id, names: containers }] : []),
  ];
  for (const { one: partId, names } of parts) {
    const instances = names.flatMap((name) => simulated.instances.get(name) ?? []);
    if (instances.every(({ nodes }) => nodes.length === 0))
      return { id: partId, role: instances[0]?.role ?? "Stopped" };
  }
  return undefined;
}

/** Returns the pcs command group for a resource. Since pcs 0.12, "pcs resource" rejects fencing devices. */
export function pcsCommandFor({ objects }: Pick<Placement, "objects">, id: string): string {
  const { class: standard } = objects.get(id)?.element.attributes ?? {};
  return standard === "stonith" ? "pcs stonith" : "pcs resource";
}

/** Joins names as in "a", "a and b", and "a, b and c". */
export function joinWithAnd(names: readonly string[]): string {
  return names.length < 2 ? (names[0] ?? "") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
