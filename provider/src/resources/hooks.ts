/** What the resource types ask of the service. A hook does nothing for a resource that is no part of the service. */
import type { StartedResources } from "../engine/waits/start";
import type { ClusterSession } from "../engine/session/clusterSession";
import type { Verify } from "../engine/sdk/args";
import type { Observation } from "../pacemaker/cib/cibReader";
import type { Cib } from "../pacemaker/model/cib";
import type { ClusterStatus } from "../pacemaker/model/status";
import type { ClusterNode } from "../pacemaker/nodes/clusterNode";
import type * as group from "./group/schema";
import type * as unit from "./systemd/schema";

/** The inputs of a resource that can have `verify`. */
export interface VerifiedInputs {
  readonly resourceId: string;
  readonly group?: string;
  /** Set for a group. A group in hot standby has no group element in the CIB from which to read its members. */
  readonly members?: readonly string[];
  readonly verify?: Verify;
}

/** The steps of a `FloatingIp`, and the tests of what runs at an address. */
export interface AddressHooks {
  /** Throws if the service is bound to the address that the resource is about to give up. */
  assertUnused(session: ClusterSession, observation: Observation, resource: string, ip: string): Promise<void>;
  /** Runs the `verify` checks and the service's own test after the resource has started, and throws if they fail. */
  verifyStarted(session: ClusterSession, inputs: VerifiedInputs, started: StartedResources | undefined): Promise<void>;
  /** Returns whether the `verify` checks pass. A resource that is not running counts as passing. */
  verifyOnRefresh(
    session: ClusterSession,
    inputs: VerifiedInputs,
    now: Omit<StartedResources, "node"> & { node?: string | undefined },
  ): Promise<boolean>;
}

/** What the drop-in of `reportCrashes` has in addition for a unit of the service. */
export interface UnitSetup {
  /** The shell script that runs before each start. */
  readonly beforeStart: string;
  /** The command that reloads the running unit, so that systemd finds its main process. */
  readonly trackMainProcess: string[];
}

/** The steps of a `SystemdResource`. */
export interface UnitHooks {
  /** Throws if the nodes cannot run the unit as it is declared. */
  check(session: ClusterSession, status: ClusterStatus, inputs: unit.Inputs, unit: string): Promise<void>;
  /** Like `check`, for a preview or a dry run, in which the nodes may not have the declared configuration yet. */
  checkPlanned: UnitHooks["check"];
  /** Throws if a node that has joined the `Cluster` cannot run the unit. */
  checkNewNodes(session: ClusterSession, inputs: unit.Inputs): Promise<void>;
  /** Whether a resource in the CIB runs the same service as the unit. */
  isInCluster(cib: Cib, unit: string): boolean;
  /** Throws if the nodes would serve differently. `servingNode` runs the unit already. */
  assertSameOnNodes(
    session: ClusterSession,
    inputs: Pick<unit.Inputs, "connection" | "resourceId" | "unit">,
    servingNode?: string,
  ): Promise<void>;
  /** Throws if a change of `unit` would leave data behind. */
  assertChangeLosesNothing(
    session: ClusterSession,
    cib: Cib,
    inputs: unit.Inputs,
    previous: unit.Inputs | undefined,
  ): Promise<void>;
  warnOfChange(session: ClusterSession, inputs: unit.Inputs, previous: unit.Inputs | undefined): Promise<void>;
  /** Returns the service's outputs for a create or an update. */
  readOutputs(session: ClusterSession, nodes: readonly ClusterNode[], unit: string): Promise<Partial<unit.UnitState>>;
  /** @param before the CIB before the change */
  afterApply(
    session: ClusterSession,
    inputs: unit.Inputs,
    previous: unit.Inputs | undefined,
    before: Cib,
  ): Promise<void>;
  /** Returns the service's outputs for a refresh, and reports its warnings. */
  refresh(session: ClusterSession, state: unit.State, status: ClusterStatus): Promise<Partial<unit.UnitState>>;
  /** Throws if the unit would leave data behind by stopping for good. */
  assertDeleteLosesNothing(session: ClusterSession, state: unit.State, unit: string): Promise<void>;
  afterDelete(session: ClusterSession, resource: string): Promise<void>;
  /** Warns of the data that has stayed behind after all. */
  warnOfLeftovers(session: ClusterSession, resource: string, unit: string): Promise<void>;
  setupOf(unit: string): UnitSetup | undefined;
}

/** The steps of a `ResourceGroup`. */
export interface GroupHooks {
  /** Throws if the service of a new group would not listen at its addresses. */
  checkNew(session: ClusterSession, inputs: group.Inputs): Promise<void>;
  /** Throws if the change would leave data behind. Returns the members that must stop before they leave the group. */
  checkChange(
    session: ClusterSession,
    observation: Pick<Observation, "cib" | "status">,
    inputs: group.Inputs,
    previous: group.Inputs | undefined,
    previousMembers: readonly string[] | undefined,
  ): Promise<string[]>;
  /** Throws if the members would leave data behind by stopping for good. */
  assertStopLosesNothing(session: ClusterSession, cib: Cib, state: group.Inputs): Promise<void>;
}

declare module "../engine/lifecycle/service" {
  interface Service {
    readonly address: AddressHooks;
    readonly unit: UnitHooks;
    readonly group: GroupHooks;
  }
}
