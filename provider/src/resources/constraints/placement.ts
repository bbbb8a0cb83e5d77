/** The `prefers`, `avoids`, `with` and `after` inputs, which declare constraints on the resource itself. */
import * as pulumi from "@pulumi/pulumi";
import { ColocationConstraint, LocationConstraint, OrderConstraint } from "./constraints";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { WithArgs, AfterArgs, PlacementArgs } from "../../engine/sdk/placementArgs";
import { idOf, knownId, type ResourceReference } from "../../engine/sdk/reference";

/**
 * Returns the arguments without the placement inputs. It adds the hidden input `__after` with the resources in `with`
 * and `after`, so that Pulumi records a dependency on them and deletes this resource first. The constraints cannot
 * enforce that order, because they are deleted earlier.
 */
export function withoutPlacement<Args extends PlacementArgs>(args: Args): Args {
  const { prefers, avoids, with: colocated, after, ...rest } = args;
  void [prefers, avoids];
  const others = [
    ...toArray<ResourceReference | WithArgs>(colocated),
    ...toArray<ResourceReference | AfterArgs>(after),
  ].map((entry) => idOf(isReference(entry) ? entry : entry.resource));
  return (others.length > 0 ? { ...rest, __after: others } : rest) as Args;
}

type PlacedResource = pulumi.Resource & { readonly resourceId: pulumi.Output<string> };

interface PlacedResourceArgs extends PlacementArgs {
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  resourceId?: pulumi.Input<string> | undefined;
  group?: unknown;
  standby?: unknown;
}

/**
 * Returns the Pulumi name, the common inputs and the options of a child constraint, given its name suffix and CIB id.
 */
type ChildArgsFactory = (
  nameSuffix: string,
  id: string,
) => readonly [
  string,
  { connection: PlacedResourceArgs["connection"]; resourceId: string },
  pulumi.CustomResourceOptions,
];

/**
 * Validates the placement inputs.
 * @throws Error if the resource is a group member or in hot standby, an id is not known synchronously, or a node's
 *   score has a sign.
 */
export function validatePlacementArgs(name: string, args: PlacedResourceArgs): void {
  const [firstInput] = (["prefers", "avoids", "with", "after"] as const).filter(
    (input) => toArray<unknown>(args[input]).length > 0,
  );
  if (firstInput === undefined) return;
  if (args.group !== undefined)
    throw new Error(
      `${name}: ${firstInput} cannot be set on a member of a group, which runs where its group does. Set it on the ` +
        `ResourceGroup.`,
    );
  if (args.standby !== undefined && args.standby !== "cold")
    throw new Error(
      `${name}: ${firstInput} cannot be used with hot standby. Declare the constraint explicitly (new LocationConstraint, ` +
        `ColocationConstraint, OrderConstraint) on the address.`,
    );
  if (typeof (args.resourceId ?? name) !== "string")
    throw new Error(
      `${name}: ${firstInput} needs a resourceId that is a plain string, not an Output. Otherwise, declare the constraint explicitly (new ` +
        `LocationConstraint, ColocationConstraint, OrderConstraint).`,
    );
  for (const input of ["prefers", "avoids"] as const)
    for (const { node, score } of nodeScores(args[input]))
      if (/^[-+]/.test(String(score)))
        throw new Error(
          `${name}: ${input} has the score ${score} for ${node}, but must have a whole number without a sign, or ` +
            `"INFINITY". The choice of "prefers" or "avoids" determines the sign.`,
        );
  for (const [input, others] of [
    ["with", colocationEntries(args)],
    ["after", orderEntries(args)],
  ] as const)
    if (others.some(({ resource }) => knownId(resource) === undefined))
      throw new Error(
        `${name}: ${input} needs resources whose id is known immediately: the resource itself, or its id as a plain string. Otherwise, declare the ` +
          `constraint explicitly (new ColocationConstraint, OrderConstraint).`,
      );
}

