/** What a session knows about the program: the manifest excerpts received so far, and the resources checked so far. */
import type { ManifestExcerpt } from "./codec";
import type { Inputs } from "./inputs";
import { describeResource, type Inventory, type Manifest } from "./manifest";
import type { FloatingAddress } from "../../pacemaker/model/addresses";
import type { Outline, ProgramOutline } from "../../pacemaker/model/outline";
import type { TypeDescription } from "./typeFacts";

/** A resource whose inputs Pulumi has passed to `check`. */
export interface DeclaredResource {
  readonly type: TypeDescription;
  readonly inputs: Inputs;
}

/** The keys that lead to an input, or to a value inside it. */
type InputPath = readonly string[];

/** The answers cover what is known so far in this run. queries.ts combines them with the CIB. */
export class KnownProgram {
  private exclusiveValues: Manifest["exclusiveValues"] = {};
  private constraints: Manifest["constraints"] = {};
  private limits: Manifest["limits"] = {};
  private inventory?: Inventory;
  private ignoredFindings: readonly string[] = [];
  private longestOutageMs?: number;
  private hasPartialManifest = false;
  private hasFencingDevice = false;
  private declaredOutline: ProgramOutline = { resources: [], hasPrimitives: false, isComplete: false };

  /** The ids that are known to be in the program: those that were checked, and those that a checked resource names. */
  private readonly declaredIds = new Set<string>();
  /** By group: the order of its members according to the manifest, which is known before the group is checked. */
  private readonly memberOrders = new Map<string, readonly string[]>();

  /** By type and id: the checked resources. */
  private readonly resources = new Map<string, DeclaredResource>();
  /** By kind and id: the outlines of the checked resources, in which no input is an Output. */
  private readonly outlines = new Map<string, Outline>();
  /** By checked member: its declared group. */
  private readonly memberships = new Map<string, string>();
  /** By checked group: its members. */
  private readonly groups = new Map<string, readonly string[]>();
  /** By checked clone: the resource in it. */
  private readonly clones = new Map<string, string>();
  /** By checked resource that must run on a single node: why it cannot be cloned. */
  private readonly cloneRefusals = new Map<string, string>();

  /** By claim, such as "the property stonith-enabled": the resource that declares it. */
  private readonly claims = new Map<string, string>();
  /** By object key: the display name of the resource that has this id. */
  private readonly idOwners = new Map<string, string>();
  /** By object key: the paths of the resource's `replaceOnChanges` option. */
  private readonly replaceOnChanges = new Map<string, readonly InputPath[]>();
  /** In a dry run: the ids that Pulumi leaves unchanged, each with whether the object is in the CIB. */
  private unchanged: ReadonlyMap<string, boolean> = new Map();

  /** The ids and the claims that belong to other stacks. This run deletes none of them. */
  private readonly foreign = new Set<string>();
  /** By id: the former name of the stack, which the object's mark has until its resource is updated. */
  readonly formerStacks = new Map<string, string>();
  /**
   * By resource id: the floating addresses of a component that is being created. `exclusiveValues` may lack them until
   * Pulumi has checked their resources, if `ip` is an Output or the program is in another language.
   */
  readonly componentAddresses = new Map<string, FloatingAddress>();

  /** @param original for a shadow session, what the real session knows. A dry run may cover only some of the resources. */
  constructor(readonly original?: KnownProgram) {}

  /** Takes over the sections of an excerpt that do not depend on which resource carried it. */
  merge(excerpt: ManifestExcerpt): void {
    const { inventory } = excerpt;
    this.exclusiveValues = excerpt.exclusiveValues ?? this.exclusiveValues;
    this.constraints = excerpt.constraints ?? this.constraints;
    this.limits = excerpt.limits ?? this.limits;
    this.ignoredFindings = excerpt.ignoredFindings ?? this.ignoredFindings;
    this.hasPartialManifest ||= excerpt.isPartial === true;
    this.hasFencingDevice ||= excerpt.hasFencingDevice === true;
    this.declaredOutline = excerpt.outline ?? this.declaredOutline;
    for (const id of excerpt.declaredIds ?? []) this.declaredIds.add(id);
    if (inventory) this.inventory = { ...inventory, all: inventory.all ?? this.inventory?.all };
  }

