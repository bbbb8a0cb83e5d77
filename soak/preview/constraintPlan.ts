/** The rounds of the preview soak that change a program with constraints. They follow from the seed alone. */
import { evolve, randomDeployment, someTickets, type Change, type Deployment } from "../constraints/evolve";
import { nodeNames } from "../constraints/generate";
import { emptyProgram } from "../constraints/program";
import { Random } from "../../harness/random";

export interface ConstraintRound extends Change {
  readonly number: number;
  readonly verb: "up" | "destroy";
  readonly before: Deployment;
}

/** Every fourth round changes addresses and systemd units instead. */
export const hasConstraints = (number: number): boolean => number % 4 !== 0;

/** The rounds with constraints, from the first round to the round `last`. */
export function constraintRounds(seed: number, last: number, nodeCount: number): ConstraintRound[] {
  const nodes = nodeNames(nodeCount);
  const rounds: ConstraintRound[] = [];
  let before = randomDeployment(nodes, new Random(seed, "constraints"));
  for (let number = 1; number <= last; number += 1) {
    if (!hasConstraints(number)) continue;
    const random = new Random(seed, number, "constraints");
    const round = { number, before, ...planChange(before, nodes, random) };
    rounds.push(round);
    before = round.deployment;
  }
  return rounds;
}

function planChange(
  before: Deployment,
  nodes: readonly string[],
  random: Random,
): Omit<ConstraintRound, "number" | "before"> {
  if (before.program.services.length === 0) {
    const deployment = randomDeployment(nodes, random, before.serial);
    return { verb: "up", deployment, operations: ["create-all"] };
  }
  if (random.chance(0.17)) {
    const deployment = { ...before, program: emptyProgram(), tickets: someTickets(random) };
    return { verb: "destroy", deployment, operations: ["destroy"] };
  }
  return { verb: "up", ...evolve(before, nodes, random) };
}
