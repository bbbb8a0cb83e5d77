/** The names of the marks that the model itself has to know. pacemaker/marks/staged.ts sets and clears them. */

/**
 * The meta attribute that marks a resource as held stopped by this provider, which will start it later. The provider
 * and an operator (`pcs resource disable`) both stop resources with target-role=Stopped, and this mark tells the two
 * apart.
 *
 * The value is the id of the object that the resource waits for: its group, or a resource (itself or an earlier group
 * member) that was stopped briefly for a change. It can also be a comma-separated list of ids: see pacemaker/marks/waiting.ts.
 */
export const stagedMark = "pulumi-staged";

/**
 * The meta attribute that marks a group member as declared in another group, or in none. The member stays in its
 * current group until that group releases it or the new group takes it. The value is the id of the new group, or the
 * member's own id if it will be standalone. The mark does not affect whether the resource runs.
 */
export const movingMark = "pulumi-moves-to";

/**
 * The meta attribute of an address or a service that ran before the program declared it, until its takeover is complete.
 * The value is the node on which it was found. See pacemaker/marks/serving.ts.
 */
export const servingMark = "pulumi-serves-on";

/** The meta attribute whose value can be a mark. See pacemaker/marks/stickiness.ts. */
export const stickiness = "resource-stickiness";
