/**
 * The manifest describes a whole program to handlers, which Pulumi calls for one resource at a time. `buildManifest` is
 * the only builder. The classes in sdk/, the plugin and the dry run each feed it with their declarations.
 */
import { outlineProgram, outlineResource, type Outline, type ProgramOutline } from "../../pacemaker/model/outline";
import type { TraitInputs, Traits } from "../../pacemaker/model/traits";

/** One resource of the program, reduced to what others need to know. It lists only ids that are known already. */
export interface Declaration {
  readonly type: string;
  readonly traits: Traits;
  /** Undefined if the id is an Output. */
  readonly id: string | undefined;
  readonly group: string | undefined;
  readonly contents: readonly string[];
  readonly constrains: readonly string[];
  readonly tags: readonly string[];
  /** All resources that must exist before this one. */
  readonly references: readonly string[];
  readonly exclusiveValue: string | undefined;
  readonly maxDisruption: string | undefined;
  readonly outline?: Outline | undefined;
  /** Whether it has the `protect` option. */
  readonly isProtected?: boolean;
  /** Whether Pulumi never deletes it: it has `retainOnDelete`, or is only looked up. */
  readonly isRetained?: boolean;
}

type ListsById = Readonly<Record<string, readonly string[]>>;

/** Which resources a program has, and which of them outlive a destroy. */
export interface Inventory {
  /** Every id. The constraints made by `prefers`, `avoids`, `with` and `after` omit the list to keep their input short. */
  readonly all?: readonly string[] | undefined;
  readonly protected: readonly string[];
  readonly retained: readonly string[];
}

export interface Manifest {
  /** By id: the address or the systemd unit that the program gives to the resource. */
  readonly exclusiveValues: ListsById;
  /** By id: the constraints and the clone that the program declares for the resource. */
  readonly constraints: ListsById;
  /** By id: `maxDisruption`. */
  readonly limits: Readonly<Record<string, string>>;
  /** By id: the resource type. */
  readonly types: ReadonlyMap<string, string>;
  readonly inventory: Inventory;
  /** The ids of all groups. Undefined if one of them is not known yet. */
  readonly groups: readonly string[] | undefined;
  /** Whether the program has a fencing device. The cluster of a device is not known before its Cluster exists. */
  readonly hasFencingDevice: boolean;
  readonly outline: ProgramOutline;
  /** By group or clone: the resources in it, in order. */
  readonly contents: ReadonlyMap<string, readonly string[]>;
}

const asText = (value: unknown): string | undefined => (typeof value === "string" ? value : undefined);

/** @param idOf returns the id behind a reference to a resource, if it is known. By default only strings are ids. */
export function describeResource(
  { name, traits }: { readonly name: string; readonly traits: Traits },
  inputs: TraitInputs,
  idOf: (reference: unknown) => string | undefined = asText,
): Declaration {
  const idsOf = (trait: Traits["contents"]): string[] =>
    (trait?.(inputs) ?? []).flatMap((reference) => idOf(reference) ?? []);
  const contents = idsOf(traits.contents);
  const constrains = [...new Set(idsOf(traits.constrains))];
  const tags = [...new Set(idsOf(traits.tags))];
  const required = idsOf(traits.requires);
  const id = asText(inputs.resourceId);
  return {
    type: name,
    traits,
    id,
    group: asText(inputs.group),
    contents,
    constrains,
    tags,
    references: [...new Set([...constrains, ...contents, ...required, ...tags])],
    exclusiveValue: asText(traits.exclusiveInput && inputs[traits.exclusiveInput]),
    // The limit of a file resource applies only to its own rollout, and its id may equal that of a CIB object.
    maxDisruption: traits.managesFiles ? undefined : asText(inputs.maxDisruption),
    outline: id === undefined ? undefined : outlineResource(traits, inputs, id, { contents, constrains }),
  };
}

type Identified = Declaration & { readonly id: string };

const hasId = (declaration: Declaration): declaration is Identified => declaration.id !== undefined;

/**
 * Builds the manifest for one cluster.
 *
 * @param local the resources in that cluster, which give the exclusive values, the constraints and the limits
 * @param all the resources in all clusters of the program. If several have the same id, `protect` or `retainOnDelete` on
 *   one of them counts for all.
 */
export function buildManifest(local: readonly Declaration[], all: readonly Declaration[] = local): Manifest {
  const inCluster = local.filter(hasId);
  const inProgram = all.filter(hasId).filter(({ traits }) => !traits.isUnlisted);
  const types = new Map(inProgram.map(({ id, type }) => [id, type]));
  const inCib = inProgram.filter(({ traits }) => !traits.managesFiles);
  const groups = all.filter(({ traits }) => traits.container === "group");
  return {
    exclusiveValues: groupPairs(
      inCluster.flatMap(({ id, exclusiveValue }) => (exclusiveValue === undefined ? [] : [[id, exclusiveValue]])),
    ),
    constraints: constraintsByResource(inCluster),
    limits: Object.fromEntries(
      inCluster.flatMap(({ id, maxDisruption }) => (maxDisruption === undefined ? [] : [[id, maxDisruption]])),
    ),
    types,
    inventory: {
      all: [...types.keys()],
      protected: uniqueIds(inCib.filter(({ isProtected }) => isProtected)),
      retained: uniqueIds(inCib.filter(({ isRetained }) => isRetained)),
    },
    groups: groups.every(hasId) ? groups.map(({ id }) => id) : undefined,
    hasFencingDevice: all.some(({ traits }) => traits.fences),
    outline: outlineProgram(local, all),
    contents: new Map(inCib.filter(({ contents }) => contents.length > 0).map(({ id, contents }) => [id, contents])),
  };
}

/** A constraint on a tag is listed for the tag and for each resource in it. */
function constraintsByResource(declarations: readonly Identified[]): ListsById {
  const tagged = groupPairs(declarations.flatMap(({ id, tags }) => tags.map((resource) => [id, resource] as const)));
  return groupPairs(
    declarations.flatMap(({ id, constrains }) =>
      constrains
        .flatMap((named) => [named, ...(Object.hasOwn(tagged, named) ? tagged[named]! : [])])
        .map((resource) => [resource, id] as const),
    ),
  );
}

const uniqueIds = (declarations: readonly Identified[]): string[] => [...new Set(declarations.map(({ id }) => id))];

function groupPairs(pairs: readonly (readonly [string, string])[]): ListsById {
  const lists = new Map<string, string[]>();
  for (const [key, value] of pairs) {
    if (!lists.has(key)) lists.set(key, []);
    lists.get(key)!.push(value);
  }
  return Object.fromEntries(lists);
}
