/** The one rule that decides which replica is current. The plan, `status` and `explain` all use it. */
import type { Cib } from "../cib";
import { child } from "../xml";
import { isConnected, type Generation, type ReplicaState } from "./facts";
import { fenceConstraintId } from "./names";

export interface ReplicaEvidence {
  readonly node: string;
  /** Undefined unless DRBD runs the device. */
  readonly state: ReplicaState | undefined;
  /** Undefined if it could not be read. */
  readonly generation: Generation | undefined;
}

/**
 * - "current": it has every write that was confirmed to a program.
 * - "behind": the other replica has gone on without it.
 * - "unknown": only the other replica could tell.
 * - "diverged": each of the two has writes that the other one lacks, which is a split brain.
 */
export type Standing = "current" | "behind" | "unknown" | "diverged";

/** Returns the node to which the fence handler has restricted the promotion, if it has. */
export function findSoleWriter({ constraints }: Pick<Cib, "constraints">, name: string): string | undefined {
  const constraint = constraints.find(({ id }) => id === fenceConstraintId(name));
  const rule = constraint && child(constraint.element, "rule");
  return rule && child(rule, "expression")?.attributes.value;
}

/**
 * @param replicas the replicas that could be read
 * @param soleWriter the result of `findSoleWriter`
 * @returns the standing of each, by node
 */
export function judgeReplicas(
  replicas: readonly ReplicaEvidence[],
  soleWriter: string | undefined,
): Map<string, Standing> {
  return new Map(
    replicas.map((own) => {
      const other = replicas.find((one) => one !== own);
      return [own.node, judge(own, other, soleWriter)];
    }),
  );
}

function judge(own: ReplicaEvidence, other: ReplicaEvidence | undefined, soleWriter: string | undefined): Standing {
  const { node, state, generation } = own;
  // Two disks that are connected have been compared by DRBD itself.
  if (state && isConnected(state) && state.peerDisk === "UpToDate")
    return state.disk === "UpToDate" ? "current" : "behind";
  if (generation?.isConsistent && other?.generation?.isConsistent) return compare(generation, other.generation);
  const isAttached = state !== undefined && state.disk !== "Diskless";
  const isWhole = isAttached
    ? ["UpToDate", "Consistent"].includes(state.disk)
    : generation?.isConsistent === true && generation.wasUpToDate;
  if (!isWhole) return "behind";
  if (soleWriter !== undefined) return soleWriter === node ? "current" : "behind";
  // The lack of a constraint proves nothing, because it may have been lost together with the other node's CIB.
  const hasOutlastedPeer = state?.disk === "UpToDate" && (state.role === "Primary" || state.peerDisk !== "DUnknown");
  return hasOutlastedPeer || generation?.isAhead ? "current" : "unknown";
}

function compare(own: Generation, other: Generation): Standing {
  if (own.current === other.current) return own.wasUpToDate ? "current" : "behind";
  if (own.ancestors.includes(other.current)) return "current";
  return other.ancestors.includes(own.current) ? "behind" : "diverged";
}
