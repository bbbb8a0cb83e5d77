/** Draws the faults of each round of the soak on virtual machines. */
import { Random } from "../../harness/random";

export const faultKinds = [
  "power cut",
  "quick reboot",
  "cut network",
  "cut replication",
  "standby",
  "blank disk",
  "dead quorum device",
  "up --refresh",
] as const;
export type FaultKind = (typeof faultKinds)[number];

/** The role that a node has when the round begins. */
export type Role = "active" | "passive";

export interface Fault {
  readonly kind: FaultKind;
  readonly on: Role;
  /** How long after this fault the next one begins, or the repair if it is the last. */
  readonly seconds: number;
}

export const cutsPower = ({ kind }: Fault): boolean => ["power cut", "quick reboot", "blank disk"].includes(kind);

/** Every eight rounds begin with each kind once. In two of three rounds, another kind overlaps it. */
export function planRound(seed: number, round: number): Fault[] {
  const random = new Random("machines", seed, round);
  const order = new Random("machines", seed, "order", Math.floor((round - 1) / faultKinds.length)).shuffle(faultKinds);
  const first = order[(round - 1) % order.length]!;
  const kinds = random.chance(2 / 3) ? [first, random.pick(faultKinds.filter((kind) => kind !== first))] : [first];
  return kinds.map((kind, index) => ({
    kind,
    on: random.pick<Role>(["active", "passive"]),
    seconds: index === kinds.length - 1 ? random.between(20, 40) : random.between(0, 30),
  }));
}

export function describeFault(fault: Fault): string {
  const hasNode = cutsPower(fault) || ["cut network", "standby"].includes(fault.kind);
  return `${fault.kind}${hasNode ? ` (${fault.on})` : ""}, ${fault.seconds} s`;
}
