/** Derives a round from the seed and the round's number. */
import {
  evolve as evolveConstraints,
  randomDeployment,
  someTickets,
  type Change,
  type Deployment,
} from "../constraints/evolve";
import { nodeNames } from "../constraints/generate";
import { sourceOf } from "../constraints/source";
import { Random } from "../../harness/random";
import { faultKinds, type FaultKind } from "./faults";
import { evolve, initial, programFor, stackNames, type Evolution, type StackName, type StackState } from "./stacks";

export type Verb = "up" | "refreshed up" | "refresh" | "destroy";

/** When the fault is injected: some seconds after the CLIs start, or at a step of the change. */
export type Moment = { seconds: number } | { step: string };

export interface PlannedFault {
  readonly kind: FaultKind;
  /** The index of the node. */
  readonly node: number;
  readonly stack: StackName;
  readonly moment: Moment;
  /** How long it lasts; undefined: until both CLIs have ended. */
  readonly seconds?: number;
}

/** What a round does to the resources with constraints. The stack "a" declares them beside its addresses and units. */
export interface ConstrainedChange extends Change {
  readonly before: Deployment;
}

export interface Round {
  readonly number: number;
  readonly stacks: Record<StackName, Evolution & { readonly verb: Verb }>;
  readonly constrained: ConstrainedChange;
  readonly faults: PlannedFault[];
  /**
   * Whether the units that no resource manages are enabled and running when the round begins, as after an installation.
   */
  readonly unitsAsInstalled: boolean;
}

export type Programs = Record<StackName, StackState> & { readonly constrained: Deployment };

export function sourceFor(stack: StackName, programs: Programs): string {
  const more = stack === "a" ? sourceOf(programs.constrained.program) : "";
  return programFor(programs[stack]) + more;
}

export interface PlanOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Faults are short, and one at a time. */
  readonly isQuick?: boolean;
  /** The kinds of fault to choose from. Default: all. */
  readonly kinds?: readonly FaultKind[];
}

export function planRound(number: number, before: Programs, options: PlanOptions): Round {
  const stacks = Object.fromEntries(
    stackNames.map((stack) => {
      const random = new Random(options.seed, number, "stack", stack);
      const verb = random.pick<Verb>([
        "up",
        "up",
        "up",
        "up",
        "up",
        "up",
        "refreshed up",
        "refreshed up",
        "refresh",
        "destroy",
      ]);
      const evolution = evolve(stack, before[stack], random);
      const same = { state: before[stack], operations: [], handmade: [] };
      const isUp = verb === "up" || verb === "refreshed up";
      return [stack, { verb, ...(isUp ? evolution : same) }];
    }),
  ) as unknown as Round["stacks"];
  const random = new Random(options.seed, number, "faults");
  const isQuick = options.isQuick === true;
  const count = isQuick || random.chance(0.7) ? 1 : 2;
  const faults = Array.from({ length: count }, (): PlannedFault => {
    const kind = random.pick(options.kinds ?? faultKinds);
    const duration = random.chance(isQuick ? 0 : 0.3) ? undefined : random.between(1, isQuick ? 3 : 12);
    return {
      kind,
      node: random.between(0, options.nodes - 1),
      stack: random.pick(stackNames),
      moment: random.chance(0.6)
        ? { step: random.pick(["staging", "stopping", "change 1", "change 2", "change 3"]) }
        : { seconds: random.between(20, 70) / 10 },
      ...(duration === undefined ? {} : { seconds: duration }),
    };
  });
  const constrained = planConstrained(
    before.constrained,
    stacks.a.verb,
    nodeNames(options.nodes),
    new Random(options.seed, number, "constraints"),
  );
  const unitsAsInstalled = random.chance(0.3);
  return { number, stacks, constrained, faults, unitsAsInstalled };
}

function planConstrained(before: Deployment, verb: Verb, nodes: readonly string[], random: Random): ConstrainedChange {
  if (verb === "up" || verb === "refreshed up") return { before, ...evolveConstraints(before, nodes, random) };
  const deployment = { ...before, tickets: someTickets(random) };
  return { before, deployment, operations: [] };
}

/** Returns the programs as they are before a round. */
export function programsBefore(number: number, options: PlanOptions): Programs {
  const random = new Random(options.seed, "constraints");
  const constrained = randomDeployment(nodeNames(options.nodes), random);
  let programs: Programs = { a: initial("a"), b: initial("b"), constrained };
  for (let round = 1; round < number; round += 1) programs = programsAfter(planRound(round, programs, options));
  return programs;
}

export function programsAfter({ stacks, constrained }: Round): Programs {
  return { a: stacks.a.state, b: stacks.b.state, constrained: constrained.deployment };
}

/** Describes a round in one line. */
export function describe(round: Round): string {
  const { stacks, constrained, faults, unitsAsInstalled } = round;
  const parts = [
    ...stackNames.map((stack) => {
      const { verb } = stacks[stack];
      const operations = [...stacks[stack].operations, ...(stack === "a" ? constrained.operations : [])];
      return `${stack}: ${verb}${operations.length > 0 ? ` (${operations.join(", ")})` : ""}`;
    }),
    ...faults.map(({ kind, node, stack, moment, seconds }) => {
      const when = "step" in moment ? moment.step : `${moment.seconds} s`;
      return `${kind} (node ${node + 1}, stack ${stack}) at ${when}, for ${seconds === undefined ? "the rest of the run" : `${seconds} s`}`;
    }),
    ...(unitsAsInstalled ? ["units as installed"] : []),
  ];
  return parts.join("; ");
}