  /** Records the inputs of a checked resource. */
  add(type: TypeDescription, inputs: Inputs): void {
    const id = inputs.resourceId;
    const { group, contents, outline } = describeResource(type, inputs);
    if (outline) this.outlines.set(`${outline.kind} ${id}`, outline);
    this.declaredIds.add(id);
    this.resources.set(`${type.name} ${id}`, { type, inputs });
    if (type.cloneRefusal) this.cloneRefusals.set(id, type.cloneRefusal(inputs));
    if (group !== undefined) this.memberships.set(id, group);
    if (type.traits.container === "group") this.groups.set(id, contents);
    if (type.traits.container === "clone" && contents[0] !== undefined) this.clones.set(id, contents[0]);
  }

  /** Whether the program is in another language, so that only the resources checked so far are known. */
  isPartial(): boolean {
    return this.hasPartialManifest;
  }

  declaresFencingDevice(): boolean {
    return this.hasFencingDevice;
  }

  /** Returns the outline from the manifest, completed by the resources that Pulumi has checked. */
  outline(): ProgramOutline {
    const { resources, hasPrimitives, isComplete } = this.declaredOutline;
    const checked = [...this.outlines.values()];
    return {
      resources: [...resources.filter(({ kind, id }) => !this.outlines.has(`${kind} ${id}`)), ...checked],
      hasPrimitives: hasPrimitives || checked.some(({ kind }) => kind === "primitive"),
      isComplete,
    };
  }

  /** Records that the program declares the id, without the resource's inputs. */
  recordDeclared(id: string): void {
    this.declaredIds.add(id);
  }

  /** Whether the program is known to declare the id. This is always false in a destroy, which checks no resources. */
  isDeclared(id: string): boolean {
    return this.declaredIds.has(id);
  }

  /** Records objects and settings that belong to other stacks, by their ids and claims. */
  recordForeign(names: readonly string[]): void {
    for (const name of names) this.foreign.add(name);
  }

  isForeign(id: string): boolean {
    return this.foreign.has(id);
  }

  /** Like `isDeclared`, but it also counts the objects of other stacks, and the resources that a dry run does not cover. */
  keeps(id: string): boolean {
    return this.isDeclared(id) || this.isForeign(id) || this.original?.isDeclared(id) === true;
  }

  /** Whether it is certain that the program does not declare the id, even before Pulumi has checked all resources. */
  hasDropped(id: string): boolean {
    const { all } = this.inventory ?? this.original?.inventory ?? {};
    return all !== undefined && !all.includes(id) && !this.keeps(id);
  }

  /** Returns how Pulumi treats a resource on destroy, or undefined if the program is not known to declare it. */
  lifetimeOf(id: string): "deleted" | "protected" | "retained" | undefined {
    if (this.inventory?.retained.includes(id)) return "retained";
    if (this.inventory?.protected.includes(id)) return "protected";
    return this.isDeclared(id) || this.inventory?.all?.includes(id) ? "deleted" : undefined;
  }

  checkedResources(): DeclaredResource[] {
    return [...this.resources.values()];
  }

  /** Returns the inputs of a resource, if Pulumi has checked it. */
  declaredAs(type: string, id: string): object | undefined {
    return this.resources.get(`${type} ${id}`)?.inputs;
  }

  /**
   * Returns the ids of the constraints and clones that the program declares for any of the resources. The search is
   * transitive: for a group it finds the group's clone, and the constraints on that clone.
   */
  declaredOn(ids: readonly string[]): string[] {
    const found = new Set(ids);
    for (const id of found) for (const constraint of this.constraints[id] ?? []) found.add(constraint);
    return [...found].filter((id) => !ids.includes(id));
  }

  /** Returns the addresses or systemd units that the program gives to the resource. */
  exclusiveValuesOf(id: string): readonly string[] | undefined {
    return this.exclusiveValues[id];
  }

