import type * as pulumi from "@pulumi/pulumi";

/** The effect of a change on a running service, from least to most disruptive. A start counts as "none". */
export type Disruption = "none" | "reload" | "restart" | "move" | "stop";

/** The input that limits the disruption that a change may cause. */
export interface GateArgs {
  /**
   * The most disruption that a change may cause to any running resource, declared or not: "none", "reload", "restart",
   * "move" or "stop", in ascending order. A change that exceeds it is refused in the preview, and again before the
   * update changes anything. `PACEMAKER_MAX_DISRUPTION=move pulumi up` overrides it once. Default: no limit.
   */
  maxDisruption?: pulumi.Input<Disruption | undefined>;
}

/** The input that checks whether a group tolerates the loss of nodes. */
export interface SurvivalArgs {
  /**
   * How many nodes may be lost at once while the members still run: 1 or 2. The preview tries each loss on a copy of
   * the cluster. It warns of every loss that would stop a member, with the reason. Default: not checked.
   */
  survives?: pulumi.Input<number | undefined>;
}
