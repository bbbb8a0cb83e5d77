import type * as pulumi from "@pulumi/pulumi";
import type { GateArgs, MemberArgs, Queue, StandbyKind } from "../../engine/sdk/args";
import { createPlacementConstraints, validatePlacementArgs, withoutPlacement } from "../constraints/placement";
import type { PlacementArgs } from "../../engine/sdk/placementArgs";
import { resourceClass, type MemberOutputs } from "../../engine/sdk/resource";
import { systemdUnitTraits } from "../../pacemaker/model/traits";

export interface SystemdResourceArgs extends MemberArgs, GateArgs, PlacementArgs {
  /**
   * The systemd service, such as "postfix" or "postfix@-". It must exist on every node. A change stops the old
   * service, and starts the new one in its place.
   */
  unit: pulumi.Input<string>;
  /**
   * Whether to use the real instance if `unit` is only a wrapper. On Debian 12, `postfix.service` is a wrapper that
   * stays active when Postfix has died; `postfix@-.service` is the real one. Default false.
   */
  followWrapper?: pulumi.Input<boolean | undefined>;
  /**
   * "cold": the service runs on one node, where its group is. "hot": the service runs on every node, as the clone
   * `ID-clone`, and only the addresses move. The group must have the same `standby`, or name this service in
   * `everyNode`. Default "cold".
   */
  standby?: pulumi.Input<StandbyKind | undefined>;
  /**
   * The id of the later member of `group` that needs this service, as a plain id. If that member runs, this service
   * starts beside it at once, and does not restart it. Name this service in the group's `requires`. Default: none.
   */
  requiredBy?: pulumi.Input<string | undefined>;
  /**
   * The addresses at which the service must be able to answer while another node holds them. This is for hot standby.
   * The preview asks Postfix on each node whether it can; other services are not asked. Default: none.
   */
  addresses?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * What to do with mail that is still in a node's queue when a Postfix unit is deleted or replaced by another unit.
   * Default: the change is refused. "leave": the mail stays in the queue. For a delete, run `pulumi up` with this
   * input first.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
  /**
   * Only for a unit of Postfix: when its parameters, services and tables are compared between the nodes. By default, a
   * difference refuses the create, unless the cluster has that Postfix already, and is a warning in `explain --check` and
   * in `lint`. True: every preview and refresh warns too. False: all differences are accepted.
   */
  verifySync?: pulumi.Input<boolean | undefined>;
  /**
   * Whether systemd tells Pacemaker at once when the main process of the service ends, so that the recovery does not
   * wait for the next monitor. This installs a drop-in for the unit on every node, which needs root. Turning it on
   * does not restart the service; on Debian 12, a running Postfix is reloaded once. Default false.
   */
  reportCrashes?: pulumi.Input<boolean | undefined>;
  /**
   * Whether `reportCrashes` only warns if the unit has no main process, or if `maxDisruption` forbids the reload. An
   * `SmtpStack` sets this for its services. Default false: the change is refused.
   */
  crashReportIsOptional?: pulumi.Input<boolean | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface SystemdResourceOutputs {
  standby: "hot" | undefined;
  /**
   * The unit that Pacemaker runs: `unit` itself, the real instance behind a wrapper, or the unit that `unit` is an
   * alias of.
   */
  registeredUnit: string;
  /**
   * Nodes that were offline. The unit is not stopped and disabled there yet, and the drop-in of `reportCrashes` may be
   * out of date: the next `pulumi up` does both.
   */
  pendingNodes: string[] | undefined;
  /**
   * Only for a unit of Postfix: the mail queue of each node, also of nodes where Postfix does not run, at the time of
   * the last change or refresh. Nodes that could not be queried are missing.
   */
  queues: Record<string, Queue> | undefined;
  /** The node that runs the service. Undefined for a member of a group: the group's `activeNode` has it. */
  activeNode: string | undefined;
}

/**
 * A systemd service that Pacemaker starts, monitors and moves.
 *
 * The unit is stopped and disabled on every node of `connection.hosts`, because only Pacemaker may start it. For
 * nodes that `connection.hosts` does not name, a warning says that the unit was not disabled there. Deleting the
 * resource stops the service and leaves the unit disabled on every node. `systemctl enable --now UNIT` gives the
 * service back to a node. A unit that runs on the node which has an address of its new group already is not stopped there.
 *
 * @example
 * new SystemdResource("web_service", { unit: "nginx", group: "web" });
 */
export class SystemdResource extends resourceClass<SystemdResourceArgs, MemberOutputs & SystemdResourceOutputs>({
  type: "SystemdResource",
  traits: systemdUnitTraits,
  prepare: withoutPlacement,
  validateArgs: validatePlacementArgs,
  createChildren: createPlacementConstraints,
  outputs: { registeredUnit: null, pendingNodes: null, queues: null, activeNode: null },
}) {}
