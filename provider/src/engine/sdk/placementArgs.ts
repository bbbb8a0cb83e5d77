/** The types of the `prefers`, `avoids`, `with` and `after` inputs. placement.ts declares their constraints. */
import type * as pulumi from "@pulumi/pulumi";
import type { ResourceAction, ResourceRole } from "./constraint";
import type { ResourceReference } from "./reference";

/** A node with a score. */
export interface NodeScoreArgs {
  /** The name of the node. */
  node: string;
  /** A whole number without a sign, or "INFINITY". Default "INFINITY". */
  score?: string | number | undefined;
}

/** A colocation with another resource. */
export interface WithArgs {
  /** The other resource, group or clone, or its id. */
  resource: ResourceReference;
  /** A whole number or "INFINITY"; a negative one keeps them apart. Default "INFINITY". */
  score?: string | number | undefined;
  /** The role that an instance of a promotable clone must have, such as "Promoted". Default: any. */
  role?: pulumi.Input<ResourceRole | undefined>;
}

/** An ordering after an action of another resource. */
export interface AfterArgs {
  /** The other resource, group or clone, or its id. */
  resource: ResourceReference;
  /** The action that it must complete first, such as "promote". Default "start". */
  action?: pulumi.Input<ResourceAction | undefined>;
  /** The kind of the `OrderConstraint`. Default "Mandatory". */
  kind?: "Mandatory" | "Optional" | "Serialize" | undefined;
}

/**
 * Each of these inputs makes a constraint of its own. In Pulumi it is a child of the resource; in the cluster it has
 * the id that pcs would give it. The resource stays stopped until all of its constraints are there.
 */
export interface PlacementArgs {
  /**
   * Nodes that the resource prefers (`pcs constraint location RESOURCE prefers NODE=SCORE`): names, or names with a
   * score. Default: none.
   *
   * @example
   * prefers: ["node-01", { node: "node-02", score: 50 }]
   */
  prefers?: string | NodeScoreArgs | (string | NodeScoreArgs)[] | undefined;
  /**
   * Nodes that the resource avoids (`pcs constraint location RESOURCE avoids NODE=SCORE`). Without a score, it never
   * runs there. Default: none.
   */
  avoids?: string | NodeScoreArgs | (string | NodeScoreArgs)[] | undefined;
  /**
   * Resources that it must run together with, on the same node (`pcs constraint colocation add RESOURCE with OTHER`).
   * Default: none.
   *
   * @example
   * with: [spool, { resource: web, score: -100 }]
   */
  with?: ResourceReference | WithArgs | (ResourceReference | WithArgs)[] | undefined;
  /** Resources that it starts after and stops before (`pcs constraint order OTHER then RESOURCE`). Default: none. */
  after?: ResourceReference | AfterArgs | (ResourceReference | AfterArgs)[] | undefined;
}

/** The names of the inputs that create child constraints. They are not outputs of the resource. */
export type PlacementName = keyof PlacementArgs;
