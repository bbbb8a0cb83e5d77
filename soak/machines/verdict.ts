/** Judges a round of the soak on virtual machines. */
import { cutsPower, type Fault, type Role } from "./plan";

export interface RoleChange {
  readonly at: number;
  readonly node: string;
  readonly isPrimary: boolean;
}

export interface Observed {
  readonly resets: Readonly<Record<Role, number>>;
  readonly roleChanges: readonly RoleChange[];
  /** The node that is primary at the end. */
  readonly primary: string;
  /** The accepted messages that have not reached the relay. */
  readonly lost: readonly string[];
  /** Whether `up` has refused to copy the replica that was left. */
  readonly wasRefused: boolean;
}

/** A node keeps quorum as long as it reaches the other node or the quorum device. */
function losesQuorum(faults: readonly Fault[], role: Role): boolean {
  const isCutOff = ({ kind }: Fault): boolean => kind === "cut network";
  return (
    faults.some((fault) => fault.on === role && isCutOff(fault)) ||
    (faults.some(({ kind }) => kind === "dead quorum device") &&
      faults.some((fault) => fault.on !== role && (isCutOff(fault) || cutsPower(fault))))
  );
}

/** Whether a disk was erased while the other replica was away, and so may have had the only copy of a message. */
function mayDestroyOnlyCopy(faults: readonly Fault[]): boolean {
  const blank = faults.find(({ kind }) => kind === "blank disk");
  const takesOtherAway = ({ kind, on }: Fault): boolean =>
    kind === "cut replication" || kind === "dead quorum device" || (kind !== "up --refresh" && on !== blank?.on);
  return blank !== undefined && faults.some(takesOtherAway);
}

/** Returns one sentence for each thing that is wrong. */
export function judgeRound(
  faults: readonly Fault[],
  { resets, roleChanges, primary, lost, wasRefused }: Observed,
): string[] {
  const wrong: string[] = [];
  for (const role of ["active", "passive"] as const) {
    const allowed = losesQuorum(faults, role) ? 1 : 0;
    if (resets[role] > allowed) wrong.push(`The ${role} node had ${resets[role]} resets, and may have ${allowed}.`);
  }
  const primaries = new Set<string>();
  for (const { at, node, isPrimary } of roleChanges) {
    if (isPrimary) primaries.add(node);
    else primaries.delete(node);
    if (primaries.size > 1) wrong.push(`Both nodes were primary at ${new Date(at).toISOString()}.`);
  }
  if (!primaries.has(primary)) wrong.push(`The console of ${primary} does not show its promotion.`);
  if (wasRefused && !mayDestroyOnlyCopy(faults)) wrong.push(`"up" has refused although a current replica was left.`);
  if (lost.length > 0 && !wasRefused) wrong.push(`${lost.length} accepted messages are lost, such as ${lost[0]}.`);
  return wrong;
}
