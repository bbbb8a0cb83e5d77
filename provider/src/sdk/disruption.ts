import type * as pulumi from "@pulumi/pulumi";

/** How much a service minds what is done to it, from less to more. What starts disturbs nobody. */
export type Disruption = "none" | "reload" | "restart" | "move" | "stop";

/** What a resource takes that runs something. */
export interface GateArgs {
  /**
   * How much a change may disturb what runs, including the resources of others: "none", "reload", "restart", "move"
   * or "stop", from less to more. A change that would do more is refused in the preview, and again before the update
   * touches anything. `PACEMAKER_MAX_DISRUPTION=move pulumi up` overrides it once. Default: no limit.
   */
  maxDisruption?: pulumi.Input<Disruption | undefined>;
}

/** What a group takes besides. */
export interface SurvivalArgs {
  /**
   * How many nodes may be lost at once while the members still run: 1 or 2. The preview tries each loss on a copy of
   * the cluster. It warns of every loss that would stop a member, with the reason. Default: not checked.
   */
  survives?: pulumi.Input<number | undefined>;
}