const childArgsOf =
  (
    parent: PlacedResource,
    name: string,
    { connection }: PlacedResourceArgs,
    retainOnDelete?: boolean,
  ): ChildArgsFactory =>
  (nameSuffix, resourceId) => [`${name}-${nameSuffix}`, { connection, resourceId }, { parent, retainOnDelete }];

/** Creates a child constraint for each node in `prefers` and `avoids`. */
export function createLocationConstraints(
  resource: PlacedResource,
  name: string,
  args: PlacedResourceArgs,
  retainOnDelete?: boolean,
): LocationConstraint[] {
  const childArgs = childArgsOf(resource, name, args, retainOnDelete);
  return (["prefers", "avoids"] as const).flatMap((input) =>
    nodeScores(args[input]).map(({ node, score: unsigned }) => {
      const score = input === "avoids" ? `-${unsigned}` : String(unsigned);
      const id = `location-${knownId(resource) ?? name}-${node}-${score}`;
      const [childName, inputs, options] = childArgs(`${input}-${node}`, id);
      return new LocationConstraint(childName, { ...inputs, resource, node, score }, options);
    }),
  );
}

/** Creates a child constraint for each entry of the placement inputs, which `validatePlacementArgs` has accepted. */
export function createPlacementConstraints(
  resource: PlacedResource,
  name: string,
  args: PlacedResourceArgs,
  retainOnDelete: boolean | undefined,
): void {
  const resourceId = knownId(resource) ?? name;
  const childArgs = childArgsOf(resource, name, args, retainOnDelete);
  createLocationConstraints(resource, name, args, retainOnDelete);
  for (const entry of colocationEntries(args))
    createColocationConstraint(resource, resourceId, childArgs, knownId(entry.resource)!, entry);
  for (const entry of orderEntries(args))
    createOrderConstraint(resource, resourceId, childArgs, knownId(entry.resource)!, entry);
}

const nodeScores = (value: PlacementArgs["prefers"]) =>
  toArray(value).map((entry) => {
    const { node, score = "INFINITY" } = typeof entry === "string" ? { node: entry } : entry;
    return { node, score };
  });

const colocationEntries = ({ with: others }: PlacementArgs): WithArgs[] =>
  toArray<ResourceReference | WithArgs>(others).map((entry) => (isReference(entry) ? { resource: entry } : entry));

const orderEntries = ({ after }: PlacementArgs): AfterArgs[] =>
  toArray<ResourceReference | AfterArgs>(after).map((entry) => (isReference(entry) ? { resource: entry } : entry));

function createColocationConstraint(
  resource: PlacedResource,
  resourceId: string,
  childArgs: ChildArgsFactory,
  otherId: string,
  { resource: withResource, score = "INFINITY", role }: WithArgs,
): void {
  const [name, inputs, options] = childArgs(`with-${otherId}`, `colocation-${resourceId}-${otherId}-${score}`);
  new ColocationConstraint(name, { ...inputs, resource, withResource, score, withResourceRole: role }, options);
}

function createOrderConstraint(
  then: PlacedResource,
  resourceId: string,
  childArgs: ChildArgsFactory,
  otherId: string,
  { resource: first, action, kind }: AfterArgs,
): void {
  const [name, inputs, options] = childArgs(
    `after-${otherId}`,
    `order-${otherId}-${resourceId}-${kind ?? "mandatory"}`,
  );
  new OrderConstraint(
    name,
    {
      ...inputs,
      first,
      then,
      kind,
      firstAction: action,
      // Without this, `then-action` would default to the same action as `first-action`.
      thenAction: action === undefined ? undefined : "start",
    },
    options,
  );
}

function toArray<Item>(value: Item | Item[] | undefined): Item[] {
  return value === undefined ? [] : Array.isArray(value) ? value : [value];
}

/** Whether the entry is a plain resource reference rather than an object with options. */
function isReference(value: ResourceReference | WithArgs | AfterArgs): value is ResourceReference {
  return (
    typeof value !== "object" || pulumi.Output.isInstance(value) || value instanceof Promise || "resourceId" in value
  );
}
