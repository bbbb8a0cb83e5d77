/**
 * How the manifest reaches the provider. A dynamic provider sees only the inputs of one resource, so every resource
 * carries two hidden inputs, which `check` reads and removes: `__manifest` and `__resource`. Some parts of a
 * component also carry `__component`.
 */
import type { Declaration, Inventory, Manifest } from "./manifest";

/** The part of the manifest that one resource carries. Sending all of it with each resource would be too slow. */
export interface ManifestExcerpt extends Partial<
  Pick<Manifest, "exclusiveValues" | "constraints" | "limits" | "groups" | "hasFencingDevice" | "outline">
> {
  /** Ids that the program declares, although Pulumi may not have checked them yet. */
  readonly declaredIds?: readonly string[];
  readonly inventory?: Inventory;
  /** The declared order of the members of this resource's group. */
  readonly memberOrder?: readonly string[];
  /** The stack's `pacemaker:ignore`: the names of lint rules to silence. */
  readonly ignoredFindings?: readonly string[];
  /** The stack's `pacemaker:longestOutage`. */
  readonly longestOutage?: string;
  /** Whether only the resources checked so far are known. The plugin does not see the rest of the program. */
  readonly isPartial?: boolean;
}

/** The `__resource` input: facts about the resource itself that Pulumi does not pass to a dynamic provider. */
export interface ResourceInfo {
  /** The Pulumi name in quotes, with a number if several resources of the type have that name. */
  readonly displayName?: string;
  /** The URN. It is not stored, because an alias or `pulumi state rename` would make it stale. */
  readonly urn?: string;
  /** The `replaceOnChanges` option. The engine applies it only if a diff lists the changed inputs, which ours cannot. */
  readonly replaceOnChanges?: readonly string[];
  /** The paths of the inputs that the program has marked as secret. */
  readonly secretPaths?: readonly (readonly string[])[];
  /** How many resources of this package the program declares. It is sent only in a preview. */
  readonly resourceCount?: number;
}

/** The `__component` input: the parts of the component that the resource belongs to. It is not sent in a preview. */
export interface ComponentInfo {
  readonly urn: string;
  /** A list of `ComponentPart` as JSON, in which no part depends on a later one. Most runs need not parse it. */
  readonly parts: string;
  /** False if parts are left out, because their inputs were not known in time. */
  readonly isComplete: boolean;
  /** Whether an input of a part has failed in the program, so that the part will never be registered. */
  readonly hasFailed: boolean;
}

export interface ComponentPart {
  readonly urn: string;
  /** The name of its resource type, such as "floatingIp". */
  readonly type: string;
  readonly inputs: Record<string, unknown>;
  /** Its `__manifest`. The parts that the plugin declares have none. */
  readonly manifest?: Record<string, string>;
  readonly secretPaths: NonNullable<ResourceInfo["secretPaths"]>;
}

/**
 * Whether a resource carries the list of the program's addresses and units. A resource that manages files needs the
 * addresses to find the node that already serves clients at one of them, although Pacemaker does not manage it yet.
 */
export const needsExclusiveValues = ({ exclusiveInput, managesFiles }: Declaration["traits"]): boolean =>
  exclusiveInput !== undefined || managesFiles === true;

/**
 * Selects what the handlers of one resource need, even if Pulumi calls them before it has checked any other resource.
 *
 * @param withAllIds whether the inventory lists every id of the program
 */
export function excerptFor(
  manifest: Manifest,
  { type, traits, group, constrains, contents }: Declaration,
  { isMember, withAllIds }: { isMember: boolean; withAllIds: boolean },
): ManifestExcerpt {
  const { exclusiveValues, constraints, limits, inventory, types } = manifest;
  const hasConstraints = Object.keys(constraints).length > 0;
  const declaredIds = traits.swapsWithPeers
    ? [...types.keys()].filter((id) => types.get(id) === type)
    : [...new Set([...constrains, ...contents])].filter((id) => types.has(id));
  return {
    limits,
    outline: manifest.outline,
    ...(needsExclusiveValues(traits) && { exclusiveValues }),
    ...(traits.waitsForConstraints && hasConstraints && { constraints }),
    ...(declaredIds.length > 0 && { declaredIds }),
    // A constraint needs the inventory to decide whether it is deleted together with its resources.
    ...(traits.constrains && { inventory: withAllIds ? inventory : { ...inventory, all: undefined } }),
    // A fencing device is compared with those that the program drops.
    ...(traits.fences && { inventory }),
    ...(traits.isUnlisted && manifest.hasFencingDevice && { hasFencingDevice: true }),
    // Pulumi checks a group only after it has created a replaced member, which must not start ahead of a new predecessor.
    ...(isMember && { groups: manifest.groups, memberOrder: manifest.contents.get(group ?? "") }),
  };
}

/** Encodes each section as its own JSON text. Most sections are equal for all resources, and are then parsed only once. */
export function encodeManifest(excerpt: ManifestExcerpt): Record<string, string> {
  return Object.fromEntries(
    Object.entries(excerpt)
      .filter(([, section]) => section !== undefined)
      .map(([name, section]) => [name, JSON.stringify(section)]),
  );
}

/** Reads `__resource`. With `ignoreChanges: ["*"]` Pulumi sends the stored inputs, which do not have it. */
export function resourceInfoOf({ __resource }: Readonly<Record<string, unknown>>): ResourceInfo {
  return typeof __resource === "object" && __resource !== null ? __resource : {};
}

export function componentInfoOf({ __component }: Readonly<Record<string, unknown>>): ComponentInfo | undefined {
  return typeof __component === "object" && __component !== null ? (__component as ComponentInfo) : undefined;
}

export const partsOf = ({ parts }: ComponentInfo): ComponentPart[] => JSON.parse(parts) as ComponentPart[];

const maxCachedSections = 20;

/** Decodes `__manifest`, with a cache of the sections that were used last. */
export class ManifestDecoder {
  private readonly cache = new Map<string, unknown>();

  /** Returns an empty excerpt if the input is missing, or is unknown in a preview. */
  decode(input: unknown): ManifestExcerpt {
    if (typeof input !== "object" || input === null) return {};
    return Object.fromEntries(Object.entries(input).map(([name, text]) => [name, this.parse(String(text))]));
  }

  private parse(text: string): unknown {
    const section: unknown = this.cache.get(text) ?? JSON.parse(text);
    this.cache.delete(text);
    this.cache.set(text, section);
    const [oldest] = this.cache.keys();
    if (this.cache.size > maxCachedSections) this.cache.delete(oldest!);
    return section;
  }
}
