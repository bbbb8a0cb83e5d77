/** What a session knows about the program: the manifest excerpts received so far, and the resources checked so far. */
import type { Inputs, ResourceType } from "../lifecycle/resourceType";
import type { ManifestExcerpt } from "./codec";
import { describeResource, type Inventory, type Manifest } from "./manifest";

/** A resource whose inputs Pulumi has passed to `check`. */
export interface DeclaredResource {
  readonly type: ResourceType;
  readonly inputs: Inputs;
}

export class KnownProgram {
  exclusiveValues: Manifest["exclusiveValues"] = {};
  constraints: Manifest["constraints"] = {};
  limits: Manifest["limits"] = {};
  inventory?: Inventory;
  ignoredFindings: readonly string[] = [];
  longestOutageMs?: number;
  /** Whether the program is in another language, so that only the resources checked so far are known. */
  isPartial = false;

  /** The ids that are known to be in the program: those that were checked, and those that a checked resource names. */
  readonly declaredIds = new Set<string>();
  /** By group: the order of its members according to the manifest, which is known before the group is checked. */
  readonly memberOrders = new Map<string, readonly string[]>();

  /** By type and id: the checked resources. */
  readonly resources = new Map<string, DeclaredResource>();
  /** By checked member: its declared group. */
  readonly memberships = new Map<string, string>();
  /** By checked group: its members. */
  readonly groups = new Map<string, readonly string[]>();
  /** By checked clone: the resource in it. */
  readonly clones = new Map<string, string>();
  /** By checked resource that must run on a single node: why it cannot be cloned. */
  readonly cloneRefusals = new Map<string, string>();

  /** By claim, such as "the property stonith-enabled": the resource that declares it. */
  readonly claims = new Map<string, string>();
  /** By object key: the display name of the resource that has this id. */
  readonly idOwners = new Map<string, string>();
  /** By object key: the paths of the resource's `replaceOnChanges` option, each split into its keys. */
  readonly replaceOnChanges = new Map<string, readonly (readonly string[])[]>();
  /** In a dry run: the ids that Pulumi leaves unchanged, each with whether the object is in the CIB. */
  unchanged: ReadonlyMap<string, boolean> = new Map();

  /** @param original for a shadow session, what the real session knows. A dry run may cover only some of the resources. */
  constructor(readonly original?: KnownProgram) {}

  /** Takes over the sections of an excerpt that do not depend on which resource carried it. */
  merge(excerpt: ManifestExcerpt): void {
    const { inventory } = excerpt;
    this.exclusiveValues = excerpt.exclusiveValues ?? this.exclusiveValues;
    this.constraints = excerpt.constraints ?? this.constraints;
    this.limits = excerpt.limits ?? this.limits;
    this.ignoredFindings = excerpt.ignoredFindings ?? this.ignoredFindings;
    this.isPartial ||= excerpt.isPartial === true;
    for (const id of excerpt.declaredIds ?? []) this.declaredIds.add(id);
    if (inventory) this.inventory = { ...inventory, all: inventory.all ?? this.inventory?.all };
  }

  /** Records the inputs of a checked resource. */
  add(type: ResourceType, inputs: Inputs): void {
    const id = inputs.resourceId;
    const { group, contents } = describeResource(type, inputs);
    this.declaredIds.add(id);
    this.resources.set(`${type.name} ${id}`, { type, inputs });
    if (type.cloneRefusal) this.cloneRefusals.set(id, type.cloneRefusal(inputs));
    if (group !== undefined) this.memberships.set(id, group);
    if (type.traits.container === "group") this.groups.set(id, contents);
    if (type.traits.container === "clone" && contents[0] !== undefined) this.clones.set(id, contents[0]);
  }
}
