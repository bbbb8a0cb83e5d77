/** The machines and the steps of the soak on virtual machines. */

export const clusterNodes: readonly string[] = ["node-01", "node-02"];

export const stepNames = ["boot", "form", "cut", "power", "disable", "enable"] as const;
export type StepName = (typeof stepNames)[number];

function indexOf(option: string, word: string): number {
  const index = stepNames.findIndex((name) => name === word);
  if (index < 0) throw new Error(`${option} takes one of the steps ${stepNames.join(", ")}, not "${word}".`);
  return index;
}

/** Returns the steps from `from` to `to`, including both. */
export function selectSteps(from = "boot", to = "enable"): StepName[] {
  const steps = stepNames.slice(indexOf("--from", from), indexOf("--to", to) + 1);
  if (steps.length === 0) throw new Error(`The step "${to}" comes before "${from}".`);
  return steps;
}

export const otherNode = (node: string): string => clusterNodes.find((name) => name !== node)!;
