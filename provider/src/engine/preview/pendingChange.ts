/** What a resource type passes to `previewChange`. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { PcsCommand } from "../../pacemaker/pcs/commands";

/** The pcs commands that represent a change in a single simulated step. */
export interface ChangeStep {
  readonly commands: readonly PcsCommand[];
  /**
   * Set if the commands only stop the resource: whether the same resource starts again afterwards, or a replacement
   * does.
   */
  readonly afterStop?: "restart" | "replacement";
}

/** A change of one resource that is to be previewed. */
export interface PendingChange {
  /** The name under which messages about the change are reported. */
  readonly what: string;
  /** The ids of the cluster resources that the change affects. */
  readonly resources: readonly string[];
  /**
   * Plans the change.
   *
   * @throws PacemakerError if the current state of the cluster does not allow the change.
   */
  readonly step: (observation: Observation) => ChangeStep | Promise<ChangeStep>;
}
