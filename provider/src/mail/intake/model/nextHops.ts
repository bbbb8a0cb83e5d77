/** Builds the program that has a node's Postfix try its fixed next hops. The folder `nexthop` of the Python has the rules. */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { programOf } from "../../../node/program";
import { findConfigFolderCommand } from "../../model/instance";

/** What the next hop of one route has answered a node. */
export interface HopTrial {
  /** The name by which the nodes are compared. */
  readonly route: string;
  /** The next hop as the configuration names it. Undefined if the answer is one that the health check has published. */
  readonly hop?: string;
  /**
   * - `served`: it has accepted the recipient, or has objected only to the addresses of the trial.
   * - `partly`: it does not relay, but takes mail for the site's own domain.
   * - `refused`: it has refused the session, the login or the envelope, or TLS has failed.
   * - `unreachable`: there was no greeting.
   * - `untested`: the node could not ask it.
   */
  readonly outcome: "served" | "partly" | "refused" | "unreachable" | "untested";
  /** Postfix's words. Empty if the recipient was accepted. */
  readonly reason: string;
  /** Whether this is a fault even if all nodes have it. Otherwise the addresses of the trial may be the cause. */
  readonly isCertain: boolean;
  /** After a failed login, how long the node does not repeat it. */
  readonly heldSeconds: number;
}

/** The outcomes by the numbers of `Admission` in decision/hops.py, where the greater one is the better one. */
export const admissions = ["refused", "partly", "served"] as const;

/**
 * Returns the Python program that prints a list of `HopTrial` as JSON, or null if it lacks the rights.
 *
 * @param floating the addresses of the stack. A server at one of them is no next hop.
 */
export function nextHopsProgram(instance: string, floating: readonly string[], scale: TimeoutScale): string {
  return programOf("nexthop.report", scale, [floating.join(), ...findConfigFolderCommand(instance)]);
}
