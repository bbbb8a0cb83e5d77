/** The states that a shadow cluster passes through. */
import type { SimulatedAction } from "../../../pacemaker/model/simulation";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import type { ExecResult } from "../../../ssh/exec";

/** The CIB and the status of a shadow cluster at one point in time. */
export interface ShadowState {
  /** The XML of the whole CIB, including its status section. */
  readonly text: string;
  readonly status: ClusterStatus;
  /** The XML output of crm_mon from which `status` was parsed. */
  readonly crmMonXml: string;
}

/** The state after the scheduler has run until idle, and the actions that led to it. */
export interface SchedulerResult {
  readonly state: ShadowState;
  readonly actions: readonly SimulatedAction[];
  /** The output of cibadmin if it rejected the patch. */
  readonly refused?: ExecResult;
}
