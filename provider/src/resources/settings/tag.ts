import type * as pulumi from "@pulumi/pulumi";
import type { SettingsArgs } from "./clusterProperties";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { tagTraits } from "../../pacemaker/model/traits";

export interface TagArgs<Reference = ResourceReference> extends Omit<SettingsArgs, "resourceId" | "adopt"> {
  /** The tag's id in the cluster's configuration. Default: the Pulumi name. A change replaces the tag. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has a tag with this id that the program did not make. Default: the program
   * takes it over if it has all declared resources, and refuses it if not. "update": the program takes it over and
   * changes it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /** The resources, groups and clones, or their ids. Resources that others add to the tag are left alone. */
  resources: pulumi.Input<Reference[]>;
}

/** The outputs in which resource references are resolved to ids. */
interface TagOutputs {
  resources: string[];
}

/**
 * A name for several resources (`pcs tag create`). Constraints and `pcs resource disable` accept it in place of a
 * resource. It starts and stops nothing by itself. A new resource waits for the new constraints on its tags as for
 * its own. If the constraints are there already, it may start before the tag names it, and move then.
 *
 * @example
 * const night = new Tag("night", { resources: [smtp.group, web] });
 * new LocationConstraint("away", { resource: night, node: "node-03", score: "-INFINITY" });
 */
export class Tag extends resourceClass<TagArgs, CommonOutputs & TagOutputs>({
  type: "Tag",
  traits: tagTraits,
  outputs: {},
  prepare: ({ resources, ...args }) => ({
    ...args,
    resources: Array.isArray(resources) ? resources.map(idOf) : resources,
  }),
}) {}
