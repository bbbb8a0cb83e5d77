/** The options of a drill. */
import type { DrillClientOptions } from "./client";
import type { DrillKind } from "./report";

export interface DrillOptions {
  readonly kind: DrillKind;
  /** The id of the group or address resource. May be omitted if the cluster has only one. */
  readonly group?: string | undefined;
  /** The node that a `fence` drill fences. Default: the one that runs the stack. */
  readonly node?: string | undefined;
  readonly port: number;
  /** Whether the client waits for a greeting ("220"). */
  readonly greets: boolean;
  /**
   * The time limit in seconds. It applies once to the failover and once to the recovery after the fault is reverted.
   */
  readonly seconds: number;
  /**
   * Whether a `hang` drill may run although no health check would detect the hang. Clients then get no answer for
   * `seconds`.
   */
  readonly allowsUncheckedHang?: boolean;
  readonly mail?: DrillClientOptions["mail"];
  /** Receives progress messages. */
  readonly tell: (text: string) => void;
  readonly signal: AbortSignal;
}