  allExclusiveValues(): [id: string, values: readonly string[]][] {
    return Object.entries(this.exclusiveValues);
  }

  disruptionLimits(): [id: string, maxDisruption: string][] {
    return Object.entries(this.limits);
  }

  /** Returns the `group` input of a checked resource. */
  groupOf(member: string): string | undefined {
    return this.memberships.get(member);
  }

  /** Returns the checked resources whose `group` input names the group, whether or not the group lists them. */
  resourcesNaming(group: string): string[] {
    return [...this.memberships.keys()].filter((id) => this.groupOf(id) === group);
  }

  /** Returns the `members` input of a checked group. */
  membersOf(group: string): readonly string[] | undefined {
    return this.groups.get(group);
  }

  /** Returns the checked groups that list the resource as a member. */
  groupsListing(id: string): string[] {
    return [...this.groups].filter(([, members]) => members.includes(id)).map(([group]) => group);
  }

  recordMemberOrder(group: string, members: readonly string[]): void {
    this.memberOrders.set(group, members);
  }

  memberOrderOf(group: string): readonly string[] | undefined {
    return this.memberOrders.get(group);
  }

  checkedClones(): [clone: string, content: string][] {
    return [...this.clones];
  }

  /** Returns why a checked resource cannot be cloned, or undefined if it can. */
  cloneRefusalOf(id: string): string | undefined {
    return this.cloneRefusals.get(id);
  }

  /**
   * Records the settings that a resource claims, in place of its earlier claims. If two resources managed one setting,
   * each update of one would undo the other.
   *
   * @returns the first claim that another resource holds already, and that resource
   */
  claim(resource: string, wanted: readonly string[]): { readonly claimed: string; readonly by: string } | undefined {
    release(this.claims, resource);
    for (const claimed of wanted) {
      const by = this.claims.get(claimed);
      if (by !== undefined) return { claimed, by };
      this.claims.set(claimed, resource);
    }
    return undefined;
  }

  /**
   * Records the id of a resource, in place of its earlier one.
   *
   * @param resource a name that is unique in the program
   * @returns the other resource that has this id already, if there is one
   */
  claimId(resource: string, id: string): string | undefined {
    release(this.idOwners, resource);
    const owner = this.idOwners.get(id);
    if (owner === undefined) this.idOwners.set(id, resource);
    return owner;
  }

  /** Returns the claims of all resources but the given one, and those of other stacks. */
  claimedElsewhere(resource: string): ReadonlySet<string> {
    const claims = [...this.claims].filter(([, by]) => by !== resource).map(([claimed]) => claimed);
    return new Set([...claims, ...this.foreign]);
  }

  recordReplaceOnChanges(objectKey: string, paths: readonly InputPath[]): void {
    this.replaceOnChanges.set(objectKey, paths);
  }

  replaceOnChangesOf(objectKey: string): readonly InputPath[] {
    return this.replaceOnChanges.get(objectKey) ?? [];
  }

  /** Records, for a dry run, all ids that Pulumi leaves unchanged. */
  recordUnchanged(ids: readonly string[], isInCib: (id: string) => boolean): void {
    this.unchanged = new Map(ids.map((id) => [id, isInCib(id)]));
  }

  /** Whether a dry run leaves the resource unchanged. This is always false outside of a dry run. */
  isUnchanged(id: string): boolean {
    return this.unchanged.has(id);
  }

  /** Whether the CIB lacks an object that a dry run leaves unchanged, and therefore will not create. */
  staysMissing(id: string): boolean {
    return this.unchanged.get(id) === false;
  }

  /** Returns the names in `pacemaker:ignore`. */
  ignoredLintRules(): readonly string[] {
    return this.ignoredFindings;
  }

  recordPromisedOutage(milliseconds: number): void {
    this.longestOutageMs = milliseconds;
  }

  /** Returns `pacemaker:longestOutage`, if it is set and valid. */
  promisedOutageMs(): number | undefined {
    return this.longestOutageMs;
  }
}

function release(owners: Map<string, string>, resource: string): void {
  for (const [key, owner] of owners) if (owner === resource) owners.delete(key);
}
